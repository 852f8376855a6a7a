import type { KubernetesKind } from "../../kubernetes/object";
import { groupedModel } from "../../lifecycle/group-of-model";

export const defaultGroup = "cosi.io";
const version = "v1alpha1";

/** Source: COSI proposal of 2020-02-27, Custom Resource Definitions. */
export interface Kinds {
  readonly group: string;
  readonly apiVersion: string;
  readonly bucket: KubernetesKind;
  readonly bucketContent: KubernetesKind;
  readonly bucketClass: KubernetesKind;
}

export function kindsOf(group: string): Kinds {
  const apiVersion = `${group}/${version}`;
  const kind = (name: string, plural: string): KubernetesKind => ({ apiVersion, kind: name, plural });
  return {
    group,
    apiVersion,
    bucket: kind("Bucket", "buckets"),
    bucketContent: kind("BucketContent", "bucketcontents"),
    bucketClass: kind("BucketClass", "bucketclasses"),
  };
}

export const { modelNameOf, groupOfModel, kindsOfModel } = groupedModel("cosi-2020-02:", kindsOf);

/** The proposal's System Configuration leaves this name open. */
export const defaultSourceNamespace = "cosi-system";

/** On a BucketContent: `<namespace>/<name>/<uid>` of its Bucket. */
export const bucketAnnotation = "pulumi-cosi/bucket";
