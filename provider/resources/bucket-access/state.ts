import { storeScope } from "../../driver/call/store-scope";
import { createHash } from "node:crypto";
import { computedName } from "../../contracts/fields/naming";
import { qualifiedName, withoutStack } from "../../util/type-token";
import type { DeleteStep, History, Options } from "../../run/steps";
import { contractOf } from "../../contracts/registry";
import {
  readCredentials,
  type CredentialEntries,
  type GrantedSecrets,
} from "../../contracts/credentials/reader";
import { addressOutput } from "../../contracts/credentials/masking";
import type { Credentials } from "../../contracts/credentials/credentials";
import type { ContractName } from "../../contracts/contract";
import { referenceOutput } from "../driver/driver-reference";
import { FailedResourceError } from "../../pulumi/failed";
import { maskParameters, withSecretParameters } from "../../pulumi/secret-input";
import { canonical, containsUnknown, secretOutput, digest } from "../../util/values";
import { select } from "../../util/select";
import { stateFormatOf } from "../../pulumi/state-format";
import { objectsOutput } from "../../lifecycle/objects";
import type { StoredNotes } from "../../keys/key-notes";
import type { WaitingKey } from "../../keys/waiting-key";
import type { OwnedObject } from "../../run/ownership";
import { keyPrefixOf } from "./planning/enforced-rights";
import { adopted, maskExisting } from "./adopting/existing-account";
import {
  type GrantedAccount,
  type KnownAccount,
  issuedFields,
  needsNoKeys,
  type IssuedCredentials,
  type WaitingToken,
} from "./account";
import type { AccessInputs, AdditionalBucketInput, CheckedInputs } from "./inputs";
import type { RunContext } from "../../run/context";
import {
  hasSecretOptions,
  prefixedLayouts,
  renderSecretData,
  secretConnection,
} from "./credentials/secret-data";
import { storeBucketName } from "./planning/store-bucket-name";

interface ProtocolOutputs {
  accessKeyId: string | null;
  accessSecretKey: string | null;
  endpoint: string | null;
  region: string | null;
  accessToken: string | null;
  expiry: string | null;
}

/** A waiting key in direct mode: a replaced key that stays valid for an overlap, or because Pods still use it. */
export interface WaitingAccount extends WaitingKey {
  /**
   * The values with which this key was granted. Its revoke must send the same values, and those of the current account may
   * differ. They are stored as a Pulumi secret.
   */
  readonly terms: Required<
    Pick<AccessOutputs, "parameters" | "policyActions" | "serviceAccount" | "issued">
  > & {
    /** The access key ID, if it is not the account's ID. Releases up to 0.6.0 did not store it. */
    readonly keyId?: string;
    /** The contract of its grant. Absent for the first contract of the Driver's family. */
    readonly contract?: ContractName;
  };
  /** This and the following field are absent in the state of release 0.4.0. */
  readonly additionalBuckets?: AdditionalBucketInput[];
  /**
   * The owner IDs that its record in the store may have. The bundled drivers revoke an account only for its owner, and
   * after a rename of the Driver, the current account has another owner than this one.
   */
  readonly owners?: readonly string[];
  /**
   * The accounts of this key's earlier tokens, if it was renewed. Pods may hold those tokens too, so they are revoked
   * together with the key.
   */
  readonly tokens?: readonly WaitingToken[];
}

export interface AccessOutputs extends CheckedInputs, GrantedAccount, StoredNotes, Partial<ProtocolOutputs> {
  credentials: Credentials | CredentialEntries | null;
  checksum: string | null;
  /** Differences that a refresh found. The next `up` repairs them. */
  drift?: string[] | null;
  /**
   * The driver rejected the grant, so there is no account. The resource is in the state only because the finalizer of
   * its Kubernetes object could not be removed, which its delete retries.
   */
  nothingMade?: boolean;
  /** A refresh found that the store rejects the key. The next `up` reissues it. */
  keyRejected?: boolean;
  /** The waiting keys, oldest first. Absent if there are none. */
  retiredAccounts?: readonly (Omit<WaitingAccount, "terms"> & Partial<WaitingAccount>)[];
  /**
   * The `terms` of the waiting keys, by key name. Release 0.4.0 stored them inside `retiredAccounts`. They are secret,
   * and a refresh encrypts a whole list if any part of it is secret, so `review` and `inventory` could no longer read
   * the list.
   */
  __waitingTerms?: Readonly<Record<string, WaitingAccount["terms"]>>;
  /** Absent for deployments, for the children of components, and in older states. */
  secretData?: Record<string, string> | null;
  schemaVersion: number;
}

export type AccessHistory = History<AccessInputs, AccessOutputs>;
export type AccessDelete = DeleteStep<AccessInputs, AccessOutputs>;

/**
 * Describes the account for `ctx.accounts`, which keeps a delete from revoking an account that another resource uses.
 * It has both the requested name and the account ID, because some drivers create a new account for every grant of the
 * same name.
 */
export function ownedAccount(
  inputs: CheckedInputs & { __store?: string },
  accountId: string | null,
): OwnedObject {
  const { driver, bucketId } = inputs;
  const ids = accountId === null ? [] : [[bucketId, accountId]];
  const isGiven = accountId !== null && inputs.existingAccount?.accountId === accountId;
  return {
    ...(adopted(inputs) === undefined ? requestedAccount(inputs) : { driver }),
    ids,
    // `diff` runs outside a store scope, but passes the stored outputs, which have `__store`. The other operations may
    // pass only inputs, and their scope has the store that the driver reported.
    store: inputs.__store ?? storeScope.getStore()?.reported,
    ...(isGiven ? { isGiven } : {}),
  };
}

/** The request fields by which a driver distinguishes grants with the same name. */
type AccountTerms = Pick<
  AccessInputs,
  "driver" | "bucketId" | "authenticationType" | "parameters" | "policyActions" | "serviceAccount"
>;

/**
 * Like {@link ownedAccount}, for a grant that has not returned an account ID yet. Only its name and its terms identify
 * it.
 */
export function requestedAccount({ name, ...inputs }: AccountTerms & { readonly name: string }): OwnedObject {
  const { driver, bucketId, authenticationType = "Key", parameters = {} } = inputs;
  const terms = [authenticationType, parameters, inputs.policyActions, inputs.serviceAccount];
  return {
    driver,
    name: [bucketId, name],
    ids: [],
    ...(containsUnknown(terms) ? {} : { terms: digest(terms) }),
  };
}

/**
 * Asserts that `check` has filled in the name and the authentication type, and registers the inputs' secrets for
 * masking in messages.
 */
export function checked(ctx: RunContext, inputs: AccessInputs): CheckedInputs {
  maskParameters(ctx, inputs);
  maskExisting(ctx, inputs);
  const { name, authenticationType } = inputs;
  if (name === undefined || authenticationType === undefined) {
    throw new Error(`The inputs of access ${inputs.logicalName} were not checked.`);
  }
  return { ...inputs, name, authenticationType };
}

/** Combines granted credentials with the program's settings. @throws UnusableCredentialsError */
export function credentialsOf(
  inputs: CheckedInputs,
  granted: GrantedSecrets,
  { issued }: IssuedCredentials,
): Credentials {
  const { authenticationType, defaultEndpoint, defaultRegion, bucketInfo } = inputs;
  const effectiveType = needsNoKeys(inputs, issued) ? "IAM" : authenticationType;
  const credentials = readCredentials(granted, effectiveType, {
    endpoint: defaultEndpoint,
    region: defaultRegion,
    bucketInfo,
  });
  const endpoint = inputs.endpointOverride ?? credentials.endpoint;
  if (credentials.webIdentity !== undefined && inputs.tokenFile !== undefined)
    credentials.webIdentity = { ...credentials.webIdentity, tokenFile: inputs.tokenFile };
  const { webIdentity } = credentials;
  // If the driver reported one address for both S3 and STS, then `endpointOverride`, the address at which workloads
  // reach the store, replaces both.
  if (endpoint === null || webIdentity?.stsEndpoint !== credentials.endpoint)
    return { ...credentials, endpoint };
  return { ...credentials, endpoint, webIdentity: { ...webIdentity, stsEndpoint: endpoint } };
}

/**
 * The path at which Pods mount the ServiceAccount's token for a new keyless access. Each access gets its own folder, so
 * that one container can use several. `undefined` for an access with a key, or without a component.
 */
export function newTokenFile(inputs: AccessInputs, { workloadSecret }: Options): string | undefined {
  const { authenticationType, objects, logicalName, parent } = inputs;
  if (authenticationType !== "IAM" || (workloadSecret ?? objects) === undefined) return undefined;
  const folder = computedName("", logicalName, qualifiedName(logicalName, parent && withoutStack(parent)));
  return `/var/run/secrets/pulumi-cosi/${folder}/token`;
}

/**
 * The `secretData` output of a core access. It is `null` for the access of a Kubernetes model, whose component renders
 * the Secret itself.
 *
 * @throws LayoutError
 */
export function secretDataOf(inputs: CheckedInputs, account: GrantedAccount): Record<string, string> | null {
  const { granted } = account;
  if (!hasSecretOptions(inputs) || inputs.objects !== undefined || granted === null || "entries" in granted)
    return null;
  const credentials = credentialsOf(inputs, granted, account);
  const { bucketId, bucketName: requestedName, storeBucketName: given } = inputs;
  const name = storeBucketName({ bucketId, requestedName, given }, credentials);
  const connection = {
    ...secretConnection(name, credentials),
    prefix: keyPrefixOf(inputs),
  };
  return {
    ...renderSecretData(inputs, {}, connection),
    ...(inputs.layoutsHavePrefix === true ? prefixedLayouts(inputs, connection) : {}),
  };
}

/** Builds the stored outputs and marks the secret ones. */
export function outputsOf(given: CheckedInputs, account: GrantedAccount): AccessOutputs {
  const inputs = { ...given, ...account.terms };
  const { granted } = account;
  const driverDefined = contractOf(inputs.driver.contract).credentialsAreFree;
  const credentials =
    granted === null || "entries" in granted ? null : credentialsOf(inputs, granted, account);
  const storedCredentials = granted !== null && "entries" in granted ? granted.entries : credentials;
  const secretData = secretDataOf(inputs, account);
  return {
    ...withSecretParameters(inputs),
    ...(inputs.objects === undefined ? {} : { objects: objectsOutput(inputs.objects) }),
    ...(inputs.existingAccount === undefined
      ? {}
      : { existingAccount: secretOutput(inputs.existingAccount) }),
    ...(inputs.bucketInfo === undefined ? {} : { bucketInfo: addressOutput(inputs.bucketInfo) }),
    driver: referenceOutput(inputs.driver),
    accountId: account.accountId,
    granted: secretOutput(granted),
    ...issuedOutput(account),
    credentials: secretOutput(storedCredentials),
    ...(driverDefined ? {} : protocolOutputs(credentials, inputs)),
    grantedAt: account.grantedAt ?? null,
    ...select(account, ["renewal", "__adoptedAt", "__grantedWith", "__repairFailed", "__unconfirmedBuckets"]),
    checksum:
      storedCredentials === null
        ? null
        : checksumOf(secretData === null ? storedCredentials : { ...storedCredentials, secretData }, account),
    ...(driverDefined || inputs.objects !== undefined ? {} : { secretData: secretOutput(secretData) }),
    drift: null,
    schemaVersion: stateFormatOf(inputs.driver),
  };
}

/** Missing values are `null`, because Pulumi treats an omitted output as unknown. */
function protocolOutputs(
  credentials: Credentials | null,
  { secretEndpoint, secretRegion }: CheckedInputs,
): ProtocolOutputs {
  const [endpoint, region] = [credentials?.endpoint ?? null, credentials?.region ?? null];
  return {
    accessKeyId: secretOutput(credentials?.accessKeyId ?? null),
    accessSecretKey: secretOutput(credentials?.accessSecretKey ?? null),
    endpoint: secretEndpoint === true ? secretOutput(endpoint) : addressOutput(endpoint),
    region: secretRegion === true ? secretOutput(region) : region,
    accessToken: secretOutput(credentials?.accessToken ?? null),
    expiry: credentials?.expiry ?? null,
  };
}

function issuedOutput(account: GrantedAccount): IssuedCredentials {
  const { issued = null, revoked } = issuedFields(account);
  return { issued: secretOutput(issued), ...(revoked === undefined ? {} : { revoked }) };
}

function checksumOf(credentials: object, { issued = null }: IssuedCredentials): string {
  const all = issued === null ? credentials : { ...credentials, issued };
  return createHash("sha256").update(canonical(all)).digest("hex").slice(0, 32);
}

/** An error that keeps the access in the state. @param account `null` if the outcome of the grant is unknown. */
export function failedAccess(
  inputs: CheckedInputs,
  account: KnownAccount | null,
  message: string,
  cause?: unknown,
): FailedResourceError {
  const outputs = outputsOf(inputs, account ?? { accountId: null, granted: null });
  return new FailedResourceError(message, inputs.name, { ...outputs }, { cause });
}
