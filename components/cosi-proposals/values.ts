import * as pulumi from "@pulumi/pulumi";
import {
  apiProtocols,
  readProtocol,
  type ApiProtocol,
  type ReleasePolicy,
} from "../../provider/models/cosi-proposals/protocols";
import { optional } from "../kubernetes/custom-resource";
import { bothMissing, bothSet, invalidValue, oneOf, ProblemError, quoted } from "../kubernetes/validation";

/** An empty name counts as not set. */
export function isSet(name: unknown): boolean {
  return name !== undefined && name !== "";
}

/** K02-021, K07-020, K07-021: accepts any letter case and returns the API's spelling. */
export function validProtocol(argument: string, value: unknown): ApiProtocol {
  const protocol = readProtocol(value);
  if (protocol !== undefined) return protocol;
  const hint = Array.isArray(value) ? ", one for each class" : "";
  throw invalidValue(argument, value, `one of ${quoted(apiProtocols)}${hint}`);
}

/** K02-053, K07-038: the policy is `Retain` or `Delete`, and `Retain` by default. */
export function validReleasePolicy(argument: string, value: unknown): ReleasePolicy {
  return oneOf(argument, value ?? "Retain", ["Retain", "Delete"]);
}

/** K02-054, K07-036: the policy of an existing bucket. */
export function retainOnly(argument: string, value: unknown): "Retain" {
  if (validReleasePolicy(argument, value) === "Retain") return "Retain";
  throw new ProblemError(`${argument} is "Delete", but an existing bucket is never deleted. Use "Retain".`);
}

/** @param kind The kind whose deletion applies the class's policy. */
export function policyWarnings(policy: pulumi.Output<ReleasePolicy>, kind: string): pulumi.Output<string[]> {
  const warning = `releasePolicy is "Delete": deleting a ${kind} of this class also deletes the bucket and its data`;
  return policy.apply((value) => (value === "Delete" ? [warning] : []));
}

export const signatureVersions = ["V2", "V4"];

/** A bucket name has at most 63 characters and ends with a 36-character UID. */
const maxPrefixLength = 63 - 36;

/** @param allowed Describes the characters that `pattern` accepts. */
export function validPrefix(prefix: unknown, pattern: RegExp, allowed: string): string {
  if ((prefix ?? "") === "") return "";
  if (typeof prefix !== "string") throw invalidValue("bucketPrefix", prefix, "a string");
  if (prefix.length > maxPrefixLength) {
    throw invalidValue(
      "bucketPrefix",
      prefix,
      `at most ${maxPrefixLength} characters, not ${prefix.length}, to leave room for a UID`,
    );
  }
  if (pattern.test(prefix)) return prefix;
  throw invalidValue("bucketPrefix", prefix, `${allowed}, starting with a letter or digit`);
}

/** K02-023, K07-022: `<prefix><uid>`. Absent if the UID is absent, in which case the recorded name is used. */
export function backendName(
  prefix: pulumi.Output<string>,
  uid: pulumi.Output<string | undefined>,
): pulumi.Output<string> {
  return optional(
    pulumi.all([prefix, uid]).apply(([start, end]) => (end === undefined ? undefined : start + end)),
  );
}

/** A namespaced object whose fields become known separately. */
export type ObjectOutputs = Readonly<Record<"namespace" | "name" | "uid", pulumi.Output<string>>>;

/** Returns which of two alternative arguments is set. */
export function exactlyOne<A, K extends keyof A & string>(args: A, first: K, second: K): K {
  const [argument, other] = [first, second].filter((key) => args[key] !== undefined);
  if (argument === undefined) throw bothMissing(first, second);
  if (other !== undefined) throw bothSet(first, second);
  return argument;
}
