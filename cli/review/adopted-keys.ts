// This package never revokes an adopted key, but another resource of the stack may issue and delete it.
import { resourceTypes, typeName } from "../../provider/models/descriptors";
import type { Finding } from "./finding";
import type { KeyHolder } from "./key-holders";
import type { PlannedStep } from "./preview";
import { isAdopted, subjectOf } from "./resources";
import { readableText } from "./values";
import { isDeletedFirst } from "./workloads";

/** The step that deletes or changes another provider's resource from which an access has taken its adopted key. */
export function issuerOf(
  step: PlannedStep,
  stepsByUrn: ReadonlyMap<string, readonly PlannedStep[]>,
): PlannedStep | undefined {
  if (!isAdopted(step.before)) return undefined;
  const sources = (step.before?.links.keySources ?? [])
    .flatMap((urn) => stepsByUrn.get(urn) ?? [])
    .filter(({ type, before }) => !resourceTypes.has(type) && before?.links.isComponent === false);
  return (
    sources.find(({ op, before }) => (op === "replace" || op === "delete") && !before?.retainOnDelete) ??
    sources.find(({ op }) => op === "update" && changesKey(step))
  );
}

/**
 * Reports that an adopted key changes or is deleted, and who loses access.
 *
 * @param holders The workloads of the stack that read the Secret, and that nothing restarts.
 */
export function adoptedKeyFindings(
  step: PlannedStep,
  issuer: PlannedStep | undefined,
  secret: string | undefined,
  holders: readonly KeyHolder[],
): Finding[] {
  const { op, before, after } = step;
  if (issuer === undefined ? !changesKey(step) : !["update", "replace", "delete"].includes(op)) return [];
  const object = readableText(before, "accountId", "name") ?? "(not yet known)";
  const common = { ...subjectOf(step, before), object, ...(secret === undefined ? {} : { secret }) };
  const where = secret === undefined ? "the resource's outputs" : `Secret ${secret}`;
  const key = `the adopted key of account ${object}`;
  const changed = `${key} changes; the new credentials are written to ${where}`;
  if (issuer === undefined)
    return [{ category: "credential-rotated", ...common, what: changed, why: "existingAccount changed" }];

  const source = `${typeName(issuer.type)}/${issuer.name}`;
  // A preview does not know the outputs of an updated resource, although an update usually keeps the key.
  if (issuer.op === "update") {
    const what = `${key} may change; new credentials would be written to ${where}`;
    return [
      { category: "credential-rotated", ...common, what, why: `it comes from ${source}, which is updated` },
    ];
  }
  const why = `it comes from ${source}, which is ${issuer.op === "replace" ? "replaced" : "removed"}`;
  if (op === "delete")
    return [{ category: "credential-revoked", ...common, what: `${key} is deleted by its provider`, why }];
  const rotated = (timing: string): Finding => {
    const what = `${changed}, and the old key's provider deletes it ${timing}`;
    return { category: "credential-rotated", ...common, what, why };
  };
  const disrupted = { category: "workload-disrupted", ...common } as const;
  if (isDeletedFirst(issuer) && issuer.op === "replace") {
    const what = `${key} is deleted before its replacement exists; consumers of ${where} have no access until they use the new credentials`;
    const advice = `${source} is deleted first; give that resource a new name instead`;
    return [rotated("first"), { ...disrupted, what, why: advice }];
  }
  if (secret !== undefined && [before, after].some((state) => state?.inputs["waitForPods"] === true))
    return [rotated("once no Pod has it")];
  return [
    rotated("without waiting for Pods"),
    ...holders.map((holder) => ({
      ...disrupted,
      ...subjectOf(holder.step, before),
      object: holder.object,
      what: `${holder.object} reads ${where} and loses access, unless it restarts before the old key is deleted`,
      why: "nothing restarts it, and existingAccount.waitForPods is not set",
    })),
  ];
}

function changesKey({ op, before, after, replaceReasons, changedInputs = [] }: PlannedStep): boolean {
  const inputs = op === "replace" ? replaceReasons : op === "update" ? changedInputs : [];
  return isAdopted(before) && isAdopted(after) && inputs.some((name) => /^existingAccount\b/.test(name));
}
