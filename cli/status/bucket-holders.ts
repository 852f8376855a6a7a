// Turns the driver's response into the list of those who can reach a bucket. Makes no request.
import type { GetBucketReachResponse } from "../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { policyFor } from "../../provider/contracts/extension/policy";
import {
  type PolicyStatement,
  principalsOf,
  readPolicy,
} from "../../provider/contracts/extension/policy-document";
import { type BucketPermission, permissionsIn } from "../../provider/contracts/extension/policy-rights";
import { isPublic } from "../../provider/contracts/extension/public-statement";
import { readList, readString } from "../../provider/util/values";
import { containsHidden, hiddenOrValue } from "../review/values";
import type { Entry } from "./stored-access";

export type Holder = GetBucketReachResponse["holders"][number];

export const policySource = "the bucket policy";
export const requestSource = "an unlisted grant";

const policyPaths = ["settings.policy", "parameters.bucketPolicy"];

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
  const isSecret = hasSecretPolicy(declarations);
  const { statements } = readPolicy(response.policy);
  const denials = statements.filter((one) => one.Effect === "Deny" && principalsOf(one).includes("*"));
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
  const known = [...ofPolicy.filter(({ permissions }) => permissions.length > 0), ...response.holders];
  // A request adds only what no policy or grant explains, and a denial removes nothing.
  const explained = known.flatMap(({ kind, permissions }) =>
    kind === "anonymous" ? permissions.flatMap(({ rights }) => rights) : [],
  );
  const rights = (response.anonymous?.allowed ?? []).filter((right) => !explained.includes(right));
  if (rights.length === 0) return known;
  const permissions = [{ rights, objects: "*", isConditional: false }];
  return [...known, { kind: "anonymous", id: "", source: requestSource, permissions, owner: "", origin: "" }];
}

export function hasSecretPolicy(declarations: readonly Entry[]): boolean {
  return declarations.some(({ shown }) =>
    containsHidden(policyPaths.map((path) => hiddenOrValue(shown, path))),
  );
}

/** The policies that the program gives a bucket, as the store receives them. */
export function declaredPolicies(bucketId: string, declarations: readonly Entry[]): string[] {
  return declarations
    .filter((entry) => !hasCopiedPolicy(entry))
    .flatMap(({ outputs }) => policyPaths.map((path) => hiddenOrValue(outputs, path)))
    .map((policy) => policyFor(bucketId, readString(policy)));
}

/** A refresh replaces a changed policy in the state with the store's. Until the next update, it declares nothing. */
export function hasCopiedPolicy({ outputs }: Entry): boolean {
  return readList(outputs["__managedSettings"]).includes("policy");
}

/** The advice for a statement of the bucket policy that the program does not declare. */
export function policyRemedy(declarations: readonly Entry[]): string {
  const managesPolicy = (entry: Entry) =>
    hasCopiedPolicy(entry) ||
    ["settings.policy", "settings.publicRead"].some(
      (path) => hiddenOrValue(entry.outputs, path) !== undefined,
    );
  if (declarations.some(managesPolicy)) return "Run `pulumi up --refresh` to restore the program's policy.";
  return "The program does not declare that. Remove the statement in the store, or declare it in settings.policy.";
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
