// Pulumi deletes removed resources last, so another provider can delete what this update has just adopted.
import { resourceTypes, typeName } from "../../provider/models/descriptors";
import type { Finding } from "./finding";
import type { PlannedStep } from "./preview";
import { declaredUrn, describeUrn, isData, subjectOf } from "./resources";
import { writtenSecret } from "./secrets";
import { isHidden, readable, readableText } from "./values";

const dataKinds = [
  { noun: "bucket", type: /Bucket(V2)?$/, input: "existingBucketId" },
  { noun: "database", type: /Database$/, input: "existingDeploymentId" },
];

/** Reports the buckets, databases, Secrets and namespaces that another provider deletes while this package uses them. */
export function otherProviderFindings(steps: readonly PlannedStep[]): Finding[] {
  const users = steps.filter(({ op, type }) => op !== "delete" && resourceTypes.has(type));
  return steps.filter(isDeletedByOtherProvider).flatMap((step) => {
    if (step.type === "kubernetes:core/v1:Secret") return deletedSecret(step, users);
    if (step.type === "kubernetes:core/v1:Namespace") return deletedNamespace(step);
    return step.type.startsWith("kubernetes:") ? [] : deletedData(step, users);
  });
}

function isDeletedByOtherProvider({ op, type, before }: PlannedStep): boolean {
  const isDeleted = (op === "delete" || op === "replace") && before?.retainOnDelete === false;
  return isDeleted && !before.links.isComponent && !resourceTypes.has(type);
}

/** If the new provider reaches the same cluster, Pulumi deletes the namespace that it has just "created". */
function deletedNamespace(step: PlannedStep): Finding[] {
  if (!step.replaceReasons.includes("provider")) return [];
  const name = readable(step.before?.id) ?? step.name;
  return [
    {
      category: "data-loss",
      ...subjectOf(step, undefined),
      object: `Namespace/${name}`,
      what: `namespace ${name} is deleted with everything in it, including Secrets and volume claims`,
      why: "its kubernetes provider is replaced; if the cluster is the same, first apply a clusterIdentifier to the provider in a separate update",
    },
  ];
}

function deletedSecret(step: PlannedStep, users: readonly PlannedStep[]): Finding[] {
  const secret = step.before?.id ?? "";
  const parts = secret.split("/");
  const user = users.find(
    ({ type, after }) =>
      resourceTypes.get(type)?.writesSecret !== undefined &&
      writtenSecret(after)?.every(
        (part, index) => part === parts[index] || (isHidden(part) && after?.inputs["adoptSecret"] === true),
      ),
  );
  if (user === undefined) return [];
  const verb = writtenSecret(user.after)?.some(isHidden) ? "may write" : "writes";
  const what = `Secret ${secret} is deleted, although ${describeUrn(declaredUrn(user))} ${verb} it`;
  return [
    { ...common(step, user), category: "workload-disrupted", object: `Secret/${step.name}`, secret, what },
  ];
}

/** Only the names are compared, because each provider has its own way to select a store. */
function deletedData(step: PlannedStep, users: readonly PlannedStep[]): Finding[] {
  const kind = dataKinds.find(({ type }) => type.test(typeName(step.type)));
  if (kind === undefined) return [];
  const names = ["bucket", "bucketName", "globalAlias", "name"]
    .map((property) => readableText(step.before, property))
    .concat(step.before?.id)
    .filter((name) => name !== undefined);
  const idOf = ({ after }: PlannedStep) => after?.inputs[kind.input];
  const adopters = users.filter(isData);
  const certain = adopters.find((each) => names.some((name) => name === idOf(each)));
  const user = certain ?? adopters.find((each) => isHidden(idOf(each)));
  if (user === undefined) return [];
  const object = readable(idOf(user)) ?? names[0] ?? step.name;
  const use = certain
    ? `adopts a ${kind.noun} of that name`
    : `may adopt it: the preview hides its ${kind.input}`;
  const what = `${kind.noun} ${object} is deleted, although ${describeUrn(declaredUrn(user))} ${use}`;
  return [{ ...common(step, user), category: "data-loss", object, what }];
}

function common(step: PlannedStep, user: PlannedStep) {
  const change = step.op === "delete" ? "removed" : "replaced";
  return {
    ...subjectOf(step, user.after),
    why: `its ${step.type} is ${change}; first apply retainOnDelete to it in a separate update`,
  };
}
