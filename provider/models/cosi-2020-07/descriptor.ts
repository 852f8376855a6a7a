import type { ModelDescriptor } from "../descriptor";

export const descriptor: ModelDescriptor = {
  module: "cosi20200708",
  folder: "cosi-2020-07",
  storedName: "cosi-2020-07:",
  group: "cosi.io",
  sharedBucketModel: "cosi-2020-07:",
  components: {
    BucketClass: { role: "class" },
    BucketAccessClass: { role: "class" },
    Bucket: { role: "static", repeatsChild: true },
    BucketRequest: { role: "claim", policyInput: "releasePolicy" },
    BucketAccessRequest: { role: "access" },
  },
  resources: {
    "cosi/cosi20200708:AdminBucket": {
      writesObject: true,
      fields: {
        driver: ["provisioner"],
        anonymousMode: ["anonymousAccessMode"],
        bucketPolicy: ["parameters.bucketPolicy"],
      },
    },
    "cosi/cosi20200708:AccessRequestBinding": {},
    "cosi/cosi20200708:BucketBinding": {},
    "cosi/cosi20200708:DefaultClassGuard": {},
    "cosi/cosi20200708:RequestBinding": {},
  },
  kinds: {
    BucketClass: {
      deletionPolicy: ["releasePolicy"],
      driver: ["provisioner"],
      anonymousMode: ["anonymousAccessMode"],
      bucketPolicy: ["parameters.bucketPolicy"],
    },
    BucketAccessClass: { driver: ["provisioner"] },
    Bucket: {
      deletionPolicy: ["spec.releasePolicy"],
      driver: ["spec.provisioner"],
      anonymousMode: ["spec.anonymousAccessMode"],
      bucketPolicy: ["spec.parameters.bucketPolicy"],
    },
    BucketRequest: { secretNamespace: ["metadata.namespace"], secretRequires: ["spec.secretName"] },
    BucketAccess: { driver: ["spec.provisioner"] },
    BucketAccessRequest: {
      secretNamespace: ["metadata.namespace"],
      secretRequires: ["spec.accessSecretName"],
    },
  },
};
