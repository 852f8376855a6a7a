import * as pulumi from "@pulumi/pulumi";
import { hosted } from "../../pulumi/hosted";
import { renamed } from "../../pulumi/renamed";
import { DynamicResource, type DeepInput } from "../../pulumi/resource";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { bindingProvider } from "../claimed/binding-provider";
import type { BindingArgs, BindingInputs, BucketClassCopy, BucketFields } from "../claimed/binding-state";
import { deploymentNameOf, kindsOfModel, apiOf } from "./kinds";

/** Inputs of {@link RequestBinding}: a class, or an existing Deployment object. */
export interface RequestBindingArgs extends BindingArgs {
  /** The model's name, which includes the API group. */
  model: string;
  request: DeepInput<BindingInputs["claim"]>;
  deploymentClass?: DeepInput<BucketClassCopy> | undefined;
  /** Additional `spec` fields of the Deployment object. */
  deploymentFields?: DeepInput<BucketFields> | undefined;
  /** Name of a static Deployment object. */
  existingDeploymentName?: pulumi.Input<string> | undefined;
}

/** Binds a DeploymentRequest to its Deployment object. */
export class RequestBinding extends DynamicResource {
  /** The request, with the UID that was recorded. */
  declare readonly request: pulumi.Output<BindingInputs["claim"]>;
  /** The class snapshot. Absent for a static Deployment. */
  declare readonly deploymentClass: pulumi.Output<BucketClassCopy>;
  declare readonly deploymentUid: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi/deployment:RequestBinding";

  constructor(name: string, args: RequestBindingArgs, opts?: pulumi.CustomResourceOptions) {
    const outputs = {
      deploymentUid: undefined,
      deploymentClass: undefined,
    };
    const props = { ...outputs, ...args };
    const file = "models/deployment/request-binding";
    const options = pulumi.mergeOptions({ deleteBeforeReplace: true }, opts);
    super("cosi/deployment", "RequestBinding", file, name, props, options);
  }
}

/** This model's names for the shared properties. They are stored in the state. */
const names = {
  claim: "request",
  bucketClass: "deploymentClass",
  existingBucketName: "existingDeploymentName",
  bucketFields: "deploymentFields",
  bucketName: "deploymentName",
  bucketUid: "deploymentUid",
};

export function createProvider(ctx: RunContext) {
  const logic = bindingProvider<{ model: string }>(ctx, {
    resource: "RequestBinding",
    ownKeys: ["model"],
    own: ({ model }) => ({ model }),
    apiOf: ({ model }) => apiOf(kindsOfModel(model).group),
    bucketNameOf: (_inputs, uid) => deploymentNameOf(uid),
  });

  return hosted(ctx, renamed(logic, names));
}

export const provider = createProvider(processContext);
