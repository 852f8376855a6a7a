import type * as pulumi from "@pulumi/pulumi";
import type { AccessMode, AnonymousAccess, BucketInfo, Protocol } from "../../contracts/contract";
import { contractTerms, contractOf } from "../../contracts/registry";
import { addressOutput } from "../../contracts/credentials/masking";
import { referenceOutput } from "../driver/driver-reference";
import type { DriverReference } from "../../driver/reference";
import { FailedResourceError } from "../../pulumi/failed";
import { maskSettings } from "./secret-settings";
import { maskParameters, withSecretParameters } from "../../pulumi/secret-input";
import { containsUnknown, digest } from "../../util/values";
import { stateFormatFor } from "../../pulumi/state-format";
import { hasNewerSettings } from "../../driver/settings";
import type { BucketObjects } from "../../lifecycle/model";
import { objectsOutput } from "../../lifecycle/objects";
import type { RevokeNotFound } from "../../keys/not-found";
import type { OwnedObject } from "../../run/ownership";
import {
  accountOutputs,
  type BucketAccount,
  type BucketAccountOutputs,
} from "../../lifecycle/bucket-account";
import type { RunContext } from "../../run/context";
import { fixedParameters } from "../deployment/identity";
import { databaseSettingNames, type DatabaseSettings } from "../../contracts/extension/database-settings";
import type { SettingField } from "../../contracts/extension/fields";
import type { Settings } from "../../contracts/extension/settings";
import { withCode } from "../../util/errors";
import { storedFacts, type DeletionPolicy, type StoredProperties } from "../../deletion/decision";
import type { History, Options } from "../../run/steps";

export type { DeletionPolicy };

/** How a claim handles changed parameters: it repeats the create call or rejects the change. */
export type ParametersChange = "resend" | "refuse";

export const deletionPolicies: readonly string[] = ["Retain", "Delete"] satisfies DeletionPolicy[];

export interface BucketInputs
  extends pulumi.UnwrappedObject<DatabaseSettings>, Pick<Options, "nameIsSecret"> {
  driver: DriverReference;
  logicalName: string;
  parent?: string;
  /** The name sent to the driver, or the ID of an adopted bucket. `check` generates one if the program has none. */
  name?: string;
  /** The name was generated. Absent in old state. */
  nameComputed?: boolean;
  /** Added by check: the buckets that the resource had, by a digest of the inputs that identify them. */
  __formerNames?: Record<string, string>;
  parameters?: Record<string, string>;
  /** The program marked a parameter as secret. */
  secretParameters?: boolean;
  /** The program marked a setting as secret. `diff` ignores this flag. */
  secretSettings?: boolean;
  /** The Driver's `s3.endpoint` is not secret, so messages may show it. `diff` ignores this flag. */
  plainEndpoint?: boolean;
  /** @default a change replaces the bucket */
  parametersChange?: ParametersChange;
  settings?: Settings;
  protocol?: Protocol;
  anonymousAccess?: AnonymousAccess;
  accessMode?: AccessMode;
  deletionPolicy?: DeletionPolicy;
  /** The policy was not copied from a class. */
  ownDeletionPolicy?: boolean;
  deleteTimeoutSeconds?: number;
  waitUntilReady?: boolean;
  readyTimeoutSeconds?: number;
  existingBucketId?: string;
  /** The adopted bucket's former owner. The state has this input only once the store has confirmed the transfer. */
  takeOwnershipFrom?: string;
  bucketIdentifier?: Record<string, string>;
  revokeNotFound?: RevokeNotFound;
  nameAsId?: boolean;
  protectData?: boolean;
  bucketClassName?: string;
  objects?: BucketObjects;
  /** What a delete would do, as a sentence. `check` adds it as an input, because a destroy preview shows only inputs. */
  onDelete?: string;
}

export interface CheckedInputs extends BucketInputs {
  name: string;
  deletionPolicy: DeletionPolicy;
  protectData: boolean;
  onDelete: string;
}

export type BucketHistory = History<BucketInputs, BucketOutputs>;

export interface BucketOutputs extends CheckedInputs, BucketAccountOutputs {
  /** `null` if the outcome of the create is unknown, so the bucket may or may not exist. */
  bucketId: string | null;
  bucketInfo: BucketInfo | null;
  /** `nameAsId` adopted the bucket, so it is never deleted. */
  adopted: boolean;
  /** Changes to the Kubernetes objects that a refresh found. The next update reverts them. */
  drift?: string[] | null;
  /** Describes the bucket's claim if a refresh found it deleted. */
  lostClaim?: string | null;
  /** The create failed without effect. The resource is kept only to remove a finalizer. */
  nothingMade?: boolean;
  /** Only during a delete: the policies of the Kubernetes objects cannot be read. */
  objectsUnreachable?: boolean;
  /** New parameters were sent, and the outcome is unknown. */
  parametersUnsettled?: boolean;
  /** Created, but not reported as ready. */
  notReady?: boolean;
  /** A refresh found that the store no longer has the bucket. */
  bucketMissing?: boolean;
  /** The store that the driver reported. */
  __store?: string;
  /** It was copied to that store without its ownership record. */
  __isCopy?: boolean;
  /** The store has not recorded the change to `Retain`, so the next update sends it again. */
  __policyUnrecorded?: boolean;
  /** Present while `settings` is not fully applied: the fields that this resource may have written. */
  __managedSettings?: SettingField[];
  /** The parameters of a database that the next update writes, after a failure or drift. */
  __pendingParameters?: string[];
  /** The values that the store had before this resource first wrote them, as JSON. */
  __overwrittenSettings?: string;
  schemaVersion: number;
}

export const inputKeys = [
  "driver",
  "logicalName",
  "parent",
  "name",
  "nameComputed",
  "__formerNames",
  "parameters",
  "secretParameters",
  "parametersChange",
  "settings",
  ...databaseSettingNames,
  "protocol",
  "anonymousAccess",
  "accessMode",
  "deletionPolicy",
  "ownDeletionPolicy",
  "deleteTimeoutSeconds",
  "waitUntilReady",
  "readyTimeoutSeconds",
  "existingBucketId",
  "takeOwnershipFrom",
  "bucketIdentifier",
  "revokeNotFound",
  "nameAsId",
  "protectData",
  "bucketClassName",
  "objects",
  "onDelete",
] as const satisfies readonly (keyof BucketInputs)[];

export type CreateOutcome = Pick<BucketOutputs, "bucketId" | "bucketInfo" | "adopted"> & BucketAccount;

/** A bucket in the state. Its outputs are optional, because `check` receives only the stored inputs. */
export type StoredBucket = BucketInputs & Partial<BucketOutputs> & Pick<BucketOutputs, "name" | "bucketId">;

export type KnownBucket = CreateOutcome & { bucketId: string };

/** True if the stack created the bucket or took ownership of it. */
export function isOwned(bucket: StoredProperties): boolean {
  return storedFacts(bucket).adopted !== true;
}

/** The inputs by which a driver distinguishes buckets of the same name. */
type CreateInputs = Pick<
  BucketInputs,
  "driver" | "parameters" | "protocol" | "accessMode" | "anonymousAccess" | "existingBucketId"
>;

/**
 * The bucket's entry in the ownership index. The name always counts as an id, since an unconfirmed create has no
 * other.
 */
export function ownedBucket(
  {
    name,
    ...inputs
  }: CreateInputs & Pick<BucketOutputs, "name" | "__store"> & Pick<BucketInputs, "deletionPolicy">,
  bucketId: string | null,
): OwnedObject {
  const { driver, protocol, accessMode = "rw", anonymousAccess = "private" } = inputs;
  const terms = [fixedParameters(inputs), protocol, accessMode, anonymousAccess];
  return {
    driver,
    store: inputs.__store,
    policy: isOwned(inputs) ? inputs.deletionPolicy : undefined,
    ids: [[name], ...(bucketId === null ? [] : [[bucketId]])],
    ...(inputs.existingBucketId !== undefined || containsUnknown(terms) ? {} : { terms: digest(terms) }),
  };
}

/** Narrows the inputs that `check` returned, and masks secret parameters. */
export function checked(ctx: RunContext, inputs: BucketInputs): CheckedInputs {
  maskParameters(ctx, inputs);
  maskSettings(ctx, inputs);
  const { name, deletionPolicy, protectData, onDelete } = inputs;
  if (
    name === undefined ||
    deletionPolicy === undefined ||
    protectData === undefined ||
    onDelete === undefined
  ) {
    throw new Error(
      `the ${contractTerms(inputs.driver).object} ${inputs.logicalName} lacks the inputs that check adds`,
    );
  }
  return { ...inputs, name, deletionPolicy, protectData, onDelete };
}

export function outputsOf(inputs: CheckedInputs, created: CreateOutcome): BucketOutputs {
  const { objects } = inputs;
  return {
    ...withSecretParameters(inputs),
    ...(objects === undefined ? {} : { objects: objectsOutput(objects) }),
    driver: referenceOutput(inputs.driver),
    bucketId: created.bucketId,
    bucketInfo: addressOutput(created.bucketInfo),
    adopted: created.adopted,
    ...accountOutputs(inputs, created),
    drift: null,
    lostClaim: null,
    schemaVersion: stateFormatFor(hasNewerSettings(inputs.driver)),
  };
}

/** An error that keeps the bucket in the state as failed. @param created `null` if the outcome is unknown. */
export function failedBucket(
  inputs: CheckedInputs,
  created: KnownBucket | null,
  message: string,
  cause?: unknown,
): FailedResourceError {
  const outputs = outputsOf(inputs, created ?? { bucketId: null, bucketInfo: null, adopted: false });
  return new FailedResourceError(message, inputs.name, { ...outputs }, { cause });
}

/** An error for an unusable OK response. The call may have taken effect, so the bucket stays in the state. */
export function invalidResponse(inputs: CheckedInputs, message: string): FailedResourceError {
  return failedBucket(inputs, null, withCode("InvalidCreateResponse", message));
}

/** The info of a bucket without a create response. `null` if the contract's later calls do not need it. */
export function defaultBucketInfo({
  driver,
  protocol = "S3",
  parameters = {},
}: CheckedInputs): BucketInfo | null {
  return contractOf(driver.contract).fallbackBucketInfo?.(protocol, parameters) ?? null;
}
