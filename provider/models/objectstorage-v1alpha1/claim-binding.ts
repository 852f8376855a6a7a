import * as pulumi from "@pulumi/pulumi";
import { hosted } from "../../pulumi/hosted";
import { DynamicResource, type DeepInput } from "../../pulumi/resource";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { select } from "../../util/select";
import { isUnknown } from "../../util/values";
import { bindingProvider } from "../claimed/binding-provider";
import type { BindingArgs, BindingInputs, BucketClassCopy, BucketFields } from "../claimed/binding-state";
import { api } from "./api";
import {
  bucketNameFormatProblem,
  bucketNameOf,
  prefixedBucketName,
  type BucketNameFormat,
} from "./bucket-name";

/** Inputs of {@link ClaimBinding}: a class, or an existing Bucket object. */
export interface ClaimBindingArgs extends BindingArgs {
  claim: DeepInput<BindingInputs["claim"]>;
  bucketClass?: DeepInput<BucketClassCopy> | undefined;
  /** Additional `spec` fields of the Bucket object. */
  bucketFields?: DeepInput<BucketFields> | undefined;
  /** Name of a static Bucket object. */
  existingBucketName?: pulumi.Input<string> | undefined;
  /** @default "v0.2.2" */
  bucketNameFormat?: pulumi.Input<BucketNameFormat> | undefined;
  /** Takes precedence over the prefix and the format. A change replaces the binding. */
  requestedBucketName?: pulumi.Input<string> | undefined;
  /** Takes precedence over the format. */
  bucketNamePrefix?: pulumi.Input<string> | undefined;
}

interface NamingInputs {
  bucketNameFormat: BucketNameFormat;
  requestedBucketName?: string;
  bucketNamePrefix?: string;
}

const namingKeys = ["bucketNameFormat", "requestedBucketName", "bucketNamePrefix"] as const;

/** Binds a BucketClaim to its Bucket object. */
export class ClaimBinding extends DynamicResource {
  /** The claim, with the UID that was recorded. */
  declare readonly claim: pulumi.Output<BindingInputs["claim"]>;
  /** The class snapshot. Absent for a static Bucket. */
  declare readonly bucketClass: pulumi.Output<BucketClassCopy>;
  declare readonly bucketUid: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/objectstorage:ClaimBinding";

  constructor(name: string, args: ClaimBindingArgs, opts?: pulumi.CustomResourceOptions) {
    const outputs = {
      bucketUid: undefined,
      bucketClass: undefined,
    };
    const bucketNameFormat = args.bucketNameFormat ?? "v0.2.2";
    const props = { ...outputs, ...args, bucketNameFormat };
    const file = "models/objectstorage-v1alpha1/claim-binding";
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true }, opts);
    super("cosi/objectstorage", "ClaimBinding", file, name, props, options);
  }
}

export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    bindingProvider<NamingInputs>(ctx, {
      resource: "ClaimBinding",
      ownKeys: namingKeys,
      own: (inputs) => ({ ...select(inputs, namingKeys), bucketNameFormat: inputs.bucketNameFormat }),
      apiOf: () => api,
      requestedName: ({ requestedBucketName }) => requestedBucketName,
      bucketNameOf: ({ bucketNameFormat, bucketNamePrefix }, uid, className) =>
        bucketNamePrefix === undefined
          ? bucketNameOf(bucketNameFormat, uid, className)
          : prefixedBucketName(bucketNamePrefix, uid),
      warning(olds, { requestedBucketName, bucketNamePrefix }) {
        if (isUnknown(requestedBucketName)) {
          return "bucketName is not known yet. If it changes, the bucket and its accesses are replaced. This preview does not show that.";
        }
        const isNewPrefix = bucketNamePrefix !== undefined && bucketNamePrefix !== olds.bucketNamePrefix;
        return isNewPrefix && !isUnknown(bucketNamePrefix)
          ? "bucketNamePrefix applies only when a bucket is created. The existing bucket keeps its name."
          : undefined;
      },
      validate: (failures, { bucketNameFormat }, className) => {
        failures.validate("bucketNameFormat", bucketNameFormat, (format) =>
          bucketNameFormatProblem(format, className),
        );
      },
    }),
  );
}

export const provider = createProvider(processContext);
