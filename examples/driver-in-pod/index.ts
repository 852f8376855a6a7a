import * as cosi from "pulumi-cosi";
import { deployment, parameters } from "./ceph-driver";

// dependsOn makes Pulumi delete the Pod after the buckets and keys.
const driver = new cosi.Driver(
  "ceph",
  { pod: { namespace: "ceph-cosi", selector: "app=ceph-cosi" } },
  { dependsOn: deployment },
);

const bucketClass = new cosi.objectstorage.BucketClass("ceph", {
  driver,
  parameters,
  deletionPolicy: "Delete",
});
const bucketAccessClass = new cosi.objectstorage.BucketAccessClass("ceph-keys", {
  driver,
  parameters,
  authenticationType: "Key",
});

const photos = new cosi.objectstorage.BucketClaim("photos", {
  namespace: "default",
  bucketClass,
  protocols: ["S3"],
});
new cosi.objectstorage.BucketAccess("photos-rw", {
  namespace: "default",
  bucketClaim: photos,
  bucketAccessClass,
  credentialsSecretName: "photos-creds",
});
