// A provider reports the inputs that it compares, such as `spec` or `claimUid`, and Pulumi reports none for a resource
// that it replaces along with another one. This finds the argument that the user has changed.
import { isControlled } from "./controller";
import type { PlannedState, PlannedStep } from "./preview";
import { changesTarget } from "./old-keys";
import { declaredUrn, isAccess, isData, nounOf } from "./resources";
import { containsHidden, hiddenOrValue } from "./values";

/** The arguments that replace a claim or an access, with their paths in the inputs of the component's children. */
type Arguments = Readonly<Record<string, readonly string[]>>;

const inputOrSpec = (...names: string[]) => names.flatMap((name) => [name, `spec.${name}`]);

const ofObject: Arguments = {
  namespace: ["namespace", "metadata.namespace"],
  name: ["name", "metadata.name"],
};

const ofClaim: Arguments = {
  class: inputOrSpec("bucketClassName", "storageClassName", "deploymentClassName"),
  ...ofObject,
  bucketName: [...inputOrSpec("bucketName"), "requestedBucketName"],
  generateBucketName: inputOrSpec("generateBucketName"),
  existingBucketName: ["spec.existingBucketName"],
  existingDeploymentName: ["spec.existingDeploymentName"],
  protocols: ["spec.protocols"],
};

const accessClass: Arguments = {
  "access class": inputOrSpec("bucketAccessClassName", "deploymentAccessClassName"),
};

const ofAccess: Arguments = {
  ...accessClass,
  ...ofObject,
  claim: ["spec.bucketClaimName"],
  credentialsSecretName: ["spec.credentialsSecretName"],
  protocol: ["spec.protocol"],
  serviceAccountName: ["spec.serviceAccountName"],
};

/** Sets `cause` on the replacements of claims, and of their accesses, if the preview shows it. */
export function withCauses(steps: readonly PlannedStep[]): PlannedStep[] {
  const replaced = steps.filter(({ op }) => op === "replace");
  const objects = Map.groupBy(replaced.filter(describesObject), declaredUrn);
  // The claim and the access of an AppBucket are siblings, but each has its own inputs.
  const changes = (step: PlannedStep, compared: Arguments) =>
    changedArguments(isControlled(step) ? [step] : (objects.get(declaredUrn(step)) ?? []), compared);
  const ofData = new Map(replaced.filter(isData).map((step) => [step.urn, changes(step, ofClaim)]));

  function accessChanges(step: PlannedStep): string[] {
    const { replaceReasons, before } = step;
    const follows =
      replaceReasons.length === 0 || replaceReasons.includes("claimUid") || changesTarget(replaceReasons);
    const ofBucket = before?.links.dependsOn
      .map((urn) => ofData.get(urn) ?? [])
      .find(({ length }) => length > 0);
    // The access's other inputs, such as its namespace, may only follow those of the claim.
    return follows && ofBucket !== undefined
      ? [`its ${nounOf(step)} changed (${ofBucket.join(", ")})`, ...changes(step, accessClass)]
      : changes(step, ofAccess);
  }

  return steps.map((step) => {
    if (step.op !== "replace") return step;
    const found = isAccess(step) ? accessChanges(step) : (ofData.get(step.urn) ?? []);
    return found.length === 0 ? step : { ...step, cause: found.join(", ") };
  });
}

/** The changes that would replace a controller-mode claim or access, such as `class standard → limited`. */
export function replacingChanges(step: PlannedStep): string[] {
  // The step is a create, to whose inputs Pulumi has not applied `ignoreChanges`.
  const ignored = step.after?.ignoreChanges ?? [];
  const compared = Object.entries(isData(step) ? ofClaim : ofAccess).filter(
    ([, paths]) => !paths.some((path) => ignored.includes(path)),
  );
  return changedArguments([step], Object.fromEntries(compared));
}

/** True for the children that have the arguments of a direct-mode claim or access. */
function describesObject({ type }: PlannedStep): boolean {
  return /^kubernetes:(?!core\/)|\/cosi\/(objectstorage:ClaimBinding|objectbucket:Claim)$/.test(type);
}

function changedArguments(steps: readonly PlannedStep[], compared: Arguments): string[] {
  return Object.entries(compared).flatMap(([label, paths]) =>
    steps
      .flatMap((step) => paths.flatMap((path) => changeAt(step, path) ?? []))
      .slice(0, 1)
      .map((change) => `${label} ${change}`),
  );
}

function changeAt({ before, after }: PlannedStep, path: string): string | undefined {
  const states = [before, after];
  // A replacement takes the default name from the resource's present name, which an alias may have changed.
  if (path === "name" && states.every((state) => state?.inputs["isDefaultName"] === true)) return undefined;
  const [previous, next] = states.map((state) => textAt(state, path));
  return previous === undefined || next === undefined || previous === next
    ? undefined
    : `${previous} → ${next}`;
}

/** `undefined` for a hidden value. */
function textAt(state: PlannedState | undefined, path: string): string | undefined {
  const value = hiddenOrValue(state?.inputs, path) ?? "unset";
  return containsHidden(value) ? undefined : [value].flat().map(String).join(" and ");
}
