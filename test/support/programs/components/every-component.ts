import type { ComponentResourceOptions, CustomResourceOptions, Resource } from "@pulumi/pulumi";
import type * as cosiPackage from "../../../../index";

/** Creates one of the package's resources with a given name and options. */
export interface ResourceFactory {
  /** The exported name, such as `objectstorage.BucketClaim`. */
  readonly what: string;
  /** Arguments that `ignoreChanges` may name, each with a value. */
  readonly ignorable: readonly string[];
  readonly create: (name: string, opts: ComponentResourceOptions & CustomResourceOptions) => Resource;
}

const namespace = "shop";
const metadata = ["labels", "annotations"];

/** The cluster settings that a component with an explicit Kubernetes provider needs. */
export interface ClusterSettings {
  readonly kubeconfig?: string;
}

/**
 * Factories for every component and every resource that needs no cluster. Their dependencies are created
 * here, without options.
 *
 * Only the package's types are imported, so that a test program can pass in its installed copy.
 */
export function everyComponent(
  cosi: typeof cosiPackage,
  clusterSettings: ClusterSettings = {},
): ResourceFactory[] {
  cosi.cosi20200227.install({ group: "february.cosi.io", ...clusterSettings });
  return [
    ...plainResources(cosi),
    ...objectstorage(cosi, clusterSettings),
    ...objectbucket(cosi, clusterSettings),
    ...deployment(cosi, clusterSettings),
    ...cosi20200708(cosi, clusterSettings),
    ...cosi20200227(cosi, clusterSettings),
  ];
}

const endpoint = "unix:///run/cosi/cosi.sock";

function plainResources(cosi: typeof cosiPackage): ResourceFactory[] {
  const driver = new cosi.Driver("of-plain", { endpoint });
  const postgres = new cosi.Driver("of-plain-deployments", { endpoint, contract: "deployment.v1alpha1" });
  const bucket = new cosi.Bucket("of-plain", { driver });
  const database = new cosi.Deployment("of-plain", { driver: postgres });
  return [
    {
      what: "Driver",
      ignorable: ["endpoint"],
      create: (name, opts) => new cosi.Driver(name, { endpoint }, opts),
    },
    {
      what: "Bucket",
      ignorable: ["deletionPolicy", "parameters"],
      create: (name, opts) => new cosi.Bucket(name, { driver, parameters: { tier: "hot" } }, opts),
    },
    {
      what: "BucketAccess",
      ignorable: ["bucket", "endpoint", "parameters", "region"],
      create: (name, opts) => new cosi.BucketAccess(name, { bucket, region: "eu-1" }, opts),
    },
    {
      what: "Deployment",
      ignorable: ["deletionPolicy", "deploymentContext", "parameters"],
      create: (name, opts) => new cosi.Deployment(name, { driver: postgres }, opts),
    },
    {
      what: "DeploymentAccess",
      ignorable: ["deployment", "parameters"],
      create: (name, opts) => new cosi.DeploymentAccess(name, { deployment: database }, opts),
    },
  ];
}

function objectstorage(cosi: typeof cosiPackage, clusterSettings: ClusterSettings): ResourceFactory[] {
  const model = cosi.objectstorage;
  const driver = new cosi.Driver("of-objectstorage", { endpoint });
  const bucketClass = new model.BucketClass("of-objectstorage", { ...clusterSettings, driver });
  const bucketAccessClass = new model.BucketAccessClass("of-objectstorage", {
    ...clusterSettings,
    driver,
    authenticationType: "Key",
  });
  const protocols = ["S3"];
  const bucketClaim = new model.BucketClaim("of-objectstorage", {
    ...clusterSettings,
    namespace,
    bucketClass,
    protocols,
  });
  return [
    {
      what: "objectstorage.BucketClass",
      ignorable: [...metadata, "deletionPolicy", "parameters"],
      create: (name, opts) => new model.BucketClass(name, { ...clusterSettings, driver }, opts),
    },
    {
      what: "objectstorage.BucketAccessClass",
      ignorable: [...metadata, "authenticationType", "parameters"],
      create: (name, opts) =>
        new model.BucketAccessClass(name, { ...clusterSettings, driver, authenticationType: "Key" }, opts),
    },
    {
      what: "objectstorage.BucketClaim",
      ignorable: [...metadata, "deletionPolicy", "protectData", "settings"],
      create: (name, opts) =>
        new model.BucketClaim(name, { ...clusterSettings, namespace, bucketClass, protocols }, opts),
    },
    {
      what: "objectstorage.Bucket",
      ignorable: [...metadata, "parameters", "settings"],
      create: (name, opts) =>
        new model.Bucket(
          name,
          { ...clusterSettings, bucketClass, existingBucketId: "archive", protocols },
          opts,
        ),
    },
    {
      what: "objectstorage.BucketMirror",
      ignorable: [...metadata, "bucketClassName", "protocols"],
      create: (name, opts) => new model.BucketMirror(name, { ...clusterSettings, driver }, opts),
    },
    {
      what: "objectstorage.BucketAccess",
      ignorable: [
        ...metadata,
        "endpoint",
        "region",
        "revokeNotFound",
        "rotation",
        "secretAnnotations",
        "secretLabels",
      ],
      create: (name, opts) =>
        new model.BucketAccess(
          name,
          { ...clusterSettings, namespace, bucketClaim, bucketAccessClass, credentialsSecretName: name },
          opts,
        ),
    },
  ];
}

function objectbucket(cosi: typeof cosiPackage, clusterSettings: ClusterSettings): ResourceFactory[] {
  const model = cosi.objectbucket;
  const driver = new cosi.Driver("of-objectbucket", { endpoint });
  const storageClass = new model.StorageClass("of-objectbucket", { ...clusterSettings, driver });
  const subjects = [{ kind: "Group", name: "web" }];
  return [
    {
      what: "objectbucket.StorageClass",
      ignorable: metadata,
      create: (name, opts) =>
        new model.StorageClass(name, { ...clusterSettings, driver, viewers: subjects }, opts),
    },
    {
      what: "objectbucket.ClaimUserRole",
      ignorable: [...metadata, "subjects"],
      create: (name, opts) =>
        new model.ClaimUserRole(name, { ...clusterSettings, namespace, subjects }, opts),
    },
    {
      what: "objectbucket.ObjectBucketClaim",
      ignorable: [
        ...metadata,
        "additionalConfig",
        "protectData",
        "reclaimPolicy",
        "revokeNotFound",
        "rotation",
        "settings",
      ],
      create: (name, opts) =>
        new model.ObjectBucketClaim(
          name,
          { ...clusterSettings, namespace, storageClass, generateBucketName: name },
          opts,
        ),
    },
  ];
}

function deployment(cosi: typeof cosiPackage, clusterSettings: ClusterSettings): ResourceFactory[] {
  const model = cosi.deployment;
  const driver = new cosi.Driver("of-deployment", { endpoint, contract: "deployment.v1alpha1" });
  const deploymentClass = new model.DeploymentClass("of-deployment", { ...clusterSettings, driver });
  const deploymentAccessClass = new model.DeploymentAccessClass("of-deployment", {
    ...clusterSettings,
    driver,
    authenticationType: "Key",
  });
  const deploymentRequest = new model.DeploymentRequest("of-deployment", {
    ...clusterSettings,
    namespace,
    deploymentClass,
  });
  return [
    {
      what: "deployment.DeploymentClass",
      ignorable: [...metadata, "deletionPolicy", "parameters"],
      create: (name, opts) => new model.DeploymentClass(name, { ...clusterSettings, driver }, opts),
    },
    {
      what: "deployment.DeploymentAccessClass",
      ignorable: [...metadata, "authenticationType", "parameters"],
      create: (name, opts) =>
        new model.DeploymentAccessClass(
          name,
          { ...clusterSettings, driver, authenticationType: "Key" },
          opts,
        ),
    },
    {
      what: "deployment.DeploymentRequest",
      ignorable: [...metadata, "deletionPolicy", "protectData", "readyTimeoutSeconds", "waitUntilReady"],
      create: (name, opts) =>
        new model.DeploymentRequest(name, { ...clusterSettings, namespace, deploymentClass }, opts),
    },
    {
      what: "deployment.Deployment",
      ignorable: [...metadata, "parameters"],
      create: (name, opts) =>
        new model.Deployment(
          name,
          { ...clusterSettings, deploymentClass, existingDeploymentId: "orders" },
          opts,
        ),
    },
    {
      what: "deployment.DeploymentAccess",
      ignorable: [...metadata, "revokeNotFound", "rotation", "secretAnnotations", "secretLabels"],
      create: (name, opts) =>
        new model.DeploymentAccess(
          name,
          {
            ...clusterSettings,
            namespace,
            deploymentRequest,
            deploymentAccessClass,
            credentialsSecretName: name,
          },
          opts,
        ),
    },
  ];
}

function cosi20200708(cosi: typeof cosiPackage, clusterSettings: ClusterSettings): ResourceFactory[] {
  const model = cosi.cosi20200708;
  const driverName = "stores/s3.example.com";
  const driver = new cosi.Driver("of-july", { endpoint, contract: "cosi-2020-07", driverName });
  const protocol = "s3";
  const bucketClass = new model.BucketClass("of-july", { ...clusterSettings, driver, protocol });
  const bucketAccessClass = new model.BucketAccessClass("of-july", { ...clusterSettings, driver, protocol });
  const bucketRequest = new model.BucketRequest("of-july", {
    ...clusterSettings,
    namespace,
    bucketClass,
    protocol,
  });
  return [
    {
      what: "cosi20200708.BucketClass",
      ignorable: [
        ...metadata,
        "additionalPermittedNamespaces",
        "anonymousAccessMode",
        "isDefaultBucketClass",
        "releasePolicy",
      ],
      create: (name, opts) =>
        new model.BucketClass(
          name,
          { ...clusterSettings, driver, protocol, isDefaultBucketClass: true },
          opts,
        ),
    },
    {
      what: "cosi20200708.BucketAccessClass",
      ignorable: [...metadata, "parameters", "policyActions"],
      create: (name, opts) =>
        new model.BucketAccessClass(name, { ...clusterSettings, driver, protocol }, opts),
    },
    {
      what: "cosi20200708.BucketRequest",
      ignorable: [...metadata, "deleteTimeoutSeconds", "protectData", "releasePolicy"],
      create: (name, opts) =>
        new model.BucketRequest(name, { ...clusterSettings, namespace, bucketClass, protocol }, opts),
    },
    {
      what: "cosi20200708.Bucket",
      ignorable: [...metadata, "anonymousAccessMode", "parameters", "permittedNamespaces"],
      create: (name, opts) =>
        new model.Bucket(
          name,
          {
            ...clusterSettings,
            driver,
            protocol: { s3: { bucketName: "archive" } },
            permittedNamespaces: [],
          },
          opts,
        ),
    },
    {
      what: "cosi20200708.BucketAccessRequest",
      ignorable: [...metadata, "revokeNotFound", "secretLabels"],
      create: (name, opts) =>
        new model.BucketAccessRequest(
          name,
          { ...clusterSettings, namespace, bucketRequest, bucketAccessClass, accessSecretName: name },
          opts,
        ),
    },
  ];
}

function cosi20200227(cosi: typeof cosiPackage, clusterSettings: ClusterSettings): ResourceFactory[] {
  const model = cosi.cosi20200227;
  const driverName = "s3.example.com";
  const driver = new cosi.Driver("of-february", { endpoint, contract: "cosi-2020-02", driverName });
  const supportedProtocols = ["s3"];
  const bucketClass = new model.BucketClass("of-february", {
    ...clusterSettings,
    driver,
    supportedProtocols,
  });
  return [
    {
      what: "cosi20200227.BucketClass",
      ignorable: [...metadata, "accessMode", "releasePolicy", "secretRef", "supportedProtocols"],
      create: (name, opts) =>
        new model.BucketClass(name, { ...clusterSettings, driver, supportedProtocols }, opts),
    },
    {
      what: "cosi20200227.Bucket",
      ignorable: [...metadata, "protectData", "releasePolicy", "revokeNotFound", "secretTimeout"],
      create: (name, opts) =>
        new model.Bucket(name, { ...clusterSettings, namespace, requestProtocol: "s3", bucketClass }, opts),
    },
  ];
}
