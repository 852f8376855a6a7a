import type * as pulumi from "@pulumi/pulumi";
import type { AccessMode } from "../../provider/contracts/contract";
import type { AccessedBucket, BucketAccessArgs } from "../../provider/resources/bucket-access/bucket-access";
import { select } from "../../provider/util/select";
import { isRecord } from "../../provider/util/values";
import type { OrNone } from "../../provider/util/suggested";
import { optional, type NamedComponent } from "../kubernetes/custom-resource";
import { ProblemError, validateInput, validateNow } from "../kubernetes/validation";
import { requireSameNamespace } from "./access-object";

/** Another claim whose bucket the same key can use. */
export interface AdditionalBucketClaim<Claim> {
  /** A claim in the same namespace, with the same Driver. */
  bucketClaim: Claim;
  /**
   * `ro`, `wo` or `rw`. It cannot exceed the `accessMode` parameter of the class.
   *
   * @default the mode of the access, which `""` also stands for
   */
  accessMode?: pulumi.Input<OrNone<AccessMode>>;
}

interface ClaimWithBucket {
  readonly namespace: pulumi.Output<string>;
  /** Absent in controller mode. */
  readonly bucket?: AccessedBucket | undefined;
  /** The parameters of the claim's class, if that class also governs access. */
  readonly classParameters?: (() => pulumi.Output<Record<string, string>>) | undefined;
}

/** Validates `additionalBucketClaims` and converts it to the input of the core access. */
export function additionalBucketsOf(
  scope: NamedComponent,
  args: {
    readonly namespace: pulumi.Input<string>;
    readonly additionalBucketClaims?: AdditionalBucketClaim<ClaimWithBucket>[];
  },
): Pick<BucketAccessArgs, "additionalBuckets"> {
  const claims = args.additionalBucketClaims ?? undefined;
  if (claims === undefined) return {};
  return validateNow(scope, () => {
    if (!Array.isArray(claims) || !claims.every(isEntry)) {
      throw new ProblemError("additionalBucketClaims must be a list of { bucketClaim, accessMode? }.");
    }
    const additionalBuckets = claims.map((entry, index) => {
      const path = `additionalBucketClaims[${index}]`;
      const { bucket, namespace, classParameters } = entry.bucketClaim;
      if (bucket === undefined) throw new ProblemError(`${path}.bucketClaim must be a claim in direct mode.`);
      // The ID depends on the validation, so that an invalid claim never reaches the driver.
      const valid = validateInput<[string, string], unknown>(scope, [args.namespace, namespace], (both) => {
        requireSameNamespace(...both, `claim of ${path}`);
      });
      const id = valid.apply(() => bucket.id);
      const { bucketId, bucketInfo } = bucket;
      return {
        bucket: { id, bucketId, bucketInfo, driverResource: () => bucket.driverResource() },
        ...select(entry, ["accessMode"]),
        ...(classParameters && {
          accessMode: optional(
            validateInput<[AccessMode | "" | undefined, string | undefined], AccessMode | "" | undefined>(
              scope,
              [entry.accessMode, classParameters()["accessMode"]],
              (modes) => limitedMode(`${path}.accessMode`, ...modes),
            ),
          ),
        }),
      };
    });
    return { additionalBuckets };
  });
}

/** A key cannot exceed the mode of a claim's class. @throws ProblemError */
export function limitedMode(
  input: string,
  mode: AccessMode | "" | undefined,
  limit: string | undefined,
): AccessMode | "" | undefined {
  if (limit !== "ro" && limit !== "wo") return mode;
  if ((mode ?? limit) === limit) return limit;
  throw new ProblemError(
    `${input} must be "${limit}", because the class of that claim allows no other mode.`,
  );
}

function isEntry(entry: unknown): boolean {
  return (
    isRecord(entry) &&
    isRecord(entry["bucketClaim"]) &&
    Object.keys(entry).every((key) => key === "bucketClaim" || key === "accessMode")
  );
}
