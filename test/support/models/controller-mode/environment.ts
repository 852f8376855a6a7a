import * as fs from "node:fs";
import * as path from "node:path";
import { loadYaml } from "@kubernetes/client-node";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { stringAt } from "../../../../provider/kubernetes/fields";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { modelName, storageClassKind } from "../../../../provider/models/objectbucket/kinds";
import {
  bucketAccessClassKind,
  bucketClassKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { createProvider } from "../../../../provider/resources/kubernetes/custom-resource-definitions";
import { RunContext } from "../../../../provider/run/context";
import { startLocalStore, type StoreName } from "../../../../tools/local/store";
import { Cluster } from "../../kubernetes/cluster";
import { startStoreDriver } from "../../stores/store-driver";
import { FakeRookProvisioner } from "./fake-rook-provisioner";
import { startRealOperator } from "./real-operator";
import { StandInController } from "./stand-in-controller";
import { operatorProvisioner, StandInOperator } from "./stand-in-operator";
import { kinds } from "./v1alpha2/crds";
import { Installation } from "./v1alpha2/installation";

const apiGroup = "rbac.authorization.k8s.io";
const kind = (name: string) => ({
  apiVersion: `${apiGroup}/v1`,
  kind: name,
  plural: `${name.toLowerCase()}s`,
});

export type ControllerEnvironment = Awaited<ReturnType<typeof startControllerEnvironment>>;

interface Options {
  /** @default "seaweedfs" */
  readonly storeName?: StoreName;
  /** Who serves ObjectBucketClaims. The real controller needs Go. @default "stand-in" */
  readonly operator?: "stand-in" | "real";
  /** The COSI API that the cluster starts with. `controller` serves v1alpha1, and `v1alpha2` the other. @default "v1alpha1" */
  readonly version?: "v1alpha1" | "v1alpha2";
  /** Adds the garbage collector and the clean-up of namespaces. @default only for the real operator */
  readonly controllerManager?: boolean;
}

/** A real API server, store and driver with a stand-in controller, and the classes `gold` (Delete), `safe` (Retain) and `keys`. */
export async function startControllerEnvironment({
  storeName = "seaweedfs",
  operator,
  version = "v1alpha1",
  // The real operator leaves a claim's Secret and ConfigMap to the garbage collector.
  controllerManager = operator === "real",
}: Options = {}) {
  // The store comes first, so that no server is left running if it is unavailable.
  const store = await startLocalStore(storeName);
  const cluster = await Cluster.start({ controllerManager });
  const { client } = cluster;
  const { kubeconfig } = cluster.plane;
  const [driver] = await Promise.all([
    startStoreDriver(store),
    version === "v1alpha1" ? cluster.installDefinitions() : undefined,
    createProvider(new RunContext()).create({ kubernetes: { kubeconfig }, model: modelName, owner: "admin" }),
  ]);
  const { name: driverName } = await driver.client.getInfo();
  for (const [name, policy] of Object.entries({ gold: "Delete", safe: "Retain" })) {
    if (version === "v1alpha1")
      await client.create(bucketClassKind, { metadata: { name }, driverName, deletionPolicy: policy });
    await client.create(storageClassKind, {
      metadata: { name },
      provisioner: operatorProvisioner,
      reclaimPolicy: policy,
    });
  }
  const provisioner = new FakeRookProvisioner(store, driver);
  const standInOperator = new StandInOperator(client, provisioner);
  const real =
    operator === "real" ? await startRealOperator(kubeconfig, provisioner, store.folder) : undefined;
  const controller = new StandInController(client, driver, real ? undefined : standInOperator);
  const v1alpha2 = new Installation({
    client,
    kubeconfig,
    driverName,
    driverEndpoint: driver.endpoint,
    folder: store.folder,
  });
  if (version === "v1alpha1") {
    await client.create(bucketAccessClassKind, {
      metadata: { name: "keys" },
      driverName,
      authenticationType: "Key",
    });
    await controller.start(kubeconfig);
  } else {
    await v1alpha2.installDefinitions();
    await v1alpha2.createClasses();
    await v1alpha2.start();
  }

  async function bindRole(user: string, namespace: string, rules: readonly object[]): Promise<void> {
    const metadata = { namespace, name: user === namespace ? "team" : user };
    await client.create(kind("Role"), { metadata, rules });
    await client.create(kind("RoleBinding"), {
      metadata,
      roleRef: { apiGroup, kind: "Role", name: metadata.name },
      subjects: [{ apiGroup, kind: "User", name: user }],
    });
  }

  /** Applies the shipped ClusterRole, and binds it to a user. That of `namespacedUser` has the namespace's name. */
  async function bindClusterReader(user: string): Promise<void> {
    const file = path.join(__dirname, "../../../../rbac/cluster-reader.yaml");
    const role = loadYaml<KubernetesObject>(fs.readFileSync(file, "utf8"));
    const { name } = role.metadata;
    if ((await client.get(kind("ClusterRole"), { name })) === undefined)
      await client.create(kind("ClusterRole"), role);
    await client.create(kind("ClusterRoleBinding"), {
      metadata: { name: user },
      roleRef: { apiGroup, kind: "ClusterRole", name },
      subjects: [{ apiGroup, kind: "User", name: user }],
    });
  }

  function kubeconfigOf(user: string): string {
    const config = JSON.parse(fs.readFileSync(kubeconfig, "utf8")) as { users: { user: object }[] };
    const users = config.users.map((entry) => ({ ...entry, user: { ...entry.user, as: user } }));
    const file = path.join(store.folder, `kubeconfig-${user}`);
    fs.writeFileSync(file, JSON.stringify({ ...config, users }), { mode: 0o600 });
    return file;
  }

  return {
    cluster,
    client,
    store,
    driver,
    driverName,
    controller,
    v1alpha2,
    provisioner,
    standInOperator,

    /** Creates an unbound Bucket object for existing data, as a platform team does. */
    createStaticBucket: (name: string, existingBucketID: unknown) =>
      client.create(bucketKind, {
        metadata: { name },
        spec: {
          existingBucketID,
          deletionPolicy: "Retain",
          driverName,
          bucketClassName: "safe",
          bucketClaim: {},
          protocols: ["S3"],
        },
      }),

    /** Creates a v1alpha2 Bucket object for existing data, which only the given claim can bind. */
    createStaticBucketFor: (
      name: string,
      existingBucketID: string,
      bucketClaimRef: { namespace: string; name: string },
      deletionPolicy = "Retain",
    ) =>
      client.create(kinds.bucket, {
        metadata: { name },
        spec: { existingBucketID, deletionPolicy, driverName, bucketClaimRef, protocols: ["S3"] },
      }),

    /** The key in a Secret that the sidecar of either version has written. */
    async key(namespace: string, name: string) {
      const data = decoded(secretFormat, await cluster.get(secretKind, name, namespace));
      if ("COSI_PROTOCOL" in data) {
        return {
          bucket: data["BUCKET_NAME"] ?? "",
          endpoint: data["AWS_ENDPOINT_URL"] ?? "",
          region: data["AWS_DEFAULT_REGION"] ?? "",
          accessKeyId: data["AWS_ACCESS_KEY_ID"] ?? "",
          secretAccessKey: data["AWS_SECRET_ACCESS_KEY"] ?? "",
        };
      }
      const info: unknown = JSON.parse(data["BucketInfo"] ?? "");
      const field = (key: string) => stringAt(info, "spec", "secretS3", key) ?? "";
      return {
        bucket: stringAt(info, "spec", "bucketID") ?? stringAt(info, "spec", "bucketName") ?? "",
        endpoint: field("endpoint"),
        region: field("region"),
        accessKeyId: field("accessKeyID"),
        secretAccessKey: field("accessSecretKey"),
      };
    },

    /** Returns the kubeconfig path of a user who can manage claims and accesses, and read Secrets and ConfigMaps, in one namespace. */
    async namespacedUser(namespace: string, read = ["get", "list", "watch"]): Promise<string> {
      const rules = [
        {
          apiGroups: ["objectstorage.k8s.io", "objectbucket.io"],
          resources: ["bucketclaims", "bucketaccesses", "objectbucketclaims"],
          verbs: [...read, "create", "patch", "delete"],
        },
        { apiGroups: [""], resources: ["secrets", "configmaps"], verbs: read },
      ];
      await bindRole(namespace, namespace, rules);
      return kubeconfigOf(namespace);
    },

    /** Returns the kubeconfig path of a user with all the rights that docs/permissions.md lists for a team. */
    async teamUser(user: string, namespaces: readonly string[]): Promise<string> {
      const manage = ["get", "list", "watch", "create", "patch", "delete"];
      const events = { apiGroups: [""], resources: ["events"], verbs: ["list"] };
      const rules = [
        { apiGroups: ["objectstorage.k8s.io"], resources: ["bucketclaims", "bucketaccesses"], verbs: manage },
        { apiGroups: [""], resources: ["secrets"], verbs: manage },
        { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
        events,
      ];
      for (const namespace of namespaces) await bindRole(user, namespace, rules);
      await bindRole(user, "default", [events]);
      await bindClusterReader(user);
      return kubeconfigOf(user);
    },

    bindClusterReader,

    async stop(): Promise<void> {
      await controller.setBehavior("stuck");
      await real?.stop();
      await v1alpha2.stop();
      await Promise.all([driver.stop(), store.stop(), cluster.stop()]);
    },
  };
}
