import type { ModelDescriptor } from "../descriptor";

export const descriptor: ModelDescriptor = {
  module: "objectstorage",
  folder: "objectstorage-v1alpha1",
  storedName: "objectstorage.k8s.io/v1alpha1",
  group: "objectstorage.k8s.io",
  components: {
    BucketClass: { role: "class" },
    BucketAccessClass: { role: "class" },
    Bucket: { role: "static", repeatsChild: true },
    BucketMirror: { role: "static", kind: "Bucket", repeatsChild: true },
    BucketClaim: { role: "claim" },
    BucketAccess: { role: "access" },
  },
  resources: {
    "cosi/objectstorage:ClaimBinding": {},
    "cosi/controller:BucketClaim": {
      node: { role: "claim", kind: "BucketClaim" },
      manages: "data",
      writesObject: true,
      controlled: {},
      fields: { className: ["spec.bucketClassName"] },
    },
    "cosi/controller:BucketAccess": {
      node: { role: "access", kind: "BucketAccess" },
      manages: "account",
      writesObject: true,
      controlled: { secretName: ["workloadSecretName", "spec.credentialsSecretName"] },
      fields: { className: ["spec.bucketAccessClassName"], secretNamespace: ["namespace"] },
    },
  },
  // Programs can also write v1alpha2 objects themselves. Those have the class fields in `spec`, and `bucketClaims`.
  kinds: {
    BucketClass: {
      deletionPolicy: ["deletionPolicy", "spec.deletionPolicy"],
      driver: ["driverName", "spec.driverName"],
      bucketPolicy: ["parameters.bucketPolicy", "spec.parameters.bucketPolicy"],
    },
    BucketAccessClass: {
      driver: ["driverName", "spec.driverName"],
      accessParameters: ["parameters", "spec.parameters"],
    },
    Bucket: {
      deletionPolicy: ["spec.deletionPolicy"],
      existing: ["spec.existingBucketID"],
      driver: ["spec.driverName"],
      bucketPolicy: ["spec.parameters.bucketPolicy"],
    },
    BucketClaim: { className: ["spec.bucketClassName"] },
    BucketAccess: {
      className: ["spec.bucketAccessClassName"],
      secretNamespace: ["metadata.namespace"],
      secretRequires: ["spec.credentialsSecretName", "spec.bucketClaims"],
    },
  },
};
