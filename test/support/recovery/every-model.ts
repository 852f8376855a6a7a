import * as model202002 from "../../../provider/models/cosi-2020-02/kinds";
import * as model202007 from "../../../provider/models/cosi-2020-07/kinds";
import * as deployment from "../../../provider/models/deployment/kinds";
import * as objectbucket from "../../../provider/models/objectbucket/kinds";
import * as objectstorage from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { crdsOf } from "../../../provider/resources/model-registry";
import { contractsUnderTest } from "../contracts-under-test";
import { provisioner } from "../cosi-2020-02";
import { StoringHandler } from "../models/cosi-2020-02/storing-handler";
import { StoringController } from "../models/cosi-2020-07/storing-controller";
import { FakeDriver } from "../fake-driver";
import { includesFrozenModels } from "../faults/sample";
import { StoringDriver } from "../models/objectstorage/storing-driver";

/** The CRDs that {@link program} installs. */
export const definitions = [
  objectstorage.modelName,
  objectbucket.modelName,
  deployment.modelNameOf(deployment.defaultGroup),
  ...(includesFrozenModels
    ? [model202007.modelNameOf("july.cosi.io"), model202002.modelNameOf("february.cosi.io")]
    : []),
].flatMap(crdsOf);

/** Starts one fake driver per contract. */
export async function startFakeDrivers() {
  return {
    store: await new StoringDriver().start(),
    db: await new StoringDriver(
      "db.example.com",
      new FakeDriver(contractsUnderTest.deployment.onWire),
    ).start(),
    july: await new StoringController().start(),
    february: await new StoringHandler().start(),
  };
}

export type FakeDrivers = Awaited<ReturnType<typeof startFakeDrivers>>;

/** A program with a `Delete` and a `Retain` bucket in each API model, and a static bucket. Each has a key. */
export function program(drivers: FakeDrivers): string {
  const endpoint = (name: keyof FakeDrivers): string =>
    `endpoint: ${JSON.stringify(drivers[name].fake.endpoint)}`;
  const current = `
import { Driver, objectstorage, objectbucket, deployment, cosi20200708 as july, cosi20200227 as february } from "pulumi-cosi";
const namespace = "shop";
const clusterUid = process.env.CLUSTER_UID;
const rotation = { trigger: process.env.ROTATION ?? "1" };
for (const model of [objectstorage, objectbucket, deployment]) model.install({ clusterUid });

const store = new Driver("store", { ${endpoint("store")} });
const db = new Driver("db", { ${endpoint("db")}, contract: "deployment.v1alpha1" });
const keys = new objectstorage.BucketAccessClass("keys", { driver: store, authenticationType: "Key" });
const logins = new deployment.DeploymentAccessClass("keys", { driver: db, authenticationType: "Key" });

function claim(name, source) {
  const bucketClaim = new objectstorage.BucketClaim(name, { namespace, protocols: ["S3"], ...source });
  new objectstorage.BucketAccess(name, { namespace, bucketClaim, bucketAccessClass: keys, credentialsSecretName: "cosi-" + name, rotation });
}

for (const policy of ["Delete", "Retain"]) {
  const name = policy.toLowerCase();
  const bucketClass = new objectstorage.BucketClass(name, { driver: store, deletionPolicy: policy });
  claim(name, { bucketClass });

  const deploymentClass = new deployment.DeploymentClass(name, { driver: db, deletionPolicy: policy });
  const deploymentRequest = new deployment.DeploymentRequest(name, { namespace, deploymentClass });
  new deployment.DeploymentAccess(name, { namespace, deploymentRequest, deploymentAccessClass: logins, credentialsSecretName: "db-" + name });

  const storageClass = new objectbucket.StorageClass(name, { driver: store, reclaimPolicy: policy });
  new objectbucket.ObjectBucketClaim(name, { namespace, storageClass, generateBucketName: name, rotation });

  if (policy === "Retain") {
    claim("static", { existingBucket: new objectstorage.Bucket("static", { bucketClass, existingBucketId: "archive", protocols: ["S3"] }) });
  }
}
`;
  const frozen = `
july.install({ clusterUid, group: "july.cosi.io" });
february.install({ clusterUid, group: "february.cosi.io", sourceSecretNamespace: namespace });
const julyStore = new Driver("july", { ${endpoint("july")}, contract: "cosi-2020-07", driverName: "shop/rgw.example.com" });
const februaryStore = new Driver("february", { ${endpoint("february")}, contract: "cosi-2020-02", driverName: "${provisioner}" });
const julyKeys = new july.BucketAccessClass("july-keys", { driver: julyStore, protocol: "s3" });

function request(name, source) {
  const bucketRequest = new july.BucketRequest(name, { namespace, protocol: "s3", ...source });
  new july.BucketAccessRequest(name, { namespace, bucketRequest, bucketAccessClass: julyKeys, accessSecretName: "july-" + name });
  return bucketRequest;
}

for (const policy of ["Delete", "Retain"]) {
  const name = policy.toLowerCase();
  const { bucketName } = request(name, {
    bucketPrefix: name,
    bucketClass: new july.BucketClass("july-" + name, { driver: julyStore, protocol: "s3", releasePolicy: policy }),
  });
  if (policy === "Retain") request("shared", { bucketInstanceName: bucketName });

  new february.Bucket(name, {
    namespace, requestProtocol: "s3", secretName: "february-" + name,
    bucketClass: new february.BucketClass("february-" + name, { driver: februaryStore, supportedProtocols: ["s3"], releasePolicy: policy }),
  });
}
`;
  return includesFrozenModels ? current + frozen : current;
}
