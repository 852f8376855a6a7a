import type { ModelDescriptor } from "../descriptor";

export const descriptor: ModelDescriptor = {
  module: "objectbucket",
  folder: "objectbucket",
  storedName: "objectbucket.io/v1alpha1",
  group: "objectbucket.io",
  // OBC-035, OBC-036: the provisioners of direct mode, Rook and NooBaa.
  provisioners: /objectbucket\.io\/|ceph\.rook\.io\/(bucket|object(-provisioner)?)$|(^|\.)noobaa\.io\/obc$/,
  components: {
    StorageClass: { role: "class" },
    ClaimUserRole: {},
    ObjectBucketClaim: { role: "claim", policyInput: "reclaimPolicy" },
  },
  resources: {
    "cosi/objectbucket:Claim": {
      writesObject: true,
      fields: { bucketPolicy: ["additionalConfig.bucketPolicy"], secretNamespace: ["namespace"] },
    },
    "cosi/objectbucket:AdoptedClaim": {},
    "cosi/objectbucket:ObjectBucketBinding": {},
    "cosi/controller:ObjectBucketClaim": {
      node: { role: "claim", kind: "ObjectBucketClaim" },
      manages: "data",
      writesObject: true,
      controlled: { parameters: ["spec.additionalConfig"], secretName: ["workloadSecretName", "name"] },
      fields: {
        className: ["spec.storageClassName"],
        bucketPolicy: ["spec.additionalConfig.bucketPolicy"],
        secretNamespace: ["namespace"],
      },
    },
  },
  kinds: {
    // A provisioner is not a driver name. The driver is checked on each claim's bucket.
    StorageClass: {
      deletionPolicy: ["reclaimPolicy"],
      deletesByDefault: ["reclaimPolicy"],
      existing: ["parameters.bucketName"],
      bucketPolicy: ["parameters.bucketPolicy"],
    },
    ObjectBucketClaim: {
      bucketPolicy: ["spec.additionalConfig.bucketPolicy"],
      secretNamespace: ["metadata.namespace"],
    },
    ObjectBucket: { deletionPolicy: ["spec.reclaimPolicy"] },
  },
};
