// Turns the driver's response into the list of those who can reach a bucket. Makes no request.
import type { GetBucketReachResponse } from "../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { readBucketPolicy } from "../../policy/resources/bucket-policy";
import {
  permissionsIn,
  statementsOf,
  textsIn,
  type BucketPermission,
  type PolicyStatement,
} from "../../provider/contracts/extension/policy-rights";
import { isRecord } from "../../provider/util/values";
import { containsHidden, hiddenOrValue } from "../review/values";
import type { Entry } from "./stored-access";

export type Holder = GetBucketReachResponse["holders"][number];

export const policySource = "the bucket policy";

/**
 * The holders of the response, and those of its bucket policy.
 *
 * @param declarations The bucket's resources. If their policy is a secret, the names in it are hidden.
 */
export function holdersIn(
  response: GetBucketReachResponse,
  bucket: string,
  declarations: readonly Entry[],
): Holder[] {
  const isSecret = declarations.some(({ shown }) =>
    containsHidden(["settings.policy", "parameters.bucketPolicy"].map((path) => hiddenOrValue(shown, path))),
  );
  const statements = statementsOf(response.policy);
  const denials = statements.filter((one) => one["Effect"] === "Deny" && principalsOf(one).includes("*"));
  const holder = (kind: string, id: string, own: readonly PolicyStatement[]): Holder => {
    const permissions = permissionsIn([...own, ...denials], bucket);
    const shown = isSecret
      ? { id: id && "[secret]", permissions: withoutPrefixes(permissions) }
      : { id, permissions };
    return { kind, ...shown, source: policySource, owner: "", origin: "" };
  };
  const named = statements.filter((statement) => !isPublic(statement));
  const ofPolicy = [
    holder("anonymous", "", statements.filter(isPublic)),
    ...[...new Set(named.flatMap(principalsOf))].map((principal) =>
      holder(
        "foreign",
        principal,
        named.filter((statement) => principalsOf(statement).includes(principal)),
      ),
    ),
  ];
  return [...ofPolicy.filter(({ permissions }) => permissions.length > 0), ...response.holders];
}

/** `review` and the policy pack use the same rule, so a policy that they call private is private here too. */
function isPublic(statement: PolicyStatement): boolean {
  return (
    statement["Effect"] === "Allow" &&
    readBucketPolicy(JSON.stringify({ Statement: statement })).rights.length > 0
  );
}

function principalsOf({ Principal }: PolicyStatement): string[] {
  return isRecord(Principal) ? Object.values(Principal).flatMap(textsIn) : textsIn(Principal);
}

export function withoutPrefixes(permissions: readonly BucketPermission[]): BucketPermission[] {
  return permissions.map((one) => (one.objects === "*" ? one : { ...one, objects: "[secret]" }));
}

/** Such as `list, read; write uploads/* under conditions`. */
export function describePermissions(permissions: readonly BucketPermission[]): string {
  const parts = permissions.map(
    ({ rights, objects, isConditional }) =>
      rights.join(", ") + (objects === "*" ? "" : ` ${objects}`) + (isConditional ? " under conditions" : ""),
  );
  return parts.join("; ");
}
