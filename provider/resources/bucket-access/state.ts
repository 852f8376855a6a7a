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
import { referenceOutput } from "../driver/driver-reference";
import { FailedResourceError } from "../../pulumi/failed";
import { maskParameters, withSecretParameters } from "../../pulumi/secret-input";
import { canonical, containsUnknown, secretOutput, digest } from "../../util/values";
import { select } from "../../util/select";
import { stateFormatFor } from "../../pulumi/state-format";
import { isBundledPostgresDriver } from "../deployment/identity";
import { hasNewerSettings } from "../../driver/settings";
import { objectsOutput } from "../../lifecycle/objects";
import type { StoredNotes } from "../../keys/key-notes";
import type { WaitingKey } from "../../keys/waiting-key";
import type { OwnedObject } from "../../run/ownership";
import { keyPrefixOf } from "./enforced-rights";
import { adopted, maskExisting } from "./existing-account";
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
import { hasSecretOptions, prefixedLayouts, renderSecretData, secretConnection } from "./secret-data";
import { storeBucketName } from "./store-bucket-name";

interface ProtocolOutputs {
  accessKeyId: string | null;
  accessSecretKey: string | null;
  endpoint: string | null;
  region: string | null;
  accessToken: string | null;
  expiry: string | null;
}

/** A waiting key in direct mode. */
export interface WaitingAccount extends WaitingKey {
  /** The fields of its revoke request that can differ from those of its successor. Secret. */
  readonly terms: Required<Pick<AccessOutputs, "parameters" | "policyActions" | "serviceAccount" | "issued">>;
  /** This and the following field are absent in the state of release 0.4.0. */
  readonly additionalBuckets?: AdditionalBucketInput[];
  /** The owners that the store may have recorded for it. A renamed Driver gives new accounts another one. */
  readonly owners?: readonly string[];
  /** The earlier tokens of a renewed account. Pods may hold them too, so they are revoked with it. */
  readonly tokens?: readonly WaitingToken[];
}

export interface AccessOutputs extends CheckedInputs, GrantedAccount, StoredNotes, Partial<ProtocolOutputs> {
  credentials: Credentials | CredentialEntries | null;
  checksum: string | null;
  /** Differences that a refresh found. The next `up` repairs them. */
  drift?: string[] | null;
  /** The grant was rejected, and the resource is stored only to remove a finalizer later. */
  nothingMade?: boolean;
  /** A refresh found that the store rejects the key. The next `up` reissues it. */
  keyRejected?: boolean;
  /** The waiting keys, oldest first. Absent if there are none. */
  retiredAccounts?: readonly (Omit<WaitingAccount, "terms"> & Partial<WaitingAccount>)[];
  /**
   * Their `terms` by name, which release 0.4.0 stored in the list. A refresh encrypts a whole list that contains a
   * secret, and `review` and `inventory` could not read it.
   */
  __waitingTerms?: Readonly<Record<string, WaitingAccount["terms"]>>;
  /** Absent for deployments, for the children of components, and in older states. */
  secretData?: Record<string, string> | null;
  schemaVersion: number;
}

export type AccessHistory = History<AccessInputs, AccessOutputs>;
export type AccessDelete = DeleteStep<AccessInputs, AccessOutputs>;

/** The account's entry in the ownership index. The name alone is not enough: some drivers create an account per grant. */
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
    // Each operation knows the store, except `diff`, which passes the state.
    store: inputs.__store ?? storeScope.getStore()?.reported,
    ...(isGiven ? { isGiven } : {}),
  };
}

/** The request fields by which a driver distinguishes grants with the same name. */
type AccountTerms = Pick<
  AccessInputs,
  "driver" | "bucketId" | "authenticationType" | "parameters" | "policyActions" | "serviceAccount"
>;

/** The ownership entry of a grant that has not returned an ID yet. */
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

/** Narrows the result of `check` and masks its secrets. */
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
  // A store that serves STS at its S3 address does so at the workloads' address too.
  if (endpoint === null || webIdentity?.stsEndpoint !== credentials.endpoint)
    return { ...credentials, endpoint };
  return { ...credentials, endpoint, webIdentity: { ...webIdentity, stsEndpoint: endpoint } };
}

/** Each access of a component has its own folder for a token, so that a container can mount several. */
export function newTokenFile(inputs: AccessInputs, { workloadSecret }: Options): string | undefined {
  const { authenticationType, objects, logicalName, parent } = inputs;
  if (authenticationType !== "IAM" || (workloadSecret ?? objects) === undefined) return undefined;
  const folder = computedName("", logicalName, qualifiedName(logicalName, parent && withoutStack(parent)));
  return `/var/run/secrets/pulumi-cosi/${folder}/token`;
}

/** The `secretData` output. Components generate their Secrets themselves. @throws LayoutError */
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
  const kept = granted !== null && "entries" in granted ? granted.entries : credentials;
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
    credentials: secretOutput(kept),
    ...(driverDefined ? {} : protocolOutputs(credentials, inputs)),
    grantedAt: account.grantedAt ?? null,
    ...select(account, ["renewal", "__repairFailed", "__unconfirmedBuckets"]),
    checksum:
      kept === null ? null : checksumOf(secretData === null ? kept : { ...kept, secretData }, account),
    ...(driverDefined || inputs.objects !== undefined ? {} : { secretData: secretOutput(secretData) }),
    drift: null,
    // Older releases could neither rotate nor revoke a login in this mode.
    schemaVersion: stateFormatFor(hasNewerSettings(inputs.driver) || isConnectOnly(inputs)),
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

function isConnectOnly({ driver, parameters }: CheckedInputs): boolean {
  return isBundledPostgresDriver(driver) && parameters?.["mode"] === "connect";
}
