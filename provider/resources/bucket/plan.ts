import * as pulumi from "@pulumi/pulumi";
import { keepNameFromUid } from "../../kubernetes/identity";
import { validateTakeOwnership } from "./adoption";
import { computeBucketName } from "./naming";
import {
  deletionPolicies,
  inputKeys,
  isOwned,
  ownedBucket,
  type BucketHistory,
  type BucketInputs,
  type BucketOutputs,
} from "./state";
import { adoptedMessage, parametersMessage } from "./plan-errors";
import { ownedAccountOf } from "../../lifecycle/bucket-account";
import { accessModes, protocols, type AnonymousAccess, type Protocol } from "../../contracts/contract";
import { contractProblem } from "../../contracts/traits";
import { knownContract, propertyName, contractTerms } from "../../contracts/registry";
import {
  keepClassDriver,
  validateContractChange,
  keepClassCopy,
  keepOwner,
  keepParent,
  duplicateNameProblem,
  warnOfPlainId,
  revokeNotFoundProblem,
  sameInputs,
} from "../shared-plan";
import { fixedParametersChanged, formerName, formerNamesAfter } from "../deployment/identity";
import { isOtherDriver, keepIdentity, referenceOutput } from "../driver/driver-reference";
import { CheckFailures, choiceProblem } from "../../pulumi/check-failures";
import { withSecretParameters } from "../../pulumi/secret-input";
import { containsUnknown, isRecord, isUnknown, sameValue } from "../../util/values";
import { warnOfLongId } from "../../driver/issued-fields";
import { keepObjects } from "../../lifecycle/objects";
import { isMoveAccepted } from "../store/store-match";
import { takesGrantsAtCreate } from "../model-registry";
import { nameProblem } from "../../contracts/fields/naming";
import { parametersProblem } from "../../contracts/fields/limits";
import { deletesFirst, planReplacement, validateReplacement } from "./replacement";
import { warnOfClassPolicy, warnOfKeptName, warnOfSharedId } from "./retention";
import { identifyBucket } from "../../run/resource-id";
import { isNew, type DiffStep } from "../../run/steps";
import { nameInputOf } from "../../util/type-token";
import type { RunContext } from "../../run/context";
import { CosiError } from "../../util/errors";
import { decideDeletion, deletesData, storedFacts } from "../../deletion/decision";

/** Validates the inputs, adds defaults and keeps stored values that must not change. */
export function check(
  ctx: RunContext,
  olds: Partial<BucketInputs>,
  news: BucketInputs,
  history: BucketHistory,
  resourceKind: string,
): pulumi.dynamic.CheckResult<BucketInputs> {
  const failures = new CheckFailures();
  const inputs: BucketInputs = {
    ...news,
    driver: keepIdentity(ctx, olds.driver, news.driver),
    logicalName: olds.logicalName ?? news.logicalName,
    protectData: news.protectData ?? true,
  };
  keepParent(olds, inputs);
  const objects = keepObjects(olds.objects, news.objects);
  if (objects !== undefined) inputs.objects = objects;
  keepExisting(olds, inputs);
  const own = olds.ownDeletionPolicy === true || news.ownDeletionPolicy === true;
  const withAccount = knownContract(inputs.driver.contract)?.grantsAtCreate === true;
  keepClassCopy(olds, inputs, "bucketClassName", [
    "parameters",
    ...(own ? [] : (["deletionPolicy"] as const)),
    // The class's description of an existing bucket.
    ...(withAccount && objects !== undefined
      ? (["accessMode", "bucketIdentifier", "existingBucketId"] as const)
      : []),
  ]);
  ctx.drivers.record(inputs.driver);
  const keepsDriver = keepClassDriver(ctx, olds, inputs, "bucketClassName");
  validateContractChange(failures, olds, inputs.driver);
  const { object } = contractTerms(inputs.driver);
  const existingId = propertyName(inputs.driver, "existingBucketId");
  const wrongContract = contractProblem(inputs.driver, resourceKind);
  if (wrongContract !== undefined) failures.add("driver", wrongContract);
  inputs.deletionPolicy ??= "Retain";
  failures.validate("deletionPolicy", inputs.deletionPolicy, (value) =>
    choiceProblem(value, deletionPolicies),
  );
  failures.validate("parameters", inputs.parameters, (value) => parametersProblem(value, inputs.driver));
  failures.validate("protocol", inputs.protocol, (value) => protocolProblem(value, inputs.driver));
  failures.validate("anonymousAccess", inputs.anonymousAccess, (value) =>
    accessProblem(value, inputs.driver),
  );
  for (const key of ["deleteTimeoutSeconds", "readyTimeoutSeconds"] as const) {
    failures.validate(key, inputs[key], (value) =>
      Number.isFinite(value) && value > 0 ? undefined : `is ${value}. Use a number above 0.`,
    );
  }
  failures.validate(existingId, inputs.existingBucketId, (value) => {
    if (value === "") {
      return `is empty. Use the id of an existing ${object}, or omit it to create one.`;
    }
    if (inputs.deletionPolicy !== "Delete" || isOwned(inputs)) return undefined;
    const canOwn = object === "bucket" && objects === undefined && !withAccount;
    return (
      `requires deletionPolicy "Retain", because an adopted ${object} is never deleted.` +
      (canOwn ? " To own it, set takeOwnershipFrom." : "")
    );
  });
  validateTakeOwnership(failures, inputs);
  validateAccount(failures, inputs);
  // A component always passes the name that a new bucket would get.
  if (inputs.existingBucketId !== undefined && news.name !== undefined && objects === undefined) {
    failures.add("name", `cannot be combined with ${existingId}. Remove one of them.`);
  }
  const nameInput = nameInputOf(news.parent);
  failures.validate(nameInput, news.name, (value) => nameProblem(value, inputs.driver));
  const former = keepFormerNames(olds, history, inputs);
  inputs.name =
    inputs.existingBucketId ??
    requestedName(olds, inputs) ??
    olds.name ??
    former ??
    computeBucketName(inputs);
  keepOriginOfName(olds, inputs, news.name);
  warnOfKeptName(ctx, news, inputs, former);
  if (history.options.nameIsSecret === true && olds.name !== inputs.name) {
    const property = news.name === undefined ? existingId : nameInput;
    warnOfPlainId(ctx, object, news.logicalName, property);
  }
  if (isNew(history) && history.checked?.name === inputs.name)
    inputs.driver = keepOwner(inputs.driver, history.checked);
  const nextName = objects === undefined ? (news.name ?? former ?? computeBucketName(news)) : undefined;
  ctx.records.declareBucket(history, news, news.deletionPolicy ?? "Retain", nextName);
  if (olds.name === undefined) validateReplacement(ctx, failures, history, news, inputs);
  else warnOfClassPolicy(ctx, olds.name, news, inputs, ctx.records.of(history));
  inputs.onDelete = onDelete(inputs);
  // The engine can replace a bucket against the result of `diff`, which has kept it and its account.
  if (isNew(history) && history.entry !== undefined)
    for (const index of [ctx.buckets, ctx.accounts]) index.release(history.entry.id);
  const [resource, kept] = [history.id, identifyBucket(inputs).id];
  const { driver, name } = inputs;
  // Removing `existingBucketId` replaces the resource, and the next check generates its name.
  const getsNewName =
    olds.existingBucketId !== undefined && (inputs.existingBucketId ?? news.name) === undefined;
  // Two resources with one name would own the same bucket.
  const problem =
    isOwned(inputs) && !getsNewName
      ? duplicateNameProblem(ctx.buckets, object, { driver, name, history })
      : undefined;
  if (problem !== undefined)
    failures.add(inputs.existingBucketId === undefined ? nameInput : existingId, problem, "DuplicateName");
  if (inputs.existingBucketId === undefined) {
    // The stored logical name survives an alias until the resource is replaced.
    ctx.buckets.declare(ownedBucket({ ...inputs, name }, null), resource, kept);
  } else {
    adoptId(ctx, inputs.existingBucketId, inputs.driver, inputs.existingBucketId !== olds.existingBucketId);
  }
  ctx.objectUsage.declare(inputs.objects, [resource, kept]);
  const checked = keepsDriver ? { ...inputs, driver: referenceOutput(inputs.driver) } : inputs;
  return failures.result(withSecretParameters(checked));
}

/** Carries `__formerNames` through updates and replacements. @returns The name that a replacement returns to. */
function keepFormerNames(
  olds: Partial<BucketInputs>,
  history: BucketHistory,
  inputs: BucketInputs,
): string | undefined {
  const replaced = isNew(history) ? history.stored : undefined;
  const names = replaced === undefined ? olds.__formerNames : formerNamesAfter(replaced, inputs);
  if (names !== undefined) inputs.__formerNames = names;
  return formerName(replaced ?? olds, inputs);
}

/** The requested name. A bucket that is named after its claim keeps its name when the claim is recreated. */
function requestedName(olds: Partial<BucketInputs>, { name, objects }: BucketInputs): string | undefined {
  if (!isRecord(objects) || olds.objects === undefined) return name;
  if (objects.bucket.name !== olds.objects.bucket.name) return name;
  return keepNameFromUid({ name: olds.name, object: olds.objects.claim }, { name, object: objects.claim });
}

/** Keeps the stored `existingBucketId` while a component's value is unknown and the name is known. */
function keepExisting(olds: Partial<BucketInputs>, inputs: BucketInputs): void {
  const isKnown = inputs.objects === undefined || !isUnknown(inputs.existingBucketId);
  if (isKnown || olds.name === undefined || isUnknown(inputs.name)) return;
  if (olds.existingBucketId === undefined) delete inputs.existingBucketId;
  else inputs.existingBucketId = olds.existingBucketId;
}

/** Records whether the name was generated. The flag changes only with the name. */
function keepOriginOfName(
  olds: Partial<BucketInputs>,
  inputs: BucketInputs,
  given: string | undefined,
): void {
  if (inputs.existingBucketId !== undefined) return;
  if (olds.name === undefined || olds.name !== inputs.name) inputs.nameComputed = given === undefined;
  else if (olds.nameComputed !== undefined) inputs.nameComputed = olds.nameComputed;
}

/** Protects an adopted bucket from the deletion of another resource. GRPC-042: its id is exempt from the size limit. */
function adoptId(ctx: RunContext, id: string, driver: BucketInputs["driver"], isNew: boolean): void {
  if (isUnknown(id)) return;
  const { object } = contractTerms(driver);
  if (isNew)
    warnOfLongId(ctx.log, {
      kind: object,
      name: id,
      field: propertyName(driver, "existingBucketId"),
      id,
      driver,
    });
  if (!containsUnknown(driver)) ctx.buckets.keep({ driver, ids: [[id]], isGiven: true });
}

/** Describes the decision to people. The text is stored and compared, so changing it causes a diff. */
function onDelete(inputs: BucketInputs): string {
  const { existingBucketId, name, driver } = inputs;
  const withAccount = knownContract(driver.contract)?.grantsAtCreate === true;
  const { object } = contractTerms(driver);
  const { action, reason } = decideDeletion(storedFacts(inputs));
  const deletes = action === "delete";
  if (isUnknown(existingBucketId) || reason === "unknown" || (deletes && isUnknown(name)))
    return pulumi.runtime.unknownValue;
  if (deletes)
    return `DELETES the ${object} ${String(name)} and what the driver deletes with it (deletionPolicy Delete)`;
  const why = reason === "adopted" ? "it existed before" : "deletionPolicy Retain";
  return `${withAccount ? "revokes its account, " : ""}keeps the ${object} and its data (${why})`;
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

/** The changed inputs that require a replacement. */
function replacingInputs(olds: BucketOutputs, news: BucketInputs): string[] {
  const replaces: string[] = [];
  // The engine passes unknown objects to find the dependents of a resource that it will replace.
  const unknownIdentity = news.objects !== undefined && (isUnknown(news.name) || isUnknown(news.objects));
  if (unknownIdentity || (!isUnknown(news.name) && news.name !== olds.name)) {
    // A class change recreates the claim, which is why the name changes.
    if (news.objects !== undefined && classChanged(olds, news)) replaces.push("bucketClassName");
    replaces.push(news.existingBucketId === undefined ? "name" : "existingBucketId");
  }
  if (!isUnknown(news.existingBucketId) && !sameValue(olds.existingBucketId, news.existingBucketId)) {
    if (!replaces.includes("existingBucketId")) replaces.push("existingBucketId");
  }
  // After an unconfirmed create, the bucket could have either set of parameters.
  const isPlain = news.parametersChange === undefined || olds.bucketId === null;
  if (fixedParametersChanged(olds, news) && isPlain) replaces.push("parameters");
  if (!isUnknown(news.protocol) && !sameValue(olds.protocol, news.protocol)) replaces.push("protocol");
  if (!isUnknown(news.accessMode) && (olds.accessMode ?? "rw") !== (news.accessMode ?? "rw")) {
    replaces.push("accessMode");
  }
  if (
    !containsUnknown(news.bucketIdentifier) &&
    !sameValue(olds.bucketIdentifier ?? {}, news.bucketIdentifier ?? {})
  ) {
    replaces.push("bucketIdentifier");
  }
  if (isOtherDriver(olds.driver, news.driver)) replaces.push("driver");
  return replaces;
}

function classChanged(olds: BucketOutputs, news: BucketInputs): boolean {
  return !isUnknown(news.bucketClassName) && !sameValue(olds.bucketClassName, news.bucketClassName);
}

/** Plans an update or replacement, and rejects a replacement that would delete protected data. */
export function diff(
  ctx: RunContext,
  olds: BucketOutputs,
  news: BucketInputs,
  { reason, history }: DiffStep,
): pulumi.dynamic.DiffResult {
  const replaces = replacingInputs(olds, news);
  const isChecked = reason === "program";
  if (replaces.length > 0) {
    planReplacement(ctx, olds, news, replaces, isChecked);
    const deleteBeforeReplace = !isChecked || deletesFirst(ctx, olds, news, replaces);
    return { changes: true, replaces, deleteBeforeReplace };
  }
  if (news.objects === undefined) warnIfIdentityUnknown(ctx, olds, news);
  if (olds.adopted && news.deletionPolicy === "Delete")
    throw new CosiError("AdoptedBucket", adoptedMessage(olds));
  if (fixedParametersChanged(olds, news) && (news.parametersChange !== "resend" || olds.adopted)) {
    throw new CosiError("ImmutableParameters", parametersMessage(olds));
  }
  if (isChecked) {
    const entry = identifyBucket(olds).id;
    ctx.buckets.keep(ownedBucket(olds, olds.bucketId), entry);
    warnOfSharedId(ctx, { ...olds, deletionPolicy: news.deletionPolicy ?? "Retain" });
    ctx.objectUsage.use(olds.objects);
    const account = ownedAccountOf(olds, olds.bucketId, olds);
    if (account !== undefined) ctx.accounts.keep(account, entry);
  } else if (isUnknown(news.onDelete)) {
    // See `replaceWithInput`.
    planReplacement(ctx, olds, news, ["replaceWith"], false);
  }
  const isIncomplete =
    olds.bucketId === null ||
    [olds.parametersUnsettled, olds.notReady, olds.__policyUnrecorded].includes(true);
  const isMoving = isOwned(olds) && isMoveAccepted(olds.__store);
  const changes =
    isIncomplete || isMoving || (olds.drift ?? null) !== null || !sameInputs(olds, news, inputKeys);
  // `replaceOnChanges` can turn a change into a replacement, whose preview must still protect the data.
  const mayResume = !changes || !deletesData(storedFacts(olds));
  if (isChecked) ctx.records.plan(ctx.records.of(history), { mayResume });
  return { changes, replaces: [] };
}

/** Warns that a previewed update may turn into a replacement, because an identifying input is unknown. */
function warnIfIdentityUnknown(ctx: RunContext, olds: BucketOutputs, news: BucketInputs): void {
  const { object } = contractTerms(news.driver);
  // An adopted bucket's name is its id.
  const input = isUnknown(news.existingBucketId) ? "existingBucketId" : "name";
  if (!isUnknown(news[input])) return;
  ctx.log.warn(
    object,
    olds.name,
    `${propertyName(news.driver, input)} is not known yet. If it changes, the ${object} and all its accesses are ` +
      "replaced and their keys revoked. This preview does not show that.",
  );
}
