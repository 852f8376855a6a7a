import type * as pulumi from "@pulumi/pulumi";
import { adopted, existingAccountProblem, retainedAccount } from "./existing-account";
import { maskGranted } from "./granted-secrets";
import { loginOf } from "./login";
import { lineageOf, planRotation, rotatedName, rotationProblem } from "./rotation";
import { inputKeys, type AccessInputs } from "./inputs";
import { requestedAccount, ownedAccount, type AccessOutputs } from "./state";
import { protocols, type AuthenticationType } from "../../contracts/contract";
import { contractProblem } from "../../contracts/traits";
import { knownContract, propertyName, contractTerms } from "../../contracts/registry";
import {
  keepClassDriver,
  validateContractChange,
  keepClassCopy,
  keepParent,
  duplicateNameProblem,
  warnOfPlainId,
  generatedName,
  parametersChanged,
  revokeNotFoundProblem,
  sameInputs,
} from "../shared-plan";
import { isOtherDriver, keepIdentity, referenceOutput } from "../driver/driver-reference";
import { storeOf } from "../driver/store-record";
import { CheckFailures, choiceProblem } from "../../pulumi/check-failures";
import { withSecretParameters } from "../../pulumi/secret-input";
import { select } from "../../util/select";
import { containsUnknown, isUnknown, sameValue, withoutNulls, isRecord } from "../../util/values";
import { identityChanges, isRecreated, keepNameFromUid } from "../../kubernetes/identity";
import { keepObjects } from "../../lifecycle/objects";
import { nameProblem } from "../../contracts/fields/naming";
import { parametersProblem } from "../../contracts/fields/limits";
import type { RecordedRotation, Rotation } from "../../run/rotations";
import { describeResource } from "../../util/type-token";
import type { RunContext } from "../../run/context";
import { permissionsProblem } from "../../contracts/cosi-2020-07/permissions";
import { checkEnforcedRights } from "./enforced-rights";
import { checkAdditionalBuckets } from "./additional-buckets";
import { classInputs, warnOfClassDrift } from "./class-drift";
import { secretOptionNames, validateSecretOptions, type ExpectedCredentials } from "./secret-data";
import { LayoutError } from "./secret-layouts";
import { warnOfSharedAccount } from "./account";
import { checkServiceAccount, isOtherServiceAccount, keepServiceAccount } from "./service-account";
import { plansRenewal } from "./renewal";
import { guardReplacement } from "./replacement";

const authenticationTypes: readonly AuthenticationType[] = ["Key", "IAM"];

/**
 * Validates the inputs and applies defaults, preserving stored values.
 *
 * @param resourceKind The type of the accessed resource, for messages.
 */
export function check(
  ctx: RunContext,
  olds: Partial<AccessInputs>,
  { nameIsSecret, ...program }: AccessInputs,
  resourceKind: string,
): pulumi.dynamic.CheckResult<AccessInputs> {
  const failures = new CheckFailures();
  const news = withoutNestedNulls(program);
  const inputs: AccessInputs = {
    ...news,
    driver: keepIdentity(ctx, olds.driver, news.driver),
    logicalName: olds.logicalName ?? news.logicalName,
  };
  keepParent(olds, inputs);
  recordResource(ctx, olds, news, inputs);
  keepBucket(olds, inputs);
  const objects = keepObjects(olds.objects, news.objects);
  if (objects !== undefined) inputs.objects = objects;
  keepClassCopy(olds, inputs, "bucketAccessClassName", classInputs);
  keepServiceAccount(olds, inputs);
  const keepsDriver = keepClassDriver(ctx, olds, inputs, "bucketAccessClassName");
  validateContractChange(failures, olds, inputs.driver, true);
  const given = inputs.authenticationType;
  inputs.authenticationType = normalizeAuthenticationType(given);
  failures.validate("authenticationType", inputs.authenticationType, (value) =>
    choiceProblem(value, authenticationTypes),
  );
  failures.validate(
    "protocol",
    inputs.protocol,
    (value) =>
      choiceProblem(value, protocols) ??
      (value !== "S3" && isBundled(inputs.driver) && inputs.existingAccount === undefined
        ? `is ${value}, but a Driver with the input s3 grants only S3 credentials. Use S3 or another driver.`
        : undefined),
  );
  failures.validate("parameters", inputs.parameters, (value) => parametersProblem(value, inputs.driver));
  const { policyActions } = inputs;
  failures.validate("parameters", inputs.parameters, (parameters) =>
    permissionsMapProblem({ driver: inputs.driver, parameters }),
  );
  failures.validate(
    "policyActions",
    policyActions ?? undefined,
    () =>
      unsupportedFieldProblem(inputs) ??
      permissionsMapProblem({ driver: inputs.driver, policyActions: policyActions ?? null }),
  );
  failures.validate("serviceAccount", inputs.serviceAccount ?? undefined, () =>
    inputs.driver.contract === "cosi.v1alpha1" ? undefined : unsupportedFieldProblem(inputs),
  );
  checkServiceAccount(ctx, failures, inputs, news.rotation !== undefined);
  const wrongContract = contractProblem(inputs.driver, resourceKind, true);
  if (wrongContract !== undefined) failures.add("driver", wrongContract);
  validateBucket(failures, inputs);
  if (knownContract(inputs.driver.contract)?.grantsAtCreate === true) {
    failures.add(
      "driver",
      `has the contract ${inputs.driver.contract}, which has no separate grant. Use the credentials output of cosi.Bucket. ` +
        "For a second account, declare another cosi.Bucket with existingBucketId.",
    );
  }
  failures.validate("revokeNotFound", inputs.revokeNotFound, revokeNotFoundProblem);
  // A name taken from a Kubernetes object only has to satisfy that object's limit.
  if (inputs.objects?.account === undefined)
    failures.validate("name", news.name, (value) => nameProblem(value, inputs.driver));
  failures.validate("rotation", news.rotation, rotationProblem);
  failures.validate("existingAccount", news.existingAccount, (value) =>
    existingAccountProblem(value, inputs),
  );
  const name = nameAccount(ctx, olds, news, inputs);
  inputs.name = name;
  warnOfClassDrift(ctx, olds, inputs, {
    ...select(news, classInputs),
    authenticationType: normalizeAuthenticationType(news.authenticationType),
  });
  checkAdditionalBuckets(ctx, failures, olds, inputs, news.driver.seed);
  checkEnforcedRights(ctx, failures, inputs);
  checkSecretOptions(failures, olds, inputs);
  if (nameIsSecret === true && olds.name !== name) warnOfPlainId(ctx, "access", news.logicalName, "name");
  recordRevokePolicy(ctx, olds, inputs);
  const { driver, authenticationType } = inputs;
  // Grants are idempotent, so two resources with one name would share an account.
  const problem = duplicateNameProblem(ctx.accounts, "access", { driver, name, resource: news });
  if (problem !== undefined) failures.add("name", problem, "DuplicateName");
  // An aliased resource keeps its stored name until it is replaced.
  const names = [
    describeResource(news.logicalName, news.parent),
    describeResource(inputs.logicalName, inputs.parent),
  ] as const;
  if (adopted(inputs) === undefined) ctx.accounts.declare(requestedAccount({ ...inputs, name }), ...names);
  recordAdoption(ctx, inputs, names);
  failures.validate(
    "objects",
    inputs.objects,
    (known) => ctx.secretWriters.problem(known, news),
    "DuplicateName",
  );
  const isNew = olds.authenticationType !== authenticationType;
  if (isNew && typeof given === "string" && given !== authenticationType) {
    ctx.log.warn(
      "access",
      news.logicalName,
      `authenticationType ${JSON.stringify(given)} is interpreted as "${authenticationType}"`,
    );
  }
  ctx.objectUsage.declare(inputs.objects, names);
  ctx.accounts.register(select(inputs, inputKeys));
  const kept = keepsDriver ? { ...inputs, driver: referenceOutput(inputs.driver) } : inputs;
  return failures.result(withSecretParameters(kept));
}

function checkSecretOptions(
  failures: CheckFailures,
  olds: Partial<AccessInputs>,
  inputs: AccessInputs,
): void {
  const options = select(inputs, secretOptionNames);
  if (containsUnknown(options)) return;
  const expected = expectedCredentials(inputs);
  // Stored layouts were rendered, so the driver returns S3's key names for this protocol.
  const isProven = olds.protocol === inputs.protocol && sameValue(olds.secretLayouts, inputs.secretLayouts);
  try {
    validateSecretOptions(options, [], false, isProven ? { ...expected, protocols: undefined } : expected);
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    failures.add("", error.detail, error.errorCode);
  }
}

function expectedCredentials({ protocol, authenticationType, driver }: AccessInputs): ExpectedCredentials {
  return {
    protocols: protocol === undefined || isUnknown(protocol) ? undefined : [protocol],
    // Other drivers may return a key whatever the authentication type.
    keyless: authenticationType === "IAM" && isBundled(driver),
  };
}

function isBundled({ s3, contract }: AccessInputs["driver"]): boolean {
  return isRecord(s3) && contract === "cosi.v1alpha1";
}

/** Protects an adopted account from being revoked by any resource that this run deletes. */
function recordAdoption(
  ctx: RunContext,
  { driver, bucketId, existingAccount }: AccessInputs,
  resourceNames: readonly string[],
): void {
  if (existingAccount === undefined || isUnknown(existingAccount)) return;
  ctx.accounts.adopt({ driver, ids: [[bucketId, existingAccount.accountId]] }, resourceNames);
}

/** Treats nested nulls as absent, like top-level ones. */
function withoutNestedNulls({ rotation, existingAccount, ...inputs }: AccessInputs): AccessInputs {
  return {
    ...inputs,
    ...(rotation === undefined ? {} : { rotation: withoutNullTrigger(rotation) }),
    ...(existingAccount === undefined
      ? {}
      : { existingAccount: isUnknown(existingAccount) ? existingAccount : withoutNulls(existingAccount) }),
  };
}

/** A null `everyDays` is kept for validation, because NaN also arrives as null. */
function withoutNullTrigger(rotation: Rotation): Rotation {
  if (isUnknown(rotation) || !sameValue(rotation.trigger, null)) return rotation;
  const given = { ...rotation };
  delete given.trigger;
  return given;
}

/** Applies the program's `revokeNotFound` to the old account as well. */
function recordRevokePolicy(ctx: RunContext, olds: Partial<AccessInputs>, inputs: AccessInputs): void {
  if (isUnknown(inputs.revokeNotFound)) return;
  const lineages = [lineageOf(inputs)];
  if (olds.driver !== undefined) lineages.push(lineageOf({ ...olds, driver: olds.driver }));
  ctx.revokePolicies.set(lineages, inputs.revokeNotFound);
}

function recordResource(
  ctx: RunContext,
  olds: Partial<AccessInputs>,
  news: AccessInputs,
  inputs: AccessInputs,
): void {
  ctx.drivers.record(inputs.driver);
  const resource = describeResource(news.logicalName, news.parent);
  const entry = olds.name === undefined ? undefined : describeResource(inputs.logicalName, inputs.parent);
  ctx.accounts.recordStateName(inputs.driver, resource, entry);
}

/**
 * Plans the rotation and returns the account name. For a replacement the engine calls `check` without the old inputs,
 * so the plan is carried over in the run context.
 */
function nameAccount(
  ctx: RunContext,
  olds: Partial<AccessInputs>,
  news: AccessInputs,
  inputs: AccessInputs,
): string {
  const resource = describeResource(news.logicalName, news.parent);
  const exists = olds.name !== undefined;
  const before = exists ? undefined : ctx.rotations.retiring(resource);
  const kept = olds.rotation?.firstName ?? olds.name ?? before?.firstName;
  const object = inputs.objects?.access;
  // The second check of a rotation has no state, and is for the same object.
  const recorded = { name: kept, object: exists ? olds.objects?.access : object };
  const firstName = keepNameFromUid(recorded, { name: news.name, object }) ?? kept ?? computeName(inputs);
  // Rotated accounts keep the owner of the first account.
  inputs.driver = ctx.ownerSeeds.keep(inputs.driver, [resource, firstName], exists);
  if (isUnknown(news.rotation)) return olds.name ?? firstName;
  if (exists) ctx.rotations.record(resource, recordedRotation(olds));
  const rotation = planRotation(ctx.rotations.recorded(resource), news.rotation, new Date());
  if (rotation === undefined) return firstName;
  if (exists) {
    const entry = describeResource(inputs.logicalName, inputs.parent);
    ctx.rotations.plan(resource, { ...rotation, kept: entry, name: olds.name ?? firstName });
  }
  const { since, ...schedule } = rotation;
  const planned = exists ? undefined : ctx.rotations.planned(resource);
  const { generation } = planned ?? rotation;
  inputs.rotation = { ...schedule, generation, firstName };
  inputs.rotationSince = planned?.since ?? since;
  return rotatedName(firstName, generation);
}

function recordedRotation({ rotation, rotationSince }: Partial<AccessInputs>): RecordedRotation {
  return rotation === undefined ? {} : { rotation: { ...rotation, since: rotationSince } };
}

/** GRPC-013: a grant requires the ID that the create returned. */
function validateBucket(
  failures: CheckFailures,
  { driver, bucketId, bucketName }: Pick<AccessInputs, "driver"> & Partial<AccessInputs>,
): void {
  const { object } = contractTerms(driver);
  const idProperty = propertyName(driver, "bucketId");
  if (bucketId === undefined) {
    failures.add(
      idProperty,
      `is missing, because ${object} ${JSON.stringify(bucketName)} was not created. Run pulumi up for the ${object} first.`,
    );
  }
  failures.validate(idProperty, bucketId, (value) =>
    value === "" ? `is empty. Use an existing ${object}.` : undefined,
  );
}

/** The preview of a bucket update has an unknown ID, but an unchanged name means the same bucket. */
function keepBucket(olds: Partial<AccessInputs>, inputs: AccessInputs): void {
  if (olds.bucketName === undefined || olds.bucketName !== inputs.bucketName) return;
  if (isUnknown(inputs.bucketId) && olds.bucketId !== undefined) inputs.bucketId = olds.bucketId;
  if (!containsUnknown(inputs.bucketInfo)) return;
  if (olds.bucketInfo === undefined) delete inputs.bucketInfo;
  else inputs.bucketInfo = olds.bucketInfo;
}

/** Drivers' examples use `KEY` and `key`. */
function normalizeAuthenticationType(type: AuthenticationType | undefined): AuthenticationType {
  if (type === undefined) return "Key";
  if (typeof type !== "string") return type;
  return authenticationTypes.find((known) => known.toLowerCase() === type.toLowerCase()) ?? type;
}

/** The name depends on the attributes, because drivers reject an existing name with different ones. */
function computeName(inputs: AccessInputs): string {
  const { driver, parent, bucketName, authenticationType, parameters } = inputs;
  const identity = { parent, driverName: driver.driverName, bucketName, authenticationType, parameters };
  // The names of cosi-2020-07 never depended on the ServiceAccount.
  const serviceAccount = driver.contract === "cosi.v1alpha1" ? (inputs.serviceAccount ?? null) : null;
  return generatedName(inputs, serviceAccount === null ? identity : { ...identity, serviceAccount });
}

/** An access holds no data, so every replacement is allowed. */
export function diff(ctx: RunContext, olds: AccessOutputs, news: AccessInputs): pulumi.dynamic.DiffResult {
  maskGranted(ctx, olds);
  const replaces = replacingInputs(olds, news);
  if (replaces.length > 0) {
    ctx.rotations.record(describeResource(olds.logicalName, olds.parent), recordedRotation(olds));
    ctx.accountReplacements.revokeFirst(lineageOf(olds), olds.name);
    ctx.objectUsage.replace(olds.objects);
    guardReplacement(ctx, olds, news);
    return { changes: true, replaces, deleteBeforeReplace: true };
  }
  // The Secret still belongs to the lost object when a new account is granted in this run.
  if (isRecreated(olds.objects?.access, news.objects?.access)) ctx.objectUsage.replace(olds.objects);
  if (rotates(olds, news)) {
    // The old account is revoked last, after all dependents have been updated.
    const { name, accountId, granted } = olds;
    const firstName = olds.rotation?.firstName ?? name;
    const account = { name, firstName, accountId, granted, adopted: retainedAccount(olds) !== undefined };
    ctx.rotations.retire(describeResource(olds.logicalName, olds.parent), {
      ...account,
      store: storeOf(olds),
    });
    return { changes: true, replaces: ["rotation"], deleteBeforeReplace: false };
  }
  // A refresh also calls diff, with the stored inputs.
  const isDeclared = ctx.accounts.isRegistered(select(news, inputKeys));
  if (isDeclared) {
    ctx.accounts.keep(ownedAccount(olds, olds.accountId), describeResource(olds.logicalName, olds.parent));
    ctx.objectUsage.use(olds.objects);
    if (olds.accountId !== null) warnOfSharedAccount(ctx, olds, olds.accountId);
    if (olds.granted === null) ctx.accountReplacements.expect(lineageOf(olds), olds.name);
    else ctx.accountReplacements.activate(lineageOf(olds), olds.name, loginOf(olds.granted));
  }
  // The engine diffs with unknown values before it replaces a bucket. The new bucket may get the same ID, but on
  // some stores the permissions are deleted with the old one.
  const { staleBucketLists } = ctx.accountReplacements;
  if (containsUnknown(news.additionalBuckets)) staleBucketLists.add(lineageOf(olds));
  return {
    changes:
      (isDeclared && plansRenewal(ctx, olds, news)) ||
      staleBucketLists.has(lineageOf(olds)) ||
      olds.granted === null ||
      (olds.drift ?? null) !== null ||
      !sameInputs(olds, news, inputKeys),
    replaces: [],
  };
}

function rotates({ rotation: before }: AccessInputs, { rotation: after }: AccessInputs): boolean {
  return !isUnknown(after) && (after?.generation ?? 0) !== (before?.generation ?? 0);
}

function replacingInputs(olds: AccessOutputs, news: AccessInputs): string[] {
  const replaces: string[] = [];
  // An unknown name means that the bucket is being replaced.
  if (isUnknown(news.bucketName) || news.bucketName !== olds.bucketName) replaces.push("bucketName");
  else if (!isUnknown(news.bucketId) && news.bucketId !== olds.bucketId) replaces.push("bucketId");
  const [before, after] = isUnknown(news.rotation)
    ? [olds.name, news.name]
    : [firstNameOf(olds), firstNameOf(news)];
  const unknownOwner = isUnknown(after) && news.objects !== undefined;
  if (unknownOwner || (!isUnknown(after) && after !== before)) replaces.push("name");
  if (!isUnknown(news.authenticationType) && news.authenticationType !== olds.authenticationType) {
    replaces.push("authenticationType");
  }
  if (parametersChanged(olds, news)) replaces.push("parameters");
  if (!isUnknown(news.protocol) && !sameValue(olds.protocol, news.protocol)) replaces.push("protocol");
  for (const key of ["policyActions", "serviceAccount"] as const) {
    if (!containsUnknown(news[key]) && !sameValue(olds[key], news[key])) replaces.push(key);
  }
  if (isOtherServiceAccount(olds, news)) replaces.push("serviceAccount");
  if (isRequestReplaced(olds, news)) replaces.push("objects");
  if (isOtherDriver(olds.driver, news.driver)) replaces.push("driver");
  if (!rotates(olds, news) && adoptionChanged(olds, news)) replaces.push("existingAccount");
  return replaces;
}

/** Detects a replaced access request in models whose account names do not contain its UID. */
function isRequestReplaced({ objects: before }: AccessOutputs, { objects: after }: AccessInputs): boolean {
  if (before?.account === undefined || before.account === null || after === undefined) return false;
  const isBoundElsewhere = !containsUnknown(after.claim) && !sameValue(before.claim, after.claim);
  return (
    isBoundElsewhere ||
    identityChanges({ access: before.access }, { access: after.access }, ["access"]).length > 0
  );
}

/** True if the adopted account was added, removed or changed. */
function adoptionChanged(olds: AccessInputs, news: AccessInputs): boolean {
  const [before, after] = [adopted(olds), adopted(news)];
  return !isUnknown(after) && !isUnknown(after?.accountId) && before?.accountId !== after?.accountId;
}

/** The name that identifies an access across rotations. */
function firstNameOf({ name, rotation }: AccessInputs): string | undefined {
  return rotation?.firstName ?? name;
}

/** Validates the values that cosi-2020-07 sends in its permissions map. */
function permissionsMapProblem({
  driver,
  parameters,
  policyActions = null,
}: Pick<AccessInputs, "driver" | "parameters" | "policyActions">): string | undefined {
  if (driver.contract !== "cosi-2020-07" || containsUnknown([parameters, policyActions])) return undefined;
  const named = parameters ?? {};
  // Type errors are reported elsewhere.
  const problem = isRecord(named) ? permissionsProblem({ parameters: named, policyActions }) : undefined;
  return problem === undefined ? undefined : `cannot be sent: ${problem}`;
}

function unsupportedFieldProblem({ driver }: Pick<AccessInputs, "driver">): string | undefined {
  if (knownContract(driver.contract)?.namesTerms !== false) return undefined;
  return `is not supported by the contract ${driver.contract}. Remove it.`;
}
