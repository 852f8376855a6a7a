import { create, read, update } from "./lifecycle";
import { remove } from "./remove";
import { withCheckedTerms, withGrantedTerms } from "./current-class";
import { diff } from "./diff";
import { withWaitingKeys } from "./waiting-keys";
import { check } from "./plan";
import type { AccessInputs } from "./inputs";
import type { AccessOutputs } from "./state";
import { withAccessRecord } from "./store-record";
import { withAppKey } from "../app-key";
import { withS3Validation } from "../driver/s3-requests";
import { withSecretTarget } from "../secret-target";
import { hosted } from "../../pulumi/hosted";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

/** The operations that `BucketAccess` and `DeploymentAccess` share. */
export function accessOperations(ctx: RunContext, resourceKind: string) {
  const operations = withAccessRecord(
    ctx,
    withWaitingKeys(ctx, {
      check: (olds, news) => Promise.resolve(check(ctx, olds, news, resourceKind)),
      diff: (_id, olds, news) => diff(ctx, withCheckedTerms(olds, news), news),
      create: (inputs) => create(ctx, inputs),
      read: (id, props) => read(ctx, id, props),
      update: async (_id, olds, news) => update(ctx, olds, withGrantedTerms(olds, news)),
      delete: (_id, outputs) => remove(ctx, outputs),
    }),
  );
  return withAppKey(ctx, (access) => ctx.accesses.of(access), operations);
}

export function createProvider(ctx: RunContext) {
  return hosted(
    ctx,
    withTypeValidation<AccessInputs, AccessOutputs>(
      "BucketAccess",
      withS3Validation(ctx, "access", withSecretTarget(ctx, accessOperations(ctx, "cosi.Bucket"))),
      {
        endpoint: "defaultEndpoint",
        region: "defaultRegion",
      },
    ),
  );
}

export const provider = createProvider(processContext);
