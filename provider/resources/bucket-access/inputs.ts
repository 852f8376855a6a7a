import type { AuthenticationType, BucketInfo, PolicyActions, AccessMode } from "../../contracts/contract";
import type { CredentialProtocol } from "../../contracts/credentials/credentials";
import type { CredentialEntries } from "../../contracts/credentials/reader";
import type { DriverReference } from "../../driver/reference";
import type { AccessObjects } from "../../lifecycle/model";
import type { RevokeNotFound } from "../../keys/not-found";
import type { ReplacingInputs } from "../../keys/replaced-entries";
import type { Rotation } from "./rotation";
import { secretOptionNames, type SecretOptions } from "./secret-data";
import type { Options } from "../../run/steps";

export interface ExistingAccount {
  accountId: string;
  accessKeyId?: string;
  accessSecretKey?: string;
  /** Only in the program. It is stored as `accessSecretKey`. */
  secretAccessKey?: string;
  accessToken?: string;
  /** For contracts without protocols. */
  credentials?: CredentialEntries;
}

export interface AdditionalBucketInput {
  bucketName: string;
  bucketId: string;
  accessMode?: AccessMode;
  /** Identifies the bucket's Driver. Not stored. */
  driverSeed?: string;
}

/** The methods find the `Options` in their history, not here. */
export interface AccessInputs
  extends SecretOptions, ReplacingInputs, Pick<Options, "nameIsSecret" | "workloadSecret" | "__liveClass"> {
  driver: DriverReference;
  logicalName: string;
  parent?: string;
  /** The bucket's resource ID. Unlike `bucketId`, it is known in the preview of an update. */
  bucketName: string;
  bucketId: string;
  bucketInfo?: BucketInfo | null;
  /** Filled in by check. */
  name?: string;
  authenticationType?: AuthenticationType;
  parameters?: Record<string, string>;
  policyActions?: PolicyActions | null;
  serviceAccount?: { namespace: string; name: string } | null;
  /** The parameters that come from typed inputs of a component. A change alone is no update. */
  typedParameters?: string[];
  /** The program marked a parameter as secret. */
  secretParameters?: boolean;
  protocol?: CredentialProtocol;
  bucketAccessClassName?: string;
  defaultEndpoint?: string;
  /** The program marked it as secret. */
  secretEndpoint?: boolean;
  storeBucketName?: string;
  defaultRegion?: string;
  /** The program marked it as secret. */
  secretRegion?: boolean;
  revokeNotFound?: RevokeNotFound;
  /** `check` adds the generation and the first name. */
  rotation?: Rotation;
  /** Start of the current generation, in RFC 3339 format. Set by `check`. */
  rotationSince?: string;
  /** Name of the first account, once a replacement has given the access an unrelated one. Set by `check`. */
  lineage?: string;
  /** Where Pods mount the token of a role, unless that is the default. Set by `check`. */
  tokenFile?: string;
  /** The layouts carry the key's prefix. Set by `check`, unless the access is unchanged since release 0.3.0. */
  layoutsHavePrefix?: boolean;
  existingAccount?: ExistingAccount;
  additionalBuckets?: AdditionalBucketInput[];
  objects?: AccessObjects;
}

export interface CheckedInputs extends AccessInputs {
  name: string;
  authenticationType: AuthenticationType;
}

export const inputKeys = [
  "driver",
  "logicalName",
  "parent",
  "bucketName",
  "bucketId",
  "bucketInfo",
  "name",
  "authenticationType",
  "parameters",
  "policyActions",
  "serviceAccount",
  "secretParameters",
  "protocol",
  "bucketAccessClassName",
  "defaultEndpoint",
  "secretEndpoint",
  "storeBucketName",
  "defaultRegion",
  "secretRegion",
  "revokeNotFound",
  "rotation",
  "rotationSince",
  "lineage",
  "tokenFile",
  "layoutsHavePrefix",
  "existingAccount",
  "additionalBuckets",
  ...secretOptionNames,
  "objects",
] as const satisfies readonly (keyof AccessInputs)[];
