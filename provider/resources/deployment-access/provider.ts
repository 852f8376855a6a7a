import { create, read, remove, update } from "../bucket-access/lifecycle";
import { check, diff } from "../bucket-access/plan";
import type { AccessInputs } from "../bucket-access/inputs";
import type { AccessOutputs } from "../bucket-access/state";
import { deploymentProperties } from "../../contracts/deployment-words";
import { withStoreRecord } from "../driver/store-record";
import { hosted } from "../../pulumi/hosted";
import { renamed } from "../../pulumi/renamed";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

/** Logic of `DeploymentAccess`, called by Pulumi's host: that of `BucketAccess` under other names. */
export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    withTypeValidation(
      "DeploymentAccess",
      renamed(
        withStoreRecord<AccessInputs, AccessOutputs>(ctx, {
          configure: ctx.clusters.configure,
          check: (olds, news) => Promise.resolve(check(ctx, olds, news, "cosi.Deployment")),
          diff: (_id, olds, news) => Promise.resolve(diff(ctx, olds, news)),
          create: (inputs) => create(ctx, inputs),
          read: (id, props) => read(ctx, id, props),
          update: (id, olds, news) => update(ctx, id, olds, news),
          delete: (id, outputs) => remove(ctx, id, outputs),
        }),
        deploymentProperties,
      ),
    ),
  );
}

export const provider = createProvider(processContext);
