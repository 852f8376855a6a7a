import { dynamicPrefix } from "../util/type-token";
import { descriptor as cosi202002 } from "./cosi-2020-02/descriptor";
import { descriptor as cosi202007 } from "./cosi-2020-07/descriptor";
import { descriptor as deployment } from "./deployment/descriptor";
import type { ComponentDescriptor, ModelDescriptor, ResourceDescriptor } from "./descriptor";
import { descriptor as objectbucket } from "./objectbucket/descriptor";
import { descriptor as objectstorage } from "./objectstorage-v1alpha1/descriptor";

export const descriptors: readonly ModelDescriptor[] = [
  objectstorage,
  objectbucket,
  deployment,
  cosi202007,
  cosi202002,
];

/** Prefix of the plugin's type tokens. */
export const pluginPrefix = "cosi:index:";

const driver = ["driver.driverName"];

/** These exist both as dynamic resources and in the plugin. */
const coreResources: ModelDescriptor["resources"] = {
  Driver: { node: { role: "driver", kind: "Driver" }, fields: { driver: ["driverName"] } },
  Bucket: {
    node: { role: "bucket", kind: "bucket" },
    manages: "data",
    fields: {
      driver,
      deletionPolicy: ["deletionPolicy"],
      existing: ["existingBucketId"],
      anonymousMode: ["anonymousAccess"],
      bucketPolicy: ["parameters.bucketPolicy", "settings.policy"],
      settings: ["settings"],
    },
  },
  BucketAccess: {
    node: { role: "access", kind: "account" },
    manages: "account",
    fields: {
      driver,
      targetDriver: ["bucket.driver.driverName"],
      additionalBuckets: ["additionalBuckets"],
      accessParameters: ["parameters"],
      serviceAccount: ["serviceAccount"],
    },
  },
  Deployment: {
    node: { role: "bucket", kind: "deployment" },
    manages: "data",
    fields: {
      driver,
      deletionPolicy: ["deletionPolicy"],
      existing: ["existingDeploymentId"],
      dropOnDelete: ["dropOnDelete"],
    },
  },
  DeploymentAccess: {
    node: { role: "access", kind: "account" },
    manages: "account",
    fields: { driver, targetDriver: ["deployment.driver.driverName"] },
  },
};

const sharedResources: ModelDescriptor["resources"] = {
  "cosi/kubernetes:Secret": {
    node: { role: "secret", kind: "Secret" },
    writesSecret: "access",
    fields: { secretNamespace: ["namespace"] },
  },
  "cosi/kubernetes:ConfigMap": { node: { role: "secret", kind: "ConfigMap" } },
  "cosi/kubernetes:CustomResourceDefinitions": {},
  "cosi/kubernetes:DeletionGuard": {},
  "cosi/kubernetes:Lookup": {},
  "cosi:RetainNotice": {},
  "cosi:SettingsNotice": {},
  "cosi:Stop": {},
  "cosi/kubernetes:NameGuard": {},
  "cosi/kubernetes:WorkloadAnchor": {},
};

/** The package's dynamic and plugin resources, by type token. */
export const resourceTypes: ReadonlyMap<string, ResourceDescriptor> = new Map([
  ...withPrefix(`${dynamicPrefix}cosi:`, coreResources),
  ...withPrefix(pluginPrefix, coreResources),
  ...withPrefix(dynamicPrefix, sharedResources),
  ...descriptors.flatMap(({ resources }) => withPrefix(dynamicPrefix, resources)),
]);

/** Components without a Kubernetes object of their own. Tools look at their children. */
const appComponents: ModelDescriptor["components"] = {
  AppBucket: {},
  AppBucketAccess: {},
  AppDatabase: {},
  AppDatabaseAccess: {},
};

/** The package's components, by type token. */
export const componentTypes: ReadonlyMap<string, ComponentDescriptor> = new Map([
  ...withPrefix(pluginPrefix, appComponents),
  ...descriptors.flatMap(({ module, components }) => withPrefix(`cosi:${module}:`, components)),
]);

/** True for the `App*` components, each of which has one key and writes it to one Secret. */
export function isAppComponent(type: string): boolean {
  return type.startsWith(pluginPrefix) && componentTypes.has(type);
}

/** The last part of a type token, such as `BucketClaim`. */
export function typeName(type: string): string {
  return type.slice(type.lastIndexOf(":") + 1);
}

function withPrefix<Value>(prefix: string, values: Readonly<Record<string, Value>>): [string, Value][] {
  return Object.entries(values).map(([name, value]) => [prefix + name, value]);
}
