import { create, read, remove, update } from "../bucket/lifecycle";
import { check, diff } from "../bucket/plan";
import type { BucketInputs, BucketOutputs } from "../bucket/state";
import { deploymentV1alpha1 } from "../../contracts/deployment-v1alpha1";
import { deploymentProperties } from "../../contracts/deployment-words";
import { withStoreRecord } from "../driver/store-record";
import { hosted, type WholeProvider } from "../../pulumi/hosted";
import { renamed } from "../../pulumi/renamed";
import { judgedByType } from "../../pulumi/inputs/type-validation";
import { configureKubernetes } from "../../kubernetes/target";

const core: WholeProvider<BucketInputs, BucketOutputs> = {
  configure: configureKubernetes,
  check: (olds, news) => Promise.resolve(check(olds, news, "cosi.Deployment")),
  diff: (_id, olds, news) => Promise.resolve(diff(olds, news)),
  create,
  read: (id, props) => read(id, props, deploymentV1alpha1.words),
  update,
  delete: remove,
};

/** Logic of `Deployment`, called by Pulumi's host: that of `Bucket` under other names. */
export const provider = hosted(
  judgedByType("Deployment", renamed(withStoreRecord(core), deploymentProperties)),
);
