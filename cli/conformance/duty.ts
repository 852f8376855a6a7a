/** How binding a line of a specification is. */
export type Level = "MUST" | "SHOULD" | "MAY";

/** Lists of duties, one for each specification. */
export type DutyList = "cosi" | "deployment";

/** The `section` of a requirement that is this package's own decision. It never fails a driver. */
export const recommendationSection = "pulumi-cosi recommendation";

/** One duty of a driver, as a requirement list has it. */
export interface Duty {
  /** As in test/requirements. */
  readonly id: string;
  /** The duty, as one sentence. */
  readonly title: string;
  readonly level: Level;
  /** Section of the specification that demands it. */
  readonly section: string;
}
