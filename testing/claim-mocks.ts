import { stringAt, stringsAt } from "../provider/kubernetes/fields";
import { deploymentNameOf } from "../provider/models/deployment/kinds";
import { claimIdFor } from "../provider/models/objectbucket/claim-resolution";
import { claimIdOf, type ClaimInputs } from "../provider/models/objectbucket/claim-state";
import { generatedBucketName, objectBucketNameOf } from "../provider/models/objectbucket/names";
import { bucketNameOf, prefixedBucketName } from "../provider/models/objectstorage-v1alpha1/bucket-name";
import { digest, secretOutput } from "../provider/util/values";
import { grantedAt } from "./core-mocks";
import { store } from "./fake-backend";
import type { MockedResource, ResourceMock } from "./resource-mock";

/** A class or static bucket that the program names but does not declare. */
export const lookup: ResourceMock = ({ given, uid }) => {
  const name = stringAt(given, "name") ?? "";
  return {
    id: given["idField"] === undefined ? name : `${uid}/${name}`,
    ...(given["driverName"] === "" && { servedBy: "cosi.example.test" }),
    deletionPolicy: "Retain",
    authenticationType: "Key",
    parameters: null,
  };
};

export const claimBinding: ResourceMock = ({ given, uid }) => {
  const claimUid = stringAt(given, "claim", "uid") ?? uid;
  const prefix = stringAt(given, "bucketNamePrefix");
  const format = given["bucketNameFormat"] === "v0.2.0" ? "v0.2.0" : "v0.2.2";
  const generated =
    prefix === null
      ? bucketNameOf(format, claimUid, stringAt(given, "bucketClass", "name") ?? "")
      : prefixedBucketName(prefix, claimUid);
  return {
    id: stringAt(given, "existingBucketName") ?? stringAt(given, "requestedBucketName") ?? generated,
    bucketUid: uid,
  };
};

export const requestBinding: ResourceMock = ({ given, uid }) => ({
  id: stringAt(given, "existingDeploymentName") ?? deploymentNameOf(stringAt(given, "request", "uid") ?? uid),
  deploymentUid: uid,
});

export const objectBucketClaim: ResourceMock = ({ given, backend, uid }) => {
  const inputs = given as object as ClaimInputs;
  const { storageClass, storageClassName: name, adopt } = inputs;
  const found = storageClass ?? { name, reclaimPolicy: "Retain", parameters: {} };
  const id = claimIdFor(
    { ...inputs, generateBucketName: inputs.generateBucketName ?? inputs.name },
    found,
    uid,
  );
  if (adopt) backend.adoptedBuckets.set(uid, id.bucket);
  return {
    id: claimIdOf({ ...id, isExisting: id.isExisting || adopt }),
    ...(storageClass ? {} : { storageClass: found }),
    ...(inputs.additionalConfig ? {} : { additionalConfig: null }),
  };
};

export const adoptedClaim: ResourceMock = ({ name, given, backend }) => {
  const { accessKeyId, secretKey } = backend.keyOf(name);
  const { host, region } = store;
  const bucketName = backend.adoptedBuckets.get(stringAt(given, "claim", "uid") ?? "") ?? name;
  return {
    accountId: name,
    accessKeyId: secretOutput(accessKeyId),
    secretAccessKey: secretOutput(secretKey),
    secretData: secretOutput({ AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretKey }),
    configMapData: {},
    endpoint: { host, port: 443, ssl: true, bucketName, region, subRegion: "" },
    additionalState: {},
  };
};

export const controlledClaim: ResourceMock = ({ given, uid }) => {
  const bucketName = stringAt(given, "spec", "existingBucketName") ?? bucketNameOf("v0.2.2", uid, "");
  return { id: uid, bucketName, bucketId: bucketName };
};

/** The credentials that a controller writes to its Secret. */
function controlledCredentials({ given, backend, uid }: MockedResource) {
  const { accessKeyId, secretKey } = backend.keyOf(digest([uid, given["rotation"]]));
  const endpoint = stringAt(given, "endpoint") ?? store.endpoint;
  const s3 = { protocol: "S3", accessKeyId, accessSecretKey: secretKey, endpoint, region: store.region };
  const azure = { protocol: "Azure", accessKeyId: null, accessSecretKey: null, endpoint: null, region: null };
  const credentials =
    stringAt(given, "spec", "protocol") === "Azure"
      ? { ...azure, accessToken: secretKey, expiry: null }
      : { ...s3, accessToken: null, expiry: null };
  return {
    credentials: secretOutput(credentials),
    endpoint: credentials.endpoint,
    checksum: digest(credentials),
  };
}

export const controlledAccess: ResourceMock = (resource) => ({
  ...controlledCredentials(resource),
  id: resource.uid,
  accountId: `ba-${resource.uid}`,
  grantedAt,
  secretName: stringAt(resource.given, "spec", "credentialsSecretName"),
  authenticationType: stringAt(resource.given, "spec", "serviceAccountName") === null ? "Key" : "IAM",
});

export const controlledObjectBucketClaim: ResourceMock = (resource) => {
  const { given, uid } = resource;
  const { name = "", namespace = "", bucketName: chosen } = stringsAt(given);
  const { generateBucketName = name, bucketName: requested } = stringsAt(given, "spec");
  const bucketName = chosen ?? requested ?? generatedBucketName(generateBucketName, uid);
  return {
    ...controlledCredentials(resource),
    id: uid,
    bucketName,
    objectBucketName: objectBucketNameOf({ namespace, name }),
    configMapData: {
      BUCKET_NAME: bucketName,
      BUCKET_HOST: store.host,
      BUCKET_PORT: "443",
      BUCKET_REGION: store.region,
    },
  };
};
