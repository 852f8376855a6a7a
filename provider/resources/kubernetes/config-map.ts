import * as pulumi from "@pulumi/pulumi";
import { hosted } from "../../pulumi/hosted";
import { DynamicResource } from "../../pulumi/resource";
import { dataObjectProvider, type DataObjectArgs } from "./data-object";
import type { DataFormat, DataObjectInputs } from "../../kubernetes/data-object-format";
import { dataObjectKeys, dataObjectOutputs } from "../../lifecycle/data-object";
import { configMapKind } from "../../kubernetes/object";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

export interface ConfigMapArgs extends DataObjectArgs {
  /** Must not contain secrets. */
  data: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/**
 * Unlike the ConfigMap of @pulumi/kubernetes, this one never adopts an existing object and keeps its UID when
 * the data changes.
 */
export class ConfigMap extends DynamicResource {
  declare readonly namespace: pulumi.Output<string>;
  declare readonly name: pulumi.Output<string>;
  declare readonly uid: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/kubernetes:ConfigMap";

  constructor(name: string, args: ConfigMapArgs, opts?: pulumi.CustomResourceOptions) {
    const props = { ...args, uid: undefined };
    // Override the user's option, which would take precedence over the provider's diff.
    const first = pulumi.mergeOptions(opts, { deleteBeforeReplace: true });
    super("cosi/kubernetes", "ConfigMap", "kubernetes/config-map", name, props, first);
  }
}

const configMapFormat: DataFormat = {
  kind: configMapKind,
  fields: {},
  encode: (value) => value,
  decode: (value) => value,
};

export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    dataObjectProvider<DataObjectInputs>(ctx, {
      format: configMapFormat,
      inputKeys: dataObjectKeys,
      outputsOf: dataObjectOutputs,
      // Only the ConfigMap of controller mode has no finalizer.
      mayHaveTwoEntries: ({ finalizer }) => typeof finalizer !== "string",
    }),
  );
}

export const provider = createProvider(processContext);
