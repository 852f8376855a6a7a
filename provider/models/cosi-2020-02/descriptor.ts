import type { ModelDescriptor } from "../descriptor";

export const descriptor: ModelDescriptor = {
  module: "cosi20200227",
  folder: "cosi-2020-02",
  storedName: "cosi-2020-02:",
  group: "cosi.io",
  components: {
    BucketClass: { role: "class" },
    Bucket: { role: "claim", repeatsChild: true, policyInput: "releasePolicy" },
  },
  resources: {
    "cosi/cosi20200227:BucketBinding": {
      node: { role: "secret", kind: "Secret" },
      writesSecret: "bucket",
      fields: { secretNamespace: ["bucket.namespace"] },
    },
    "cosi/cosi20200227:SourceSecret": {
      node: { role: "secret", kind: "Secret" },
      fields: { secretNamespace: ["namespace"] },
    },
    "cosi/cosi20200227:ContentBinding": {},
  },
  kinds: {
    BucketClass: {
      deletionPolicy: ["releasePolicy"],
      existing: ["bucketIdentifier"],
      driver: ["provisioner"],
      bucketPolicy: ["parameters.bucketPolicy"],
    },
    // The Secret's name is optional, so `requestProtocol` identifies this model's Bucket.
    Bucket: {
      secretNamespace: ["metadata.namespace"],
      secretRequires: ["spec.secretName", "spec.requestProtocol"],
    },
    BucketContent: {
      deletionPolicy: ["spec.releasePolicy"],
      driver: ["spec.provisioner"],
      bucketPolicy: ["spec.parameters.bucketPolicy"],
    },
  },
};
