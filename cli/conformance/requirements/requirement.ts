export type Level = "MUST" | "SHOULD" | "MAY";

export type Specification = "cosi" | "deployment";

/** The `section` of a requirement that is this package's own decision. It never fails a driver. */
export const recommendationSection = "pulumi-cosi recommendation";

export interface Requirement {
  /** As in test/requirements. */
  readonly id: string;
  readonly title: string;
  readonly level: Level;
  /** Section of the specification that demands it. */
  readonly section: string;
}
