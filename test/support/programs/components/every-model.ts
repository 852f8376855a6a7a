import type { ComponentResourceOptions } from "@pulumi/pulumi";
import type * as cosiPackage from "../../../../index";

const endpoint = "unix:///run/cosi/cosi.sock";
const namespace = "shop";

/** Declares a class and a claim of every model, and claims of both controllers, without calling `install`. */
export function everyModel(cosi: typeof cosiPackage, name: string, opts: ComponentResourceOptions): void {
  const { objectstorage, objectbucket, deployment, cosi20200708: july, cosi20200227: february } = cosi;
  const driverOf = (
    contract: "cosi.v1alpha1" | "deployment.v1alpha1" | "cosi-2020-07" | "cosi-2020-02",
    driverName = "s3.example.com",
  ) => new cosi.Driver(`${name}-${contract}`, { endpoint, contract, driverName }, opts);

  const driver = driverOf("cosi.v1alpha1");
  const bucketClass = new objectstorage.BucketClass(name, { driver }, opts);
  new objectstorage.BucketClaim(name, { namespace, bucketClass, protocols: ["S3"] }, opts);
  const storageClass = new objectbucket.StorageClass(name, { driver }, opts);
  new objectbucket.ObjectBucketClaim(name, { namespace, storageClass, generateBucketName: name }, opts);
  const deploymentClass = new deployment.DeploymentClass(
    name,
    { driver: driverOf("deployment.v1alpha1") },
    opts,
  );
  new deployment.DeploymentRequest(name, { namespace, deploymentClass }, opts);

  // The request infers its class, of which the program must have only one.
  const ofJuly = { driver: driverOf("cosi-2020-07", "stores/s3.example.com"), protocol: "s3" };
  new july.BucketClass(name, { ...ofJuly, isDefaultBucketClass: true }, opts);
  new july.BucketRequest(name, { namespace, protocol: "s3" }, opts);
  const ofFebruary = new february.BucketClass(
    name,
    { driver: driverOf("cosi-2020-02"), supportedProtocols: ["s3"] },
    opts,
  );
  new february.Bucket(name, { namespace, requestProtocol: "s3", bucketClass: ofFebruary }, opts);

  new cosi.AppBucket(`${name}-driver`, { namespace, driver }, opts);
  new cosi.AppBucket(
    `${name}-cosi`,
    { namespace, bucketClassName: "gold", bucketAccessClassName: "keys" },
    opts,
  );
  new cosi.AppBucket(`${name}-rook`, { namespace, storageClassName: "rook" }, opts);
}
