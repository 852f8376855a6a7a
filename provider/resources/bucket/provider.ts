import { create, read, remove, update } from "./lifecycle";
import { check, diff } from "./plan";
import type { BucketInputs, BucketOutputs } from "./state";
import { withStoreRecord } from "../driver/store-record";
import { hosted } from "../../pulumi/hosted";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { withSettings } from "./settings";

export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    withTypeValidation<BucketInputs, BucketOutputs>(
      "Bucket",
      withStoreRecord(
        ctx,
        withSettings(ctx, {
          configure: ctx.clusters.configure,
          check: (olds, news) => Promise.resolve(check(ctx, olds, news)),
          diff: (_id, olds, news) => Promise.resolve(diff(ctx, olds, news)),
          create: (inputs) => create(ctx, inputs),
          read: (id, props) => read(ctx, id, props),
          update: (id, olds, news) => update(ctx, id, olds, news),
          delete: (id, recorded) => remove(ctx, id, recorded),
        }),
      ),
    ),
  );
}

export const provider = createProvider(processContext);
