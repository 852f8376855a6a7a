import type { Fixtures } from "./fixtures";

/** An upgrade from a release without anchors may create them. They exist only in the state. */
export function withoutNewAnchors(fixtures: Fixtures, steps: string[]): string[] {
  if (!fixtures.isBefore("0.4.0")) return steps;
  return steps.filter(
    (step) => !/^create \S+\$pulumi-nodejs:dynamic\/cosi\/kubernetes:WorkloadAnchor::/.test(step),
  );
}
