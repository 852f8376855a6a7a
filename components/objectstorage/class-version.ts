import type { KubernetesKind } from "../../provider/kubernetes/object";
import { apiVersion as v1alpha2 } from "../../provider/models/objectstorage-v1alpha2/kinds";
import type { ClassKind } from "../claimed/class-object";
import type { ObjectScope } from "../kubernetes/custom-resource";
import { ProblemError, quoted, validateNow } from "../kubernetes/validation";

/** A version of COSI's API. A cluster has only one of them. */
export type ClassApiVersion = "objectstorage.k8s.io/v1alpha1" | "objectstorage.k8s.io/v1alpha2";

/** Selects the API version of a class. */
export interface ClassVersionArgs {
  /**
   * The version of COSI's API that the cluster has. v1alpha2 (COSI v0.3.0-rc1, Beta) needs controller mode. Its classes
   * cannot be edited, so a change deletes and recreates the class. That does not affect existing buckets and keys.
   *
   * @default "objectstorage.k8s.io/v1alpha1"
   */
  apiVersion?: ClassApiVersion;
}

/** The kind of a class in the version that its arguments select. @internal */
export function classKind(scope: ObjectScope, args: ClassVersionArgs, kind: KubernetesKind): ClassKind {
  const apiVersion: unknown = args.apiVersion ?? kind.apiVersion;
  if (apiVersion === kind.apiVersion) return { kind, resourceType: "cosi.Bucket" };
  validateNow(scope, () => {
    if (apiVersion !== v1alpha2) {
      const given = typeof apiVersion === "string" ? JSON.stringify(apiVersion) : "not a plain string";
      throw new ProblemError(`apiVersion is ${given}. Use one of ${quoted([kind.apiVersion, v1alpha2])}.`);
    }
    if (scope.installation.mode === "controller") return;
    throw new ProblemError(
      `apiVersion is "${v1alpha2}", but direct mode writes no objects of that version, because no controller would ` +
        'read them. Set mode: "controller", or use an AppBucket with a driver, which needs no class.',
      "UnsupportedInMode",
    );
  });
  return { kind: { ...kind, apiVersion: v1alpha2 }, resourceType: "cosi.Bucket", isV1alpha2: true };
}
