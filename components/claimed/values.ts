import { normalised, ProblemError, quoted, type Normalised } from "../kubernetes/validation";

const deletionPolicies = ["Retain", "Delete"] as const;
const authenticationTypes = ["Key", "IAM"] as const;

/** OS1-008, DEP-091: the policy is case-sensitive, because controllers compare it exactly. */
export function deletionPolicy(text: string): (typeof deletionPolicies)[number] {
  const policy = deletionPolicies.find((known) => known === text);
  if (policy !== undefined) return policy;
  throw new ProblemError(
    `deletionPolicy is ${JSON.stringify(text)}. Use one of ${quoted(deletionPolicies)}.`,
  );
}

/** OS1-013, DEP-005: case-insensitive, because some drivers' examples use `KEY` or `key`. */
export function authenticationType(text: string): Normalised<(typeof authenticationTypes)[number]> {
  const type = authenticationTypes.find((known) => known.toLowerCase() === text.toLowerCase());
  if (type === undefined) {
    throw new ProblemError(
      `authenticationType is ${JSON.stringify(text)}. Use one of ${quoted(authenticationTypes)}.`,
    );
  }
  return normalised("authenticationType", text, type);
}
