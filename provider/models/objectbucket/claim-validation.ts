import { bundledRules } from "../../contracts/class-parameters";
import type { RunContext } from "../../run/context";
import { containsUnknown } from "../../util/values";
import { additionalConfigProblem } from "./additional-config";
import type { ClaimInputs } from "./claim-state";
import {
  brownfieldBucketOf,
  objectStoreProblem,
  operatorOf,
  type ClaimClass,
  type StorageClassCopy,
} from "./class-parameters";
import { bucketNameProblem, bucketPrefixProblem, namedBucketName } from "./names";

export interface ClaimProblem {
  readonly input: keyof ClaimInputs;
  readonly text: string;
}

type NewClaim = Pick<
  ClaimInputs,
  | "driverName"
  | "namespace"
  | "name"
  | "bucketName"
  | "generateBucketName"
  | "preferBucketName"
  | "naming"
  | "brownfield"
  | "additionalConfig"
  | "allowedAdditionalConfig"
>;

/** Only new values are validated. Those in the state already were. */
interface NewValues {
  /** The bucket has no name yet. */
  readonly isNew: boolean;
  /** `additionalConfig` is new. */
  readonly isConfigNew: boolean;
}

/** Validates a claim against its class, skipping unknown values. */
export function claimProblems(
  ctx: RunContext,
  claim: NewClaim,
  storageClass: ClaimClass,
  { isNew, isConfigNew }: NewValues,
): ClaimProblem[] {
  const problems: (ClaimProblem | undefined)[] = [
    classProblem(claim, storageClass),
    isNew ? bucketProblem(claim, storageClass) : undefined,
    isConfigNew ? configProblem(ctx, claim, storageClass) : undefined,
  ];
  return problems.filter((problem) => problem !== undefined);
}

/** OBC-037: the class must name exactly the provisioner that the claim's driver serves. */
export function otherProvisionerProblem(
  claim: Pick<ClaimInputs, "provisioner" | "allowOperatorProvisioner" | "adopt">,
  { name, provisioner }: StorageClassCopy,
): string | undefined {
  if (provisioner === claim.provisioner) return undefined;
  const operator = claim.allowOperatorProvisioner || claim.adopt ? undefined : operatorOf(provisioner);
  const advice =
    operator === undefined
      ? "Change storageClassName or set provisioner."
      : `Change storageClassName. Or, if the ${operator.operator} operator is not running, set both ` +
        `provisioner: ${JSON.stringify(provisioner)} and allowOperatorProvisioner: true.`;
  return (
    `StorageClass ${name} has provisioner ${JSON.stringify(provisioner)}, but the claim's driver serves ` +
    `${JSON.stringify(claim.provisioner)}. ${advice}`
  );
}

function classProblem(claim: NewClaim, { name, parameters }: ClaimClass): ClaimProblem | undefined {
  const { brownfield } = claim;
  if (containsUnknown([name, parameters])) return undefined;
  const store = objectStoreProblem(parameters);
  if (store !== undefined)
    return { input: "storageClassName", text: `names StorageClass ${name}, whose ${store}` };
  if (!brownfield || brownfieldBucketOf(parameters) !== undefined) return undefined;
  // OBC-069: a claim with `brownfield: true` needs a class that names a bucket.
  return {
    input: "brownfield",
    text:
      `is true, but StorageClass ${name} has no parameter bucketName. Use a class that names a bucket, or ` +
      "remove brownfield",
  };
}

/** OBC-021, OBC-022, OBC-053. A class that names a bucket overrides both fields. */
function bucketProblem(claim: NewClaim, { parameters }: ClaimClass): ClaimProblem | undefined {
  if (containsUnknown(parameters) || brownfieldBucketOf(parameters) !== undefined) return undefined;
  const { bucketName = null, generateBucketName = null, preferBucketName, naming } = claim;
  if (containsUnknown([bucketName, generateBucketName])) return undefined;
  if (bucketName !== null && bucketName !== "") {
    const isBoth = generateBucketName !== null && generateBucketName !== "";
    if (isBoth && !preferBucketName) {
      return {
        input: "bucketName",
        text:
          `${JSON.stringify(bucketName)} conflicts with generateBucketName ${JSON.stringify(generateBucketName)}. ` +
          'Remove one, or set bothNames to "preferBucketName"',
      };
    }
    const text = bucketNameProblem(bucketName);
    return text === undefined ? undefined : { input: "bucketName", text };
  }
  if (naming === "namespaceAndName") {
    if (containsUnknown([claim.namespace, claim.name])) return undefined;
    const text = bucketNameProblem(namedBucketName(claim));
    return text === undefined ? undefined : { input: "naming", text };
  }
  if (generateBucketName === null || generateBucketName === "") {
    return {
      input: "generateBucketName",
      text: "or bucketName is required, because the class names no bucket",
    };
  }
  const text = bucketPrefixProblem(generateBucketName);
  return text === undefined ? undefined : { input: "generateBucketName", text };
}

function configProblem(
  ctx: RunContext,
  claim: NewClaim,
  { parameters }: ClaimClass,
): ClaimProblem | undefined {
  const { additionalConfig, allowedAdditionalConfig: allowed } = claim;
  if (containsUnknown([additionalConfig, parameters])) return undefined;
  const driverRules = bundledRules(ctx.drivers.named(claim.driverName) ?? {}, "both");
  const text = additionalConfigProblem(additionalConfig, { allowed, parameters, driverRules });
  return text === undefined ? undefined : { input: "additionalConfig", text };
}
