import type { AuthenticationType, BucketInfo, PolicyActions, AccessMode } from "../../contracts/contract";
import type { CredentialProtocol } from "../../contracts/credentials/credentials";
import type { CredentialEntries } from "../../contracts/credentials/reader";
import type { DriverReference } from "../../driver/reference";
import type { AccessObjects } from "../../lifecycle/model";
import type { RevokeNotFound } from "../../keys/not-found";
import type { ReplacingInputs } from "../../keys/replaced-entries";
import type { Rotation } from "./planning/rotation";
import { secretOptionNames, type SecretOptions } from "./credentials/secret-data";
import type { Options } from "../../run/steps";

export interface ExistingAccount {
  accountId: string;
  accessKeyId?: string;
  accessSecretKey?: string;
  /** Only in the program. It is stored as `accessSecretKey`. */
  secretAccessKey?: string;
  accessToken?: string;
  /** The credentials by entry and key, for a contract whose driver chooses their names, such as that of deployments. */
  credentials?: CredentialEntries;
}

export interface AdditionalBucketInput {
  bucketName: string;
  bucketId: string;
  accessMode?: AccessMode;
  /** Identifies the bucket's Driver. Not stored. */
  driverSeed?: string;
}

/**
 * The inputs of an access. Those that come from `Options` are only part of the program's call: `withSteps` removes them
 * before `check`, and the provider reads them from `history.options`.
 */
export interface AccessInputs
  extends
    SecretOptions,
    ReplacingInputs,
    Pick<Options, "nameIsSecret" | "workloadSecret" | "__claimSecret" | "__liveClass"> {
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
  /**
   * The names of the parameters that a component has derived from its own inputs, such as `prefix`. A driver that
   * ignored one would issue a key with too many rights, so the grant fails unless the driver confirms that it enforces them.
   * `diff` ignores this list.
   */
  typedParameters?: string[];
  /** The program marked a parameter as secret. */
  secretParameters?: boolean;
  protocol?: CredentialProtocol;
  bucketAccessClassName?: string;
  defaultEndpoint?: string;
  /** The program passed the endpoint as a Pulumi secret, so outputs that contain it stay secret. */
  secretEndpoint?: boolean;
  storeBucketName?: string;
  defaultRegion?: string;
  /** The program passed the region as a Pulumi secret, so outputs that contain it stay secret. */
  secretRegion?: boolean;
  revokeNotFound?: RevokeNotFound;
  /** `check` adds the generation and the first name. */
  rotation?: Rotation;
  /** Start of the current generation, in RFC 3339 format. Set by `check`. */
  rotationSince?: string;
  /**
   * The name of the access's first account, which identifies the access across replacements. `check` sets it once a
   * replacement has generated a name that does not derive from the first one.
   */
  lineage?: string;
  /** Where Pods mount the token of a role, unless that is the default. Set by `check`. */
  tokenFile?: string;
  /**
   * The files of `secretLayouts` include the key's prefix. Release 0.3.0 wrote them without it, and an upgrade must not
   * change a Secret. So for an access from that release, `check` sets this only when its Secret options change.
   */
  layoutsHavePrefix?: boolean;
  existingAccount?: ExistingAccount;
  /**
   * `existingAccount.waitForPods`. It is an input of its own, because `existingAccount` is secret, and is wholly unknown in
   * a preview that does not know the key. Absent unless it is true or unknown.
   */
  waitForPods?: boolean;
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
  "waitForPods",
  "additionalBuckets",
  ...secretOptionNames,
  "objects",
] as const satisfies readonly (keyof AccessInputs)[];

export const authenticationTypes: readonly AuthenticationType[] = ["Key", "IAM"];

/** Accepts any capitalization of the type, because the examples of several drivers use `KEY` or `key`. */
export function normalizeAuthenticationType(type: AuthenticationType | undefined): AuthenticationType {
  if (type === undefined) return "Key";
  if (typeof type !== "string") return type;
  return authenticationTypes.find((known) => known.toLowerCase() === type.toLowerCase()) ?? type;
}
