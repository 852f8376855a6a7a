import { apiVersion } from "../../../../provider/models/objectbucket/kinds";
import type { Properties } from "../../lifecycle";
import { owner } from "../objectstorage/objects";

/** Valid inputs of the Claim provider, for tests of that provider alone. */
export function claimInputs(namespace: string, name: string, changes: Properties): Properties {
  return {
    owner,
    resource: name,
    namespace,
    name,
    storageClass: { name: `gold-${namespace}`, reclaimPolicy: "Delete", parameters: {} },
    storageClassName: `gold-${namespace}`,
    provisioner: "cosi.objectbucket.io/fake.example.com",
    driverName: "fake.example.com",
    naming: "prefixAndUid",
    preferBucketName: false,
    brownfield: false,
    allowedAdditionalConfig: ["maxObjects"],
    allowOperatorProvisioner: false,
    objectBucketName: `obc-${namespace}-${name}`,
    secretName: name,
    configMapName: name,
    dialect: "rook",
    adopt: false,
    takesBucket: false,
    ...changes,
  };
}

/** A claim as a user writes it, with every field of the API. */
export const claimSpec = {
  storageClassName: "gold",
  bucketName: "photos-7",
  generateBucketName: "photos",
  additionalConfig: { maxObjects: "1000", bucketPolicy: "" },
  objectBucketName: "obc-shop-photos",
};

const endpoint = {
  bucketHost: "s3.example.com",
  bucketPort: 8443,
  bucketName: "photos-7",
  region: "eu-1",
  subRegion: "",
  additionalConfig: { colour: "red" },
};
const additionalState = { cephUser: "store/eu:account=7", "cosi.bucketID": "id:7" };

/** An ObjectBucket with every field of the API, in both dialects. */
export const objectBucketSpec = {
  storageClassName: "gold",
  reclaimPolicy: "Retain",
  endpoint,
  additionalState,
  connection: { endpoint: { ...endpoint, ssl: true }, additionalState },
  claimRef: {
    apiVersion,
    kind: "ObjectBucketClaim",
    name: "photos",
    namespace: "shop",
    uid: "0b7e9a3c-1111-4000-8000-000000000001",
  },
};
