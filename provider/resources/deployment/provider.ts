import { create, read, remove, update } from "../bucket/lifecycle";
import { check, diff } from "../bucket/plan";
import type { BucketInputs, BucketOutputs } from "../bucket/state";
import { deploymentV1alpha1 } from "../../contracts/v1alpha1-adapter";
import { deploymentProperties } from "../../contracts/traits";
import { withStoreRecord } from "../driver/store-record";
import { hosted } from "../../pulumi/hosted";
import { renamed } from "../../pulumi/renamed";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

/** The bucket provider with a deployment's property names. */
export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    withTypeValidation(
      "Deployment",
      renamed(
        withStoreRecord<BucketInputs, BucketOutputs>(ctx, {
          configure: ctx.clusters.configure,
          check: (olds, news) => Promise.resolve(check(ctx, olds, news, "cosi.Deployment")),
          diff: (_id, olds, news) => Promise.resolve(diff(ctx, olds, news)),
          create: (inputs) => create(ctx, inputs),
          read: (id, props) => read(ctx, id, props, deploymentV1alpha1.terms),
          update: (id, olds, news) => update(ctx, id, olds, news),
          delete: (id, recorded) => remove(ctx, id, recorded),
        }),
        deploymentProperties,
      ),
    ),
  );
}

export const provider = createProvider(processContext);
