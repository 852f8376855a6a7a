import { create, read, remove, update } from "./lifecycle";
import { check, diff } from "./plan";
import type { BucketInputs, BucketOutputs } from "./state";
import { withStoreRecord } from "../driver/store-record";
import { hosted } from "../../pulumi/hosted";
import { judgedByType } from "../../pulumi/inputs/type-validation";
import { configureKubernetes } from "../../kubernetes/target";

/** Logic of `Bucket`, called by Pulumi's host. */
export const provider = hosted(
  judgedByType<BucketInputs, BucketOutputs>(
    "Bucket",
    withStoreRecord({
      configure: configureKubernetes,
      check: (olds, news) => Promise.resolve(check(olds, news)),
      diff: (_id, olds, news) => Promise.resolve(diff(olds, news)),
      create,
      read: (id, props) => read(id, props),
      update,
      delete: remove,
    }),
  ),
);
