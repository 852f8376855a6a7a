import * as pulumi from "@pulumi/pulumi";
import { hosted } from "../../pulumi/hosted";
import { DynamicResource, type DeepInput } from "../../pulumi/resource";
import { dataObjectProvider } from "./data-object";
import type { DataFormat, DataOwner, DataObjectInputs } from "../../kubernetes/data-object-format";
import { dataObjectKeys, dataObjectOutputs, type DataObjectRecord } from "../../lifecycle/data-object";
import { configMapKind } from "../../kubernetes/object";
import type { KubernetesTarget } from "../../kubernetes/target";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

export interface ConfigMapArgs {
  kubernetes: DeepInput<KubernetesTarget>;
  namespace: pulumi.Input<string>;
  name: pulumi.Input<string>;
  /** Written as the ownerReference, whose UID proves ownership. */
  owner: DeepInput<DataOwner>;
  /** Must not contain secrets. */
  data: pulumi.Input<Record<string, pulumi.Input<string>>>;
  labels?: pulumi.Input<Record<string, pulumi.Input<string>>> | undefined;
  annotations?: pulumi.Input<Record<string, pulumi.Input<string>>> | undefined;
  /** Finalizer that keeps the ConfigMap until this resource is deleted. @default none */
  finalizer?: string | undefined;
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
  return hosted<DataObjectInputs, DataObjectInputs & DataObjectRecord>(ctx, {
    ...dataObjectProvider<DataObjectInputs>(ctx, {
      format: configMapFormat,
      inputKeys: dataObjectKeys,
      outputsOf: dataObjectOutputs,
    }),
    configure: ctx.clusters.configure,
  });
}

export const provider = createProvider(processContext);
