// Compares what anyone can do without credentials with what the program declares.
import { anonymousGrants } from "../../policy/resources/anonymous-access";
import { resourceTypes } from "../../provider/models/descriptors";
import { readList } from "../../provider/util/values";
import { hiddenOrValue } from "../review/values";
import { describePermissions, policySource } from "./bucket-holders";
import type { Observation } from "./observer";
import type { Finding, PublicAccess } from "./report";
import type { Entry, StoredAccess } from "./stored-access";

const reading = ["list", "read"];

/** Public access that the program declares or tolerates gets a note. */
export function judgePublicAccess({ declarations }: StoredAccess, observed: Observation | undefined) {
  const judged = (observed?.publicAccess?.found ?? []).map(([index, access]) => ({
    access,
    finding: publicFinding(access, declarations[index] ?? []),
  }));
  return {
    findings: judged.flatMap(({ finding }) => finding ?? []),
    notes: judged.flatMap(({ access, finding }) => (finding === undefined ? describePublic(access) : [])),
  };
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

/** A refresh replaces a changed policy in the state with the store's. Until the next update, it declares nothing. */
function hasCopiedPolicy({ outputs }: Entry): boolean {
  return readList(outputs["__managedSettings"]).includes("policy");
}

function remedy({ source }: PublicAccess, declarations: readonly Entry[]): string {
  if (source !== policySource) return "Remove that grant in the store.";
  const managesPolicy = (entry: Entry) =>
    hasCopiedPolicy(entry) ||
    ["settings.policy", "settings.publicRead"].some(
      (path) => hiddenOrValue(entry.outputs, path) !== undefined,
    );
  if (declarations.some(managesPolicy)) return "Run `pulumi up --refresh` to restore the program's policy.";
  return "The program does not declare that. Remove the statement in the store, or declare it in settings.policy.";
}
