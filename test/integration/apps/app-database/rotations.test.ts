import {
  describeRotations,
  type RotationSequence,
} from "../../../support/sequences/databases/rotation-sequence";

type Step = RotationSequence["steps"][number];

const step = (
  edit: Step["edit"],
  overlaps: boolean,
  run: Step["run"] = "plain",
  owner: Step["owner"] = "usual",
): Step => ({
  edit,
  overlaps,
  rotatesOther: run === "refresh",
  owner,
  run,
});

// Each rotates with and without an overlap, changes its mode, and returns. rotations.full.test.ts generates more.
const steps = (other: Step["edit"]) => [
  step("rotate", true, "kill"),
  step("rotate", false, "refresh", "changed"),
  step("rotate", true, "lost-reply"),
  step(other, true, "plain", "declared"),
  step("return", false),
];

describeRotations(15, [
  { first: "connect", hasStableRole: true, policyNames: "login", steps: steps("readonly") },
  { first: "readwrite", hasStableRole: false, policyNames: "group", steps: steps("admin") },
  { first: "readonly", hasStableRole: true, policyNames: "roleName", steps: steps("readwrite") },
]);

describeRotations(18, [
  { first: "connect", hasStableRole: true, policyNames: "roleName", steps: steps("admin") },
  { first: "readwrite", hasStableRole: false, policyNames: "login", steps: steps("readonly") },
  { first: "readwrite", hasStableRole: true, policyNames: "group", steps: steps("connect") },
]);
