import { groupedModel, kindsIn } from "../../lifecycle/group-of-model";

export const defaultGroup = "cosi.io";

/** Source: COSI proposal of 2020-02-27, Custom Resource Definitions. */
export function kindsOf(group: string) {
  return kindsIn(group, ["Bucket", "BucketContent", "BucketClass"]);
}

export type Kinds = ReturnType<typeof kindsOf>;

export const { modelNameOf, groupOfModel, kindsOfModel } = groupedModel("cosi-2020-02:", kindsOf);

/** The proposal's System Configuration leaves this name open. */
export const defaultSourceNamespace = "cosi-system";

/** On a BucketContent: `<namespace>/<name>/<uid>` of its Bucket. */
export const bucketAnnotation = "pulumi-cosi/bucket";
