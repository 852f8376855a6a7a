import { targetOutput } from "../kubernetes/target";
import { stateFormat } from "../pulumi/state-format";
import type { DataObjectInputs } from "../kubernetes/data-object-format";

/** What is known of the object once it was written. */
export interface DataObjectRecord {
  uid: string | null;
  /** What a refresh found to be other than written. */
  drift?: string[] | null | undefined;
}

/** The inputs that all kinds have. */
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

/** What the state keeps of an object of any kind; each key is always there. */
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
