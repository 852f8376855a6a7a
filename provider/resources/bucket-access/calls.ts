import { status } from "@grpc/grpc-js";
import type { CallResult, CallTarget, GrantedAccess } from "../../contracts/contract";
import { UnusableCredentialsError } from "../../contracts/credentials/reader";
import { extensionClient } from "../../contracts/extension/client";
import { ownerOf } from "../../contracts/metadata";
import { contractTerms } from "../../contracts/registry";
import { hasTrait } from "../../contracts/traits";
import { DriverCallError } from "../../driver/call/driver-call-error";
import { toRecreate } from "../../driver/call/hints";
import { hasCode, isAlreadyExists, outcomeIsUnknown, provesNothingCreated } from "../../driver/call/outcome";
import { warnOfLargeCredentials, warnOfLongId } from "../../driver/issued-fields";
import type { AccessLifecycle } from "../../lifecycle/access-lifecycle";
import type { AccessObjects } from "../../lifecycle/model";
import type { KeyEvidence } from "../../keys/decision";
import { revokeByEvidence, type RevokePermit } from "../../keys/revoke";
import { FailedResourceError } from "../../pulumi/failed";
import type { RunContext } from "../../run/context";
import { isUsedByAnotherResource } from "../../deletion/in-use";
import { requireRevoked } from "../../keys/not-found";
import { errorText } from "../../util/error-text";
import {
  CosiError,
  errorDetail,
  withCode,
  withDiagnosticsLast,
  repeat,
  step,
  type Message,
} from "../../util/errors";
import { identifyAccess } from "../../run/resource-id";
import { withBucketMirror } from "../bucket-mirror";
import type { Secrets } from "../bucket/target";
import { appAdvice } from "../bucket/target";
import { requireCapabilities } from "../driver/capabilities";
import { connect, driverNameOf } from "../driver/driver-reference";
import { connectToIssuer } from "../driver/former-contract";
import { accessLifecycle, modelNamed } from "../model-registry";
import { issuedFields, type IssuedCredentials, type KnownAccount } from "./account";
import { currentTerms } from "./granting/current-class";
import { enforcedRights } from "./planning/enforced-rights";
import { usableSecrets, warnOfMissingValues } from "./granting/granted-secrets";
import type { CheckedInputs } from "./inputs";
import { KeyVerifier } from "./checking/key-verifier";
import { requireUsableAddress } from "./credentials/loopback-address";
import { followPostgresAddress } from "./credentials/postgres-address";
import { withSecretCa } from "./credentials/store-address";
import { revokeAtNewAddress } from "./removing/new-address";
import { revokeCredentials, revokeProgress, type RevokeJournal } from "./removing/revoke-credentials";
import { requiresRoles, serviceAccountParameters, serviceAccountOf } from "./planning/service-account";
import { failedAccess, ownedAccount, secretDataOf, type AccessOutputs } from "./state";
import { changingBuckets, grantingNewAccount } from "./granting/unconfirmed-buckets";
import { revokeUnrecorded } from "./removing/unrecorded-account";
import { requireEnded } from "./removing/other-contract";
import { select } from "../../util/select";
import { replacedTerms, warnOfGainedRights } from "../gained-rights";

/** What the caller knows about a grant or a revoke that it is about to send. */
interface Attempt {
  /** The same request may already have succeeded, for example in a run that was killed or got no response. */
  readonly earlierAttempt: boolean;
}

/** Like {@link grantAccess}, but if the access's class has been edited, the account gets the class's current values. */
export async function grantNewAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  { earlierAttempt }: Attempt,
  lifecycle?: AccessLifecycle,
): Promise<KnownAccount> {
  const fail = (error: unknown): never => {
    throw earlierAttempt ? failedAccess(inputs, null, errorText(error), error) : error;
  };
  const terms = await currentTerms(ctx, inputs).catch(fail);
  // Only the grant knows the current values of a class in the cluster.
  warnOfGainedRights(ctx, replacedTerms(ctx.steps.of(identifyAccess(inputs))) ?? inputs, {
    ...inputs,
    ...terms,
  });
  if (terms === undefined) return grantAccess(ctx, inputs, { earlierAttempt }, lifecycle);
  const grant = () => grantAccess(ctx, { ...inputs, ...terms }, { earlierAttempt }, lifecycle);
  const account = await grant().catch(async (error: unknown) => {
    if (!earlierAttempt || !isAlreadyExists(error)) throw error;
    // An earlier attempt created the account before the class was edited, and the driver rejects the same name with
    // other values. No workload got that account's key. So find the account by repeating the earlier request, revoke
    // it, and grant again.
    const earlier = await recoverAccount(ctx, inputs).catch(fail);
    if (earlier !== null) {
      const shared = isShared(ctx, inputs, earlier.accountId);
      await revokeAccount(ctx, inputs, earlier, { shared, handedOut: false }).catch(fail);
    }
    return grant();
  });
  return { ...account, terms };
}

/**
 * Grants access and validates the credentials.
 *
 * @throws FailedResourceError if an account may exist. Any other error means that none does.
 */
export async function grantAccess(
  ctx: RunContext,
  inputs: CheckedInputs,
  { earlierAttempt }: Attempt,
  lifecycle?: AccessLifecycle,
): Promise<KnownAccount> {
  await requireExtensionSupport(ctx, inputs).catch((error: unknown) => {
    throw earlierAttempt ? failedAccess(inputs, null, errorText(error), error) : error;
  });
  const reply = await sendGrant(ctx, inputs, { earlierAttempt }, lifecycle);
  const { accountId, credentials } = reply;
  try {
    const settings = await withSecretCa(ctx, inputs.driver);
    const granted = followPostgresAddress(
      ctx,
      inputs,
      usableSecrets(ctx, inputs, reply),
      inputs.driver,
      settings,
    );
    await requireUsableAddress(ctx, inputs, granted);
    warnOfMissingValues(ctx, inputs, granted, reply);
    const { name, driver } = inputs;
    warnOfLongId(ctx.log, { kind: "access", name, field: "account_id", id: accountId, driver });
    warnOfLargeCredentials(ctx.log, name, credentials, driver);
    const account = { accountId, granted, ...issuedFields(reply) };
    // The result is not needed here. But if one of the user's templates cannot be rendered with these credentials, the
    // error must occur inside this block, which revokes the new account.
    secretDataOf(inputs, account);
    if (inputs.additionalBuckets !== undefined)
      await grantingNewAccount(ctx, inputs, (required) => sendBuckets(ctx, inputs, accountId, required));
    const { replaced } = ctx.accesses.of(inputs);
    await KeyVerifier.for(ctx, inputs, granted)?.requireWorking(
      KeyVerifier.for(ctx, inputs, replaced?.granted),
    );
    lifecycle?.issued(accountId);
    return account;
  } catch (error) {
    throw await rollBackUnusable(ctx, inputs, reply, error);
  }
}

/** @param advice Replaces the advice to remove the input. */
export async function requireExtensionSupport(
  ctx: RunContext,
  inputs: CheckedInputs,
  advice?: Message,
): Promise<void> {
  const needed = [
    ...(inputs.additionalBuckets === undefined ? [] : (["additionalBuckets"] as const)),
    ...enforcedRights(inputs),
    ...(requiresRoles(inputs) ? (["roles"] as const) : []),
  ];
  await requireCapabilities(ctx, inputs.driver, callTarget(ctx, inputs), needed, undefined, advice);
}

/**
 * Replaces the account's whole list of additional buckets. The key does not change.
 *
 * @param account The account with its present list.
 */
export function setAdditionalBuckets(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: AccessOutputs & { readonly accountId: string },
): Promise<void> {
  return changingBuckets(ctx, account, inputs, (required) =>
    sendBuckets(ctx, inputs, account.accountId, required),
  );
}

async function sendBuckets(
  ctx: RunContext,
  inputs: CheckedInputs,
  accountId: string,
  requiresRecord: readonly string[] | undefined,
): Promise<void> {
  const { driver, bucketId, objects, additionalBuckets = [] } = inputs;
  const target = {
    ...callTarget(ctx, inputs),
    owner: ownerOf(driver, objects?.kubernetes.stackId),
    requiresRecord,
  };
  await extensionClient(connect(ctx, driver), target).updateBucketAccess({
    bucketId,
    accountId,
    additionalBuckets,
  });
}

/** @param attempt `isLookup`: the grant only finds an account to revoke it, so no workload gets its key. */
async function sendGrant(
  ctx: RunContext,
  inputs: CheckedInputs,
  { earlierAttempt, isLookup = false }: Attempt & { readonly isLookup?: boolean },
  lifecycle?: AccessLifecycle,
): Promise<GrantedAccess> {
  const secrets = await driverSecrets(ctx, inputs, { earlierAttempt });
  const retrying = (what: string): void => lifecycle?.retrying(what);
  const owner = ownerOf(inputs.driver, inputs.objects?.kubernetes.stackId);
  const target = { ...callTarget(ctx, inputs), owner, retrying };
  const roleParameters = await serviceAccountParameters(ctx, inputs, target).catch((error: unknown) => {
    throw earlierAttempt ? failedAccess(inputs, null, errorText(error)) : error;
  });
  let result: CallResult<GrantedAccess>;
  try {
    const { bucketId, bucketInfo = null, name, authenticationType } = inputs;
    const parameters = { ...inputs.parameters, ...roleParameters };
    const request = {
      bucketId,
      bucketInfo,
      name,
      authenticationType,
      parameters,
      secrets,
      ...termsOf(inputs),
    };
    // A lookup repeats an earlier request, so it uses that request's contract if it can.
    const { client } = isLookup
      ? (await connectToIssuer(ctx, inputs.driver)).connection
      : connect(ctx, inputs.driver);
    const send = (requiresRecord?: readonly string[]) =>
      client.grantAccess(request, { ...target, requiresRecord });
    result = await (isLookup ? send() : grantingNewAccount(ctx, inputs, send));
  } catch (error) {
    const isOutcomeUnknown = outcomeIsUnknown(error);
    // GRPC-079: the error below says this too. The separate warning lets an audit for stray credentials find it in the
    // log.
    if (isOutcomeUnknown)
      ctx.log.warn("access", inputs.name, `the outcome of the grant is unknown: ${mayExistNotice(inputs)}`);
    throw grantFailure(inputs, target, { mayExist: earlierAttempt || isOutcomeUnknown }, error);
  }
  if (result.repeatedAfterUnknown) warnOfEarlierGrant(ctx, inputs);
  if (result.reply.accountId !== "") return result.reply;
  throw failedAccess(
    inputs,
    null,
    withCode(
      "UnusableCredentials",
      `Driver ${inputs.driver.driverName} returned OK without account_id for ${target.subject} from ${contractTerms(inputs.driver).grant}. ` +
        "Credentials may exist and cannot be revoked without that ID. Fix the driver, then run pulumi up.",
    ),
  );
}

/** What a grant and its revoke both send, if the contract has fields for it. */
function termsOf(inputs: CheckedInputs) {
  const terms = select(inputs, ["policyActions", "serviceAccount"]);
  if (!hasTrait(inputs.driver, "hasS3Features")) return terms;
  return { ...terms, ...select(inputs, ["protocol"]), serviceAccount: serviceAccountOf(inputs) ?? null };
}

/**
 * The error for a failed grant.
 *
 * @param outcome `mayExist`: this or an earlier attempt may have created the account. The error then keeps the resource
 * in the state, so that a later run can find and revoke the account.
 */
function grantFailure(
  inputs: CheckedInputs,
  { subject }: CallTarget,
  { mayExist }: { readonly mayExist: boolean },
  error: unknown,
): unknown {
  const exists = hasCode(error, status.ALREADY_EXISTS);
  if (!mayExist) {
    return exists
      ? new Error(
          withDiagnosticsLast(
            `${errorText(error)} The account exists, and its keys cannot be read again.`,
            error,
          ),
          {
            cause: error,
          },
        )
      : error;
  }
  // GRPC-039: an earlier attempt may have created the account, and its keys were in the lost response.
  const text = exists
    ? `An earlier attempt may have created account ${inputs.name}. Credentials may exist, but cannot be read again. ` +
      "Delete the account in the store, then run pulumi up."
    : `Credentials may exist for ${subject}. Run pulumi up to retry the grant.`;
  return failedAccess(inputs, null, `${errorText(error)} ${text}`, error);
}

/** GRPC-056: a grant whose response was lost may have issued credentials that no state has, so the user is told. */
export function warnOfEarlierGrant(ctx: RunContext, inputs: CheckedInputs): void {
  ctx.log.warn("access", inputs.name, `an earlier attempt got no response: ${mayExistNotice(inputs)}`);
}

function mayExistNotice({ driver }: CheckedInputs): string {
  return `credentials may exist at driver ${driver.driverName}`;
}

/** True if another resource uses or requests the account. Throws if that cannot be determined. */
export function isUsedElsewhere(ctx: RunContext, outputs: AccessOutputs, accountId: string | null): boolean {
  const movedTo = ctx.accesses.of(outputs).current?.driver?.reference;
  return isUsedByAnotherResource(ctx, "access", { ...ownedAccount(outputs, accountId), movedTo }, outputs);
}

/** Revokes an unusable account, unless it is shared, and returns the error to report. */
async function rollBackUnusable(
  ctx: RunContext,
  inputs: CheckedInputs,
  { accountId, ...reply }: GrantedAccess,
  cause: unknown,
): Promise<Error> {
  const issued = issuedFields(reply);
  const text =
    cause instanceof UnusableCredentialsError
      ? withCode(
          "UnusableCredentials",
          `The grant for ${callTarget(ctx, inputs).subject} is unusable. ${errorDetail(cause)}. Fix the driver or change the protocol.`,
        )
      : errorText(cause);
  const shared = isShared(ctx, inputs, accountId);
  try {
    await revokeAccount(
      ctx,
      inputs,
      { accountId, ...issued },
      { shared, handedOut: false },
      { earlierAttempt: false },
    );
  } catch (error) {
    const account = { accountId, granted: null, ...issued, ...revokeProgress(error) };
    const message = `${text} Its account ${accountId} could not be revoked: ${errorDetail(error)}`;
    return failedAccess(inputs, account, message, cause);
  }
  const result = shared
    ? `${accountId} also belongs to another access of this program and was not revoked`
    : "was revoked";
  return new Error(`${text} Its account ${result}.`, { cause });
}

/**
 * True if the account that a grant has returned is also in use elsewhere, so that rolling the grant back must not
 * revoke it. A driver may return the account that this access is replacing, or the account of another resource.
 */
export function isShared(ctx: RunContext, inputs: CheckedInputs, accountId: string): boolean {
  const { driver, bucketId, name } = inputs;
  const account = { driver, ids: [[bucketId, accountId]] };
  const resource = identifyAccess(inputs).id;
  if (ctx.accesses.of(inputs).replaced?.accountId === accountId) return true;
  return accountId !== name && ctx.accounts.isInUse(account, resource);
}

/** Repeats a grant with an unknown outcome to find its account and the values of its credentials. Returns `null` if none was created. */
export async function recoverAccount(
  ctx: RunContext,
  outputs: CheckedInputs,
): Promise<(RevocableAccount & { readonly values: readonly string[] }) | null> {
  try {
    const reply = await sendGrant(ctx, outputs, { earlierAttempt: true, isLookup: true });
    const values = [...reply.credentials.values()].flatMap((secrets) => [...secrets.values()]);
    return { accountId: reply.accountId, ...issuedFields(reply), values };
  } catch (error) {
    if (error instanceof FailedResourceError && provesNothingCreated(error.cause, outputs.driver))
      return null;
    throw new CosiError(
      "GrantUnconfirmed",
      [
        `Access ${outputs.name} may have valid credentials, but the driver did not return its account.`,
        describeFailedRecovery(outputs, error),
        step(
          "Alternatively, delete the account in the store and run pulumi state delete. If the store no longer exists, " +
            "pulumi state delete is enough.",
          { do: "forget", of: "access", name: outputs.name },
        ),
      ],
      { cause: error },
    );
  }
}

/**
 * Says why a repeated grant failed, and what to do. The usual advice of a grant is to correct the program and run
 * `pulumi up`. That does not help here, because the request comes from the state, and the command may be a destroy.
 */
function describeFailedRecovery({ driver }: CheckedInputs, error: unknown): Message {
  const failure = error instanceof FailedResourceError ? (error.cause ?? error) : error;
  if (isAlreadyExists(failure))
    return [errorDetail(failure), repeat("Once the account is deleted in the store, repeat the command.")];
  if (!hasCode(failure, status.NOT_FOUND)) return [errorDetail(failure), repeat()];
  const { object } = contractTerms(driver);
  const hint = [
    `The driver returns the account only while the ${object} exists.`,
    step(
      `If the ${object} was adopted, create an empty one of that name in the store that the unconfirmed grant was sent to.`,
      { do: "createBucket" },
    ),
    toRecreate(object),
  ];
  return [errorDetail(new DriverCallError({ ...failure.details, hint })), repeat()];
}

export interface RevocableAccount extends IssuedCredentials, Pick<KnownAccount, "__grantedWith"> {
  readonly accountId: string;
  /** Absent if the credentials were lost. */
  readonly granted?: KnownAccount["granted"];
}

/**
 * Revokes an account without looking for its Pods, and returns true if it did. The caller passes the evidence that
 * makes this safe, such as that the key was never handed out, and the shared decision judges it.
 *
 * @param attempt By default, the account may never have existed, or an interrupted run may have revoked it. NOT_FOUND then
 * counts as success.
 */
export async function revokeAccount(
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  evidence: KeyEvidence,
  attempt: Attempt = { earlierAttempt: true },
): Promise<boolean> {
  const send = (permit: RevokePermit) => sendRevoke(permit, ctx, inputs, account, attempt);
  return (await revokeByEvidence(evidence, send)).action === "revoke";
}

/**
 * The only call that revokes the account of an access.
 *
 * @throws PartialRevokeError if only some credentials were revoked.
 */
export async function sendRevoke(
  permit: RevokePermit,
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  attempt: Attempt,
  journal?: RevokeJournal,
): Promise<void> {
  await revokeAtDriver(permit, ctx, inputs, account, attempt, journal);
  await revokeAtNewAddress(ctx, inputs, account.accountId, (access) =>
    revokeAtDriver(permit, ctx, access, account, { earlierAttempt: true }),
  );
}

async function revokeAtDriver(
  permit: RevokePermit,
  ctx: RunContext,
  inputs: CheckedInputs,
  account: RevocableAccount,
  { earlierAttempt }: Attempt,
  journal?: RevokeJournal,
): Promise<void> {
  const { driver, bucketId, bucketInfo = null, parameters = {} } = inputs;
  const { accountId } = account;
  const target = callTarget(ctx, inputs);
  const secrets = await driverSecrets(ctx, inputs, { earlierAttempt: false });
  // Users need the ID to find the account in the backend.
  const subject = accountId === inputs.name ? target.subject : `${target.subject}, account ${accountId}`;
  const terms = { ...termsOf(inputs), authenticationType: inputs.authenticationType };
  const request = { bucketId, bucketInfo, accountId, context: parameters, secrets, ...terms };
  const { connection, knowsId } = await connectToIssuer(ctx, driver, account.__grantedWith);
  await revokeCredentials(
    account,
    async (issued, which) => {
      try {
        const credentialTarget = { ...target, subject: `${subject}${which}` };
        await withBucketMirror(ctx, inputs, () =>
          connection.client.revokeAccess({ ...request, issued }, credentialTarget),
        ).catch((error: unknown) => revokeUnrecorded(permit, ctx, inputs, account, credentialTarget, error));
      } catch (error) {
        // The other contract may not know the ID. A trial of the key then decides.
        if (!knowsId && hasCode(error, status.NOT_FOUND, status.INVALID_ARGUMENT)) return;
        const revoked = { kind: "access", ...inputs, entry: identifyAccess(inputs) };
        requireRevoked(ctx, revoked, earlierAttempt || outcomeIsUnknown(error), error);
      }
    },
    journal,
  );
  if (!knowsId) await requireEnded(ctx, inputs, account);
  ctx.accounts.forget(ownedAccount(inputs, accountId));
}

/**
 * Reads the provisioner secrets that the model passes to the driver.
 *
 * @throws FailedResourceError if that fails and an earlier attempt may have created an account.
 */
async function driverSecrets(
  ctx: RunContext,
  inputs: CheckedInputs,
  { earlierAttempt }: Attempt,
): Promise<Secrets | undefined> {
  const { objects, parameters = {} } = inputs;
  if (objects === undefined) return undefined;
  try {
    return await accessLifecycle(ctx, objects).driverSecrets(parameters);
  } catch (error) {
    throw earlierAttempt ? failedAccess(inputs, null, errorText(error), error) : error;
  }
}

/** Names the field from which the ID of a static bucket came. */
function describeStaticId(object: string, { bucket }: AccessObjects): string {
  const kind = `${object.slice(0, 1).toUpperCase()}${object.slice(1)}`;
  return ` (existing${kind}ID of ${kind} ${bucket.name})`;
}

function callTarget(
  ctx: RunContext,
  { name, driver, bucketId, bucketName, objects, parent }: CheckedInputs,
): CallTarget {
  const access =
    objects === undefined
      ? ""
      : ` of ${modelNamed(objects.model).requests.access} ${objects.access.namespace}/${objects.access.name}`;
  // OS1-059: a static bucket is never created, so the grant is the first call that can fail on a wrong bucket ID. Its
  // error therefore names the field that has the ID.
  const { object } = contractTerms(driver);
  const origin = objects?.staticBucket === true ? describeStaticId(object, objects) : "";
  return {
    bucket: bucketId,
    subject: `access ${name}${access} to ${object} ${bucketName}${origin}`,
    ...appAdvice(parent),
    ...(objects === undefined ? {} : { advice: modelNamed(objects.model).advice }),
    driverName: driverNameOf(ctx, driver),
  };
}
