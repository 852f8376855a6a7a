import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { kindsOf, modelNameOf } from "../../../../provider/models/cosi-2020-07/kinds";
import { readRecord } from "../../../../provider/util/values";
import type { Cluster } from "../../kubernetes/shared-cluster";
import { owner } from "../objectstorage/objects";
import { customResourceDefinitionsProvider as definitions } from "../../providers";

/** API model of the proposal of 2020-07-08 in its own group. */
export const model202007 = modelNameOf("cosi.io");
export const kinds = kindsOf("cosi.io");

/** Installs the six kinds, once per cluster. */
export async function installCrds202007({ target }: Cluster): Promise<void> {
  await definitions.create({ kubernetes: target, model: model202007, owner });
}

export const provisioner = "ceph-rgw/ceph-rgw.cosi.ceph.com";

/** A manually written Bucket with only the required fields. */
export const bucketSpec = {
  provisioner,
  permittedNamespaces: [],
  protocol: { protocolSignature: "s3", s3: { bucketName: "legacy" } },
} as const;

export function specOf(object: KubernetesObject | undefined): Record<string, unknown> {
  return readRecord(object?.["spec"]);
}
