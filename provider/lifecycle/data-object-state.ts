import type { DataObjectInputs } from "../kubernetes/data-object-format";
import { targetOutput } from "../kubernetes/target";
import { stateFormat } from "../pulumi/state-format";

/** The outputs that a Secret or ConfigMap has in addition to its inputs. */
export interface DataObjectRecord {
  uid: string | null;
  /** Differences that the last refresh found. */
  drift?: string[] | null | undefined;
}

/** The inputs that Secret and ConfigMap share. */
export const dataObjectKeys = [
  "kubernetes",
  "namespace",
  "name",
  "owner",
  "data",
  "labels",
  "annotations",
  "finalizer",
] as const satisfies readonly (keyof DataObjectInputs)[];

export function dataObjectOutputs(outputs: DataObjectInputs & DataObjectRecord) {
  const { kubernetes, namespace, name, owner, data, labels, annotations, finalizer, uid, drift } = outputs;
  return {
    kubernetes: targetOutput(kubernetes),
    namespace,
    name,
    owner,
    data,
    labels: labels ?? null,
    annotations: annotations ?? null,
    finalizer: finalizer ?? null,
    uid,
    drift,
    schemaVersion: stateFormat,
  };
}
