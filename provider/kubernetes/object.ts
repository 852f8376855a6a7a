/** Enough about a kind to build request paths without discovery. */
export interface KubernetesKind {
  /** `v1`, or `<group>/<version>`. */
  apiVersion: string;
  kind: string;
  /** The lower-case resource name in URLs. */
  plural: string;
}

/** Omit `namespace` for cluster-scoped objects. */
export interface ObjectReference {
  namespace?: string | null | undefined;
  name: string;
}

export interface OwnerReference {
  apiVersion: string;
  kind: string;
  name: string;
  uid: string;
  controller?: boolean;
  blockOwnerDeletion?: boolean;
}

export interface ObjectMetadata {
  name: string;
  namespace?: string;
  uid?: string;
  resourceVersion?: string;
  deletionTimestamp?: string;
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
  finalizers?: string[];
  ownerReferences?: OwnerReference[];
}

export interface KubernetesObject {
  apiVersion?: string;
  kind?: string;
  metadata: ObjectMetadata;
  [field: string]: unknown;
}

export const secretKind: KubernetesKind = { apiVersion: "v1", kind: "Secret", plural: "secrets" };
export const podKind: KubernetesKind = { apiVersion: "v1", kind: "Pod", plural: "pods" };
export const configMapKind: KubernetesKind = { apiVersion: "v1", kind: "ConfigMap", plural: "configmaps" };
export const namespaceKind: KubernetesKind = { apiVersion: "v1", kind: "Namespace", plural: "namespaces" };
export const serviceAccountKind: KubernetesKind = {
  apiVersion: "v1",
  kind: "ServiceAccount",
  plural: "serviceaccounts",
};
export const deploymentKind: KubernetesKind = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  plural: "deployments",
};
export const customResourceDefinitionKind: KubernetesKind = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  plural: "customresourcedefinitions",
};

/** `<kind> <namespace>/<name>`, for messages. */
export function describe(kind: KubernetesKind, reference: ObjectReference): string {
  return `${kind.kind} ${pathOf(reference)}`;
}

/** `<namespace>/<name>`, or only the name of a cluster-scoped object. */
export function pathOf(reference: ObjectReference): string {
  const { namespace = null, name } = reference;
  return namespace === null ? name : `${namespace}/${name}`;
}

export interface ObjectIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

/** Identifies an object in an annotation, and distinguishes it from a later object of the same name. */
export function identityString({ namespace, name, uid }: ObjectIdentity): string {
  return `${namespace}/${name}/${uid}`;
}

export function hasFinalizer(object: KubernetesObject | undefined, finalizer: string): boolean {
  return object?.metadata.finalizers?.includes(finalizer) === true;
}

export function hasAnnotation(object: KubernetesObject | undefined, key: string): boolean {
  return object?.metadata.annotations?.[key] !== undefined;
}
