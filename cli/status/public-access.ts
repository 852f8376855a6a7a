// Compares what anyone can do without credentials with what the program declares.
import type { GetBucketReachResponse } from "../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { anonymousGrants } from "../../policy/resources/anonymous-access";
import { allowsEveryone } from "../../provider/contracts/extension/policy";
import { resourceTypes } from "../../provider/models/descriptors";
import { hiddenOrValue } from "../review/values";
import {
  describePermissions,
  hasCopiedPolicy,
  policyRemedy,
  policySource,
  requestSource,
} from "./bucket-holders";
import type { Observation } from "./observer";
import type { Check, Finding, Judgement, PublicAccess } from "./report";
import { bucketsOf, isDatabase, type Entry, type StoredAccess } from "./stored-access";

const reading = ["list", "read"];

/** Public access that the program declares or tolerates gets a note. */
export function judgePublicAccess(stored: StoredAccess, observed: Observation | undefined): Judgement {
  const judged = (observed?.publicAccess?.found ?? []).map(([index, access]) => ({
    access,
    finding: publicFinding(access, stored.declarations[index] ?? []),
  }));
  return {
    findings: [...judged.flatMap(({ finding }) => finding ?? []), ...ofLostPublicRead(stored, observed)],
    notes: judged.flatMap(({ access, finding }) => (finding === undefined ? describePublic(access) : [])),
    checks: (isDatabase(stored.entry) ? [] : bucketsOf(stored)).flatMap(({ shown }, index) =>
      checksOf(shown, observed?.publicAccess?.responses[index]),
    ),
  };
}

function checksOf(bucket: string, response: GetBucketReachResponse | undefined): Check[] {
  const { allowed = [], denied = [] } = response?.anonymous ?? {};
  const tried = reading.filter((right) => [...allowed, ...denied].includes(right));
  const check = { bucket, statement: "public access" } as const;
  const method = response?.anonymousUnchecked.length === 0 ? "read from the store" : "not checked";
  return [
    ...(tried.length === 0 ? [] : [{ ...check, method: "tried" as const, detail: tried.join(", ") }]),
    { ...check, method, detail: "policies and grants" },
  ];
}

/** @param declarations The bucket's resources in this stack. */
function publicFinding(access: PublicAccess, declarations: readonly Entry[]): Finding | undefined {
  const rights = access.permissions.flatMap((permission) => permission.rights);
  const settled = declarations.filter((entry) => !hasCopiedPolicy(entry));
  const declared = settled
    .flatMap(
      ({ type, outputs }) =>
        anonymousGrants({ fields: resourceTypes.get(type)?.fields ?? {}, properties: outputs }) ?? [],
    )
    .flatMap((grant) => grant.rights);
  const isPrivate = settled.some(({ outputs }) => hiddenOrValue(outputs, "settings.publicRead") === false);
  const isCopied = settled.length < declarations.length;
  const writes = rights.some((right) => !reading.includes(right)) && !declared.includes("write");
  const reads =
    rights.some((right) => reading.includes(right)) && !declared.includes("read") && (isPrivate || isCopied);
  if (!writes && !reads) return undefined;
  return {
    code: writes ? "public-write" : "public-read",
    name: access.bucket,
    summary: writes ? "public write" : "public read",
    message: `${describePublic(access)} ${remedy(access, declarations)}`,
  };
}

function describePublic({ bucket, source, permissions }: PublicAccess): string {
  return `Anyone can access bucket ${bucket} without credentials, through ${source}: ${describePermissions(permissions)}.`;
}

function remedy({ source }: PublicAccess, declarations: readonly Entry[]): string {
  if (source === requestSource)
    return "A request has shown that. Look for the grant in the ACLs of objects, the store's configuration and any proxy, and remove it.";
  return source === policySource ? policyRemedy(declarations) : "Remove that grant in the store.";
}

/** Only the policy counts, because a denied request may say no more than that this machine is excluded. */
function ofLostPublicRead(access: StoredAccess, observed: Observation | undefined): Finding[] {
  return bucketsOf(access).flatMap(({ shown }, index): Finding[] => {
    const isDeclared = access.declarations[index]?.some(
      (entry) => !hasCopiedPolicy(entry) && hiddenOrValue(entry.outputs, "settings.publicRead") === true,
    );
    const policy = observed?.publicAccess?.responses[index]?.policy;
    if (isDeclared !== true || policy === undefined || allowsEveryone(policy)) return [];
    const message = `Bucket ${shown} has lost the policy of publicRead: true. Run \`pulumi up --refresh\` to restore it.`;
    return [{ code: "not-public", name: shown, summary: "not public", message }];
  });
}
