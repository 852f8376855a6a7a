// Decides whether a key has the rights that were granted, from the driver's requests with it and the bucket policy.
import type { GrantedRights } from "../../gen/extension.v1/pulumicosi/extension/v1/extension";
import type { GetBucketReachResponse } from "../../gen/extension.v1/pulumicosi/extension/v1/reach";
import { type PolicyStatement, textsIn } from "../../provider/contracts/extension/policy-document";
import { bucketRights, denialsIn, type BucketRight } from "../../provider/contracts/extension/policy-rights";
import { isUnchecked } from "../../provider/keys/lineage";
import { command, quote } from "../../provider/util/quote";
import { declaredPolicies, hasSecretPolicy, policyRemedy } from "./bucket-holders";
import type { Observation } from "./observer";
import type { Check, Finding, Judgement } from "./report";
import { bucketsOf, type Entry, type StoredAccess } from "./stored-access";
import { listed } from "./text";

interface JudgedRight {
  readonly right: BucketRight;
  readonly method: Check["method"];
  /** Present if the right is denied. Empty if the bucket policy does not explain that. */
  readonly deniedBy?: readonly PolicyStatement[];
}

const methods = ["tried", "read from the store", "not checked"] as const;

export function judgeRights(access: StoredAccess, observed: Observation | undefined): Judgement {
  const { rights: compared } = observed ?? {};
  const isCompared = compared !== undefined && !isUnchecked(compared) && observed?.key !== "missing";
  // The conditions of an added policy are not read. A store whose policies cannot be compared has no conditions.
  const { found = [], unchecked = [] } = observed?.extras ?? {};
  const mayHaveOthers =
    found.some(({ kind }) => ["group", "policy"].includes(kind)) || (isCompared && unchecked.length > 0);
  const [findings, notes, checks]: [Finding[], string[], Check[]] = [[], [], []];
  for (const [index, { id, shown: bucket }] of bucketsOf(access).entries()) {
    const granted = observed?.granted?.[index];
    if (granted === undefined) {
      if (index === 0 && observed?.trial?.outcome === "accepted")
        checks.push({
          bucket,
          statement: "rights",
          method: "tried",
          detail: `list, at ${observed.trial.address}`,
        });
      const method = isCompared ? "read from the store" : "not checked";
      checks.push({ bucket, statement: "rights", method, detail: "the account's own rights" });
      continue;
    }
    const judged = judgeEach(id, granted, observed?.publicAccess?.responses[index], { isCompared }).map(
      (one): JudgedRight =>
        mayHaveOthers && one.deniedBy?.length === 0 ? { right: one.right, method: "not checked" } : one,
    );
    for (const method of methods) {
      const detail = namesOf(judged.filter((one) => one.method === method));
      if (detail !== "") checks.push({ bucket, statement: "rights", method, detail });
    }

    const ofPolicy = judgePolicy({ id, bucket }, granted, judged, access.declarations[index] ?? []);
    findings.push(...ofPolicy.findings);
    notes.push(...ofPolicy.notes);
    const unexplained = judged.filter(({ deniedBy }) => deniedBy?.length === 0);
    // Rights that the account's own policy has lost are a finding already.
    if (unexplained.length > 0 && !(isCompared && compared.lost.length > 0)) {
      const message =
        `The store denies the key these rights on bucket ${bucket}: ${namesOf(unexplained)}. The bucket policy does not ` +
        "explain that. Undo the account's restriction in the store, or change rotation.trigger and run `pulumi up`.";
      findings.push(finding(bucket, message));
    }
  }
  return { findings, notes, checks };
}

/** A listing that the bucket policy denies has still shown that the store accepts the key. */
export function withProvenKey(access: StoredAccess, observed: Observation): Observation {
  const [{ id } = { id: "" }] = bucketsOf(access);
  const [granted] = observed.granted ?? [];
  if (granted === undefined || !isUnchecked(observed.key) || !observed.key.isPermanent) return observed;
  const isProven = judgeEach(id, granted, observed.publicAccess?.responses[0], { isCompared: false }).some(
    ({ method, deniedBy = [] }) => method === "tried" && deniedBy.length > 0,
  );
  return isProven ? { ...observed, key: "works" } : observed;
}

/** @param isCompared The account's own policy was compared with the one that the driver wrote. */
function judgeEach(
  bucket: string,
  granted: GrantedRights,
  response: GetBucketReachResponse | undefined,
  { isCompared }: { readonly isCompared: boolean },
): JudgedRight[] {
  const { allowed = [], denied = [] } = granted.tried ?? {};
  const { policyRestrictsKeys: restrictsKeys, policy: stored } = response ?? {};
  const policy = restrictsKeys === false ? "" : stored;
  const rights = bucketRights.filter((right) => granted.rights.includes(right));
  return rights.map((right): JudgedRight => {
    if (allowed.includes(right)) return { right, method: "tried" };
    if (policy === undefined) return { right, method: "not checked" };
    const { certain, possible, isPartial } = denialsIn(policy, bucket, right, granted);
    const isDenied = denied.includes(right);
    if (certain.length > 0 && (isDenied || restrictsKeys === true))
      return { right, method: isDenied ? "tried" : "read from the store", deniedBy: certain };
    // A condition may exclude this machine, and still admit the application.
    if (isPartial) return { right, method: "not checked" };
    if (isDenied) return { right, method: "tried", deniedBy: possible };
    const isClear = isCompared && certain.length + possible.length === 0;
    return { right, method: isClear ? "read from the store" : "not checked" };
  });
}

/** A denial that the program declares gets a note. */
function judgePolicy(
  { id, bucket }: { readonly id: string; readonly bucket: string },
  granted: GrantedRights,
  judged: readonly JudgedRight[],
  declarations: readonly Entry[],
): Omit<Judgement, "checks"> {
  const isDeclared = ({ right }: JudgedRight) =>
    declaredPolicies(id, declarations)
      .map((policy) => denialsIn(policy, id, right, granted))
      .some(({ certain, possible }) => certain.length + possible.length > 0);
  const denied = judged.filter(({ deniedBy = [] }) => deniedBy.length > 0);
  const declared = denied.filter(isDeclared);
  const undeclared = denied.filter((one) => !declared.includes(one));
  return {
    findings:
      undeclared.length === 0 ? [] : [finding(bucket, describeDenial(bucket, undeclared, declarations))],
    notes:
      declared.length === 0
        ? []
        : [`The program's policy of bucket ${bucket} denies the key these rights: ${namesOf(declared)}.`],
  };
}

function describeDenial(
  bucket: string,
  rights: readonly JudgedRight[],
  declarations: readonly Entry[],
): string {
  const statements = hasSecretPolicy(declarations) ? [] : rights.flatMap(({ deniedBy = [] }) => deniedBy);
  const ids = [...new Set(statements.flatMap(({ Sid }) => textsIn(Sid)))].filter(Boolean).map(quote);
  const where = ids.length === 0 ? "" : ` (Sid ${listed(ids)})`;
  return `The policy of bucket ${bucket}${where} denies the key these rights: ${namesOf(rights)}. ${policyRemedy(declarations)}`;
}

function finding(bucket: string, text: string): Finding {
  const message = `${text} If it is deliberate, pass ${command`--allow ${`denied-rights:${bucket}`}`}.`;
  return { code: "denied-rights", name: bucket, summary: "rights denied", message };
}

function namesOf(rights: readonly JudgedRight[]): string {
  return rights.map(({ right }) => right).join(", ");
}
