import { defaultAllowedConfig } from "../../provider/models/objectbucket/additional-config";
import type { Driver } from "../../provider/resources/driver/driver";
import { rejectInMode, requireSameMode } from "../kubernetes/controller-mode";
import { bothMissing, bothSet, ProblemError, requireOneOf } from "../kubernetes/validation";
import { extraKeysProblem, keySetProblem, keySets, type KeySet } from "../secrets/object-bucket-keys";
import type { ObjectBucketClaimArgs } from "./claim-args";

/** Validated options. All are plain values, because they determine which resources are declared. */
export interface ClaimOptions {
  readonly driver: Driver;
  /** The create call also returns credentials. */
  readonly grantsAtCreate: boolean;
  /** Clients use the bucket ID as the bucket name. */
  readonly idsAreNames: boolean;
  readonly keySets: readonly KeySet[];
  /** Keys allowed in `additionalConfig`. */
  readonly allowedConfig: readonly string[];
  readonly adopt: boolean;
  readonly emptyOnDelete: boolean;
  readonly warnings: string[];
}

export function validateOptions(args: ObjectBucketClaimArgs): ClaimOptions {
  rejectInMode("direct", args, ["timeoutSeconds"]);
  requireSameMode("direct", "storageClass", args.storageClass);
  validateValues(args);
  const driver = requireDriver(args);
  const contract = driver.contractTraits();
  const { adopt = false, rotation } = args;
  if (adopt && rotation !== undefined) {
    throw new ProblemError(
      "rotation cannot be combined with adopt, which never changes the account. Remove one of them.",
    );
  }
  if (adopt && args.configChange !== undefined) {
    throw new ProblemError(
      "configChange cannot be combined with adopt. Remove configChange and leave additionalConfig unchanged.",
    );
  }
  if (contract === undefined) {
    throw new ProblemError(
      "The Driver's contract must be a plain string, not an output, because it determines the claim's resources.",
    );
  }
  const { grantsAtCreate, idsAreNames } = contract;
  if (grantsAtCreate && (rotation !== undefined || adopt)) {
    throw new ProblemError(
      `${adopt ? "adopt" : "rotation"} is not supported by the driver's contract, which creates one permanent account ` +
        "per bucket. Remove it or use another contract.",
    );
  }
  if (grantsAtCreate && args.additionalBucketClaims !== undefined) {
    throw new ProblemError(
      "additionalBucketClaims requires a Driver with the contract cosi.v1alpha1 or cosi.v1alpha2.",
    );
  }
  if (grantsAtCreate && args.configChange === "resend") {
    throw new ProblemError(
      'configChange is "resend", but with this contract a repeated create invalidates the current keys. Use "replace".',
    );
  }
  // An adopted claim keeps its existing keys by default.
  const sets = args.keySets ?? (adopt ? [] : keySets);
  return {
    driver,
    grantsAtCreate,
    idsAreNames,
    keySets: sets,
    allowedConfig:
      args.storageClass?.allowedAdditionalConfig ?? args.allowedAdditionalConfig ?? defaultAllowedConfig,
    adopt,
    emptyOnDelete: args.emptyOnDelete ?? false,
    warnings: "objectBucketName" in args ? [ignoredName] : [],
  };
}

/** OBC-025: the provider sets `objectBucketName`, so the program's value only causes this warning. */
const ignoredName = "objectBucketName is ignored. It is set when the ObjectBucket is created.";

export function validateValues(args: ObjectBucketClaimArgs): void {
  requireOneOf("bothNames", args.bothNames, ["error", "preferBucketName"]);
  requireOneOf("naming", args.naming, ["prefixAndUid", "namespaceAndName"]);
  requireOneOf("onExistingBucket", args.onExistingBucket, ["fail", "adopt"]);
  requireOneOf("configChange", args.configChange, ["replace", "resend"]);
  requireOneOf("dialect", args.dialect, ["rook", "seed"]);
  requireOneOf("objectBucketNaming", args.objectBucketNaming, ["plain", "hashed"]);
  const sets = args.keySets ?? keySets;
  const setProblem = keySetProblem(sets);
  if (setProblem !== undefined) throw new ProblemError(`keySets ${setProblem}`);
  for (const where of ["secret", "configMap"] as const) {
    const problem = extraKeysProblem(sets, args.extraKeys?.[where], where);
    if (problem !== undefined) throw new ProblemError(`extraKeys.${where} ${problem}`);
  }
  if (args.onExistingBucket === "adopt" && args.bucketName === undefined) {
    throw new ProblemError('onExistingBucket is "adopt", but bucketName is missing. Set bucketName.');
  }
}

function requireDriver({ storageClass, storageClassName, driver, ...args }: ObjectBucketClaimArgs): Driver {
  if (storageClass === undefined) {
    if (storageClassName === undefined || storageClassName === "") {
      throw bothMissing("storageClass", "storageClassName");
    }
    if (driver !== undefined) return driver;
    throw new ProblemError("driver is missing. It is required with storageClassName in direct mode.");
  }
  if (storageClassName !== undefined) throw bothSet("storageClass", "storageClassName");
  for (const key of ["provisioner", "allowedAdditionalConfig"] as const) {
    if (args[key] !== undefined) {
      throw new ProblemError(`${key} cannot be combined with storageClass. Set it on the class.`);
    }
  }
  const found = driver ?? storageClass.driver;
  if (found !== undefined) return found;
  throw new ProblemError("driver is missing. Set it on the claim or on its storageClass.");
}
