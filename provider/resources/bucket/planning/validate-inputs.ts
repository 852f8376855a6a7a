// Validates the values of a bucket's inputs. Their types are already checked, and an unknown value always passes.
import { accessModes, protocols, type AnonymousAccess, type Protocol } from "../../../contracts/contract";
import { parametersProblem } from "../../../contracts/fields/limits";
import { nameProblem } from "../../../contracts/fields/naming";
import { contractTerms, knownContract, propertyName } from "../../../contracts/registry";
import { contractProblem } from "../../../contracts/traits";
import { choiceProblem, type CheckFailures } from "../../../pulumi/check-failures";
import { nameInputOf } from "../../../util/type-token";
import { containsUnknown } from "../../../util/values";
import { isBundledPostgresDriver } from "../../deployment/identity";
import { takesGrantsAtCreate } from "../../model-registry";
import { revokeNotFoundProblem } from "../../shared-plan";
import { validateTakeOwnership } from "../creating/adoption";
import { deletionPolicies, isOwned, type BucketInputs } from "../state";

/**
 * @param news The program's inputs.
 * @param inputs The same, with the stored values that `check` keeps.
 * @param resourceKind The class that the program has used, such as `cosi.Bucket`.
 */
export function validateInputs(
  failures: CheckFailures,
  news: BucketInputs,
  inputs: BucketInputs,
  resourceKind: string,
): void {
  const { driver, objects } = inputs;
  const { name, parent } = news;
  const existingId = propertyName(driver, "existingBucketId");
  const wrongContract = contractProblem(driver, resourceKind);
  if (wrongContract !== undefined) failures.add("driver", wrongContract);
  failures.validate("deletionPolicy", inputs.deletionPolicy, (value) =>
    choiceProblem(value, deletionPolicies),
  );
  failures.validate("parameters", inputs.parameters, (value) => parametersProblem(value, driver));
  failures.validate("protocol", inputs.protocol, (value) => protocolProblem(value, driver));
  failures.validate("anonymousAccess", inputs.anonymousAccess, (value) => accessProblem(value, driver));
  for (const key of ["deleteTimeoutSeconds", "readyTimeoutSeconds"] as const) {
    failures.validate(key, inputs[key], (value) =>
      Number.isFinite(value) && value > 0 ? undefined : `is ${value}. Use a number above 0.`,
    );
  }
  failures.validate(existingId, inputs.existingBucketId, (value) => existingIdProblem(value, inputs));
  validateTakeOwnership(failures, inputs);
  validateAccount(failures, inputs);
  // A claim's component always passes a `name`, even when it adopts a bucket. So only a bucket without Kubernetes
  // objects is rejected for having both `name` and `existingBucketId`.
  if (inputs.existingBucketId !== undefined && name !== undefined && objects === undefined)
    failures.add("name", `cannot be combined with ${existingId}. Remove one of them.`);
  failures.validate(nameInputOf(parent), name, (value) => nameProblem(value, driver));
}

function existingIdProblem(id: string, inputs: BucketInputs): string | undefined {
  const { object } = contractTerms(inputs.driver);
  if (id === "") return `is empty. Use the id of an existing ${object}, or omit it to create one.`;
  if (inputs.deletionPolicy !== "Delete" || isOwned(inputs)) return undefined;
  const withAccount = knownContract(inputs.driver.contract)?.grantsAtCreate === true;
  const canTransfer = object === "bucket" || isBundledPostgresDriver(inputs.driver);
  const canOwn = canTransfer && inputs.objects === undefined && !withAccount;
  return (
    `requires deletionPolicy "Retain", because an adopted ${object} is never deleted.` +
    (canOwn ? " To own it, set takeOwnershipFrom." : "")
  );
}

function protocolProblem(protocol: Protocol, { contract }: BucketInputs["driver"]): string | undefined {
  if (knownContract(contract)?.namesProtocol === false) {
    return `is not supported by the contract ${contract}. Remove it.`;
  }
  return choiceProblem(protocol, protocols);
}

/** Validates the inputs for contracts in which a bucket has its own account. */
function validateAccount(failures: CheckFailures, inputs: BucketInputs): void {
  const { driver, objects, accessMode, bucketIdentifier, revokeNotFound } = inputs;
  const known = knownContract(driver.contract);
  if (known === undefined) return;
  const { name: contract, grantsAtCreate, terms } = known;
  const { object } = terms;
  if (
    !containsUnknown(objects) &&
    objects !== undefined &&
    !takesGrantsAtCreate(objects.model, grantsAtCreate)
  ) {
    failures.add(
      "driver",
      grantsAtCreate
        ? `has the contract ${contract}, which has no separate grant call. Use the cosi20200227 components or another driver.`
        : `has the contract ${contract}, but these components need cosi-2020-02. Use another API model or driver.`,
    );
  }
  for (const [property, value] of Object.entries({ accessMode, bucketIdentifier, revokeNotFound })) {
    if (value === undefined || grantsAtCreate) continue;
    failures.add(
      property,
      `is not supported by the contract ${contract}, in which a ${object} has no account. Remove it.`,
    );
  }
  failures.validate("accessMode", accessMode, (value) => choiceProblem(value, accessModes));
  failures.validate("revokeNotFound", revokeNotFound, revokeNotFoundProblem);
  if (bucketIdentifier !== undefined && inputs.existingBucketId === undefined && objects === undefined) {
    failures.add("bucketIdentifier", "requires existingBucketId.");
  }
}

const anonymousAccesses: readonly AnonymousAccess[] = ["private", "ro", "wo", "rw"];

function accessProblem(access: AnonymousAccess, { contract }: BucketInputs["driver"]): string | undefined {
  const known = knownContract(contract);
  if (known?.namesProtocol === false || known?.grantsAtCreate === true) {
    return `is not supported by the contract ${contract}. Remove it.`;
  }
  return choiceProblem(access, anonymousAccesses);
}
