import { credentialDetector, loginOf, isSameLogin } from "./login";
import { adopted } from "./existing-account";
import type { KnownAccount } from "./account";
import { requireExtensionSupport } from "./calls";
import type { AccessInputs, CheckedInputs } from "./inputs";
import { outputsOf, type AccessOutputs, type WaitingAccount } from "./state";
import type { CredentialDetector } from "../../lifecycle/model";
import type { RunContext } from "../../run/context";
import type { Account } from "../../run/access-records";
import { issuedAnnotation } from "../../kubernetes/names";
import { stackIdOf, stackIdOfSeed } from "../../kubernetes/ownership";
import { isWrittenFor, type LiveSecret } from "../../keys/holders";
import { readKeyIn } from "../../keys/observed-secret";
import { permitReissue } from "../../keys/revoke";
import { notesIn } from "../../keys/key-notes";
import { waitingKeysOf } from "../../keys/waiting-key";
import { keyTimesOf } from "../../keys/key-times";
import { ownersOf } from "../driver/store-record";
import { select } from "../../util/select";
import { containsUnknown, plain } from "../../util/values";
import { isOtherDriver } from "../driver/driver-reference";
import { accessLifecycle } from "../model-registry";
import { identifyAccess } from "../../run/resource-id";

/** Checked inputs or a state entry, for the decision about its keys. */
export function accountOf(
  ctx: RunContext,
  access: AccessInputs & Partial<AccessOutputs>,
): Account<WaitingAccount> {
  const {
    name = "",
    accountId = null,
    granted = null,
    checksum = null,
    objects,
    additionalBuckets = [],
  } = access;
  const { parameters = {}, policyActions = null, serviceAccount = null, issued = null } = access;
  const key = {
    name,
    accountId: accountId ?? "",
    since: new Date().toISOString(),
    checksum,
    // Pods can hold the earlier tokens of a renewed account.
    grantedAt: access.renewal === undefined ? (access.grantedAt ?? null) : null,
    terms: { parameters, policyActions, serviceAccount, issued },
    additionalBuckets,
    owners: ownersOf(access),
    ...(access.renewal?.superseded.length ? { tokens: access.renewal.superseded } : {}),
  };
  const areIn = (values: readonly string[], except?: readonly string[]) =>
    credentialDetector({ granted }, except)(values);
  return {
    record: ctx.accesses.of(access),
    label: access.logicalName,
    name,
    rotation: access.rotation,
    times: keyTimesOf(access),
    driver: { reference: access.driver, differsFrom: (other) => isOtherDriver(access.driver, other) },
    buckets: bucketsOf(access),
    component: objects === undefined ? access.parent : undefined,
    // An access for a ServiceAccount can have no Secret.
    secrets: objects?.secretName
      ? [{ kubernetes: objects.kubernetes, namespace: objects.access.namespace, name: objects.secretName }]
      : [],
    credentials: accountId === null || granted === null ? undefined : { login: loginOf(granted), areIn, key },
    waitingKeys: waitingKeysOf(access).map((old) => ({
      terms: access.__waitingTerms?.[old.name] ?? key.terms,
      ...old,
    })),
    notes: notesIn(access),
  };
}

export function bucketsOf({ bucketId, additionalBuckets = [] }: AccessInputs): string[] {
  return [bucketId, ...additionalBuckets.map((bucket) => bucket.bucketId)];
}

/** Obtains the account and records the success, which allows its predecessor to be revoked. */
export async function activateAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  obtain: () => Promise<KnownAccount>,
): Promise<AccessOutputs> {
  const record = ctx.accesses.of(inputs);
  record.use(accountOf(ctx, inputs));
  const outputs = outputsOf(inputs, await obtain());
  record.use(accountOf(ctx, plain(outputs) as AccessOutputs));
  return outputs;
}

/**
 * A grant can end a key that the state does not show: `--replace` hides the state, and an older state repeats a rotation.
 *
 * @param olds The state entry, if an update grants again.
 */
export async function guardReissue(
  ctx: RunContext,
  inputs: CheckedInputs,
  olds?: AccessOutputs,
): Promise<void> {
  const account = accountOf(ctx, inputs);
  const { record } = account;
  const { entry, plan } = ctx.steps.of(identifyAccess(inputs));
  const previous = olds ? accountOf(ctx, olds) : record.replaced?.account;
  // Granting a role again keeps its sessions.
  if (adopted(inputs) !== undefined || inputs.authenticationType === "IAM" || record.hasRevokedKey()) return;
  // A claim whose bucket is new has no earlier key.
  const isNewBucket = ctx.records.bucketByName(inputs.driver, inputs.bucketName).createdBy !== undefined;
  if (inputs.objects !== undefined && previous === undefined && isNewBucket) return;
  // A refresh has listed the keys of a later state, so it is known whose key the Secret has.
  const hasNewerKey = previous?.waitingKeys.some(({ untracked }) => untracked?.isNewer) === true;
  if (hasNewerKey && (olds === undefined || olds.keyRejected === true)) return;
  const heldSince = async (secret: LiveSecret) => {
    if (previous === undefined) {
      // A state from before the access was added does not have the account, but its Secret is there.
      const isOwn =
        isWrittenFor(account, secret) && stackIdOf(secret.object) === stackIdOfSeed(inputs.driver.seed);
      // An access that `diff` deletes first is only created again after its account was revoked.
      const mayExist =
        (isOwn && entry === undefined) ||
        (plan?.order !== "deleteFirst" && (await mayBeInState(ctx, inputs)));
      return mayExist ? 0 : undefined;
    }
    const { values, writtenAt } = secret;
    const { credentials } = previous;
    if (credentials === undefined || credentials.login.length === 0) return undefined;
    // MinIO keeps the access key ID of a user that gets a new secret.
    if (credentials.areIn(values, olds?.keyRejected === true ? [credentials.key.accountId] : []))
      return undefined;
    // The last key that we wrote is the state's. So someone has edited the Secret, and no Pod has a later account's key.
    const issuedAt = secret.object.metadata.annotations?.[issuedAnnotation];
    if (account.name !== previous.name && issuedAt === (previous.times?.issuedAt ?? null)) return undefined;
    const grantedAt = Date.parse(credentials.key.grantedAt ?? "");
    if (writtenAt === undefined) return grantedAt || 0;
    return writtenAt > grantedAt ? writtenAt : undefined;
  };
  // `--replace` also hides a change of `secretName`, so the Secret with the key has to be searched.
  const mayBeForced = previous === undefined && record.secret !== undefined && !isNewBucket;
  const earlier = mayBeForced && (await mayBeInState(ctx, inputs)) ? account : undefined;
  await permitReissue(ctx, account, heldSince, earlier);
}

/**
 * True if the Secret has the key of a later state, over which no older key is written. The account then needs a new one.
 *
 * @throws RejectedError if Pods still hold the older key.
 */
export async function isOutdatedBySecret(ctx: RunContext, olds: AccessOutputs): Promise<boolean> {
  const account = accountOf(ctx, olds);
  const secret = account.record.secret ?? account.secrets[0];
  if (secret === undefined || (await readKeyIn(ctx, account, secret)).content !== "otherKey") return false;
  await permitReissue(ctx, account, ({ writtenAt }) => Promise.resolve({ until: writtenAt ?? Infinity }));
  return true;
}

async function mayBeInState(ctx: RunContext, inputs: CheckedInputs): Promise<boolean> {
  return (await ctx.state.read())?.hasGrantedAccount(inputs.name) ?? true;
}

/** True if the new account has the same credentials, which a revoke could invalidate. */
export function sharesLogin(ctx: RunContext, outputs: AccessOutputs): boolean {
  return isSameLogin(loginOf(outputs.granted), replacementLogin(ctx, outputs));
}

export function warnOfSharedLogin(
  ctx: RunContext,
  { name, accountId, driver, objects }: AccessOutputs,
): void {
  const advice =
    objects === undefined
      ? "Delete it in the store once the credentials are unused."
      : "It will be revoked when the access is deleted.";
  ctx.log.warn(
    "access",
    name,
    `driver ${driver.driverName} returned the same credentials, so nothing was rotated. ` +
      `The old account ${accountId ?? ""} was retained. ${advice}`,
  );
}

/** Detects the credentials that the account does not share with its successor. */
export function oldCredentialDetector(ctx: RunContext, outputs: AccessOutputs): CredentialDetector {
  return credentialDetector(outputs, replacementLogin(ctx, outputs));
}

function replacementLogin(ctx: RunContext, outputs: AccessOutputs): readonly string[] {
  const { current } = ctx.accesses.of(outputs);
  return current?.name === outputs.name ? [] : (current?.credentials?.login ?? []);
}

/** Looks for obstacles to the new grant before the old Secret and key are deleted. */
export async function requireReplaceable(
  ctx: RunContext,
  olds: AccessOutputs,
  news: AccessInputs,
): Promise<void> {
  const { objects, driver, name, bucketId, bucketName, authenticationType } = olds;
  // The engine also diffs with unknown values, before it replaces a dependency. Then only the grant can check.
  if (!containsUnknown(news.driver) && !isOtherDriver(driver, news.driver)) {
    const stored = { name, bucketId, bucketName, ...select(olds, ["objects"]) };
    await requireExtensionSupport(ctx, { authenticationType, ...news, ...stored });
  }
  if (objects === undefined) return;
  // OS1-006: a running sidecar would stop the grant. The stored setting is that of the access's creation.
  const current = ctx.controllerChecks.get(`${objects.model}/${objects.access.namespace}`);
  const checked = current === undefined ? objects : { ...objects, conflictingDeployment: current };
  await accessLifecycle(ctx, checked).requireNoController(driver.driverName);
}
