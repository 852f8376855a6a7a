import { fieldAt } from "../../kubernetes/fields";
import type { KubernetesObject } from "../../kubernetes/object";
import { readRecord } from "../../util/values";

/** A class of any model, with its fields at the top level as in v1alpha1. OS2-014, OS2-015: v1alpha2 has them in `spec`. */
export function classFields(object: KubernetesObject): KubernetesObject {
  const isIam = fieldAt(object, "spec", "authenticationType") === "ServiceAccount";
  return { ...readRecord(object["spec"]), ...object, ...(isIam && { authenticationType: "IAM" }) };
}
