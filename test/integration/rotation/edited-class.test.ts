import assert from "node:assert/strict";
import { stringsAt } from "../../../provider/kubernetes/fields";
import type { KubernetesKind } from "../../../provider/kubernetes/object";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { storageClassKind } from "../../../provider/models/objectbucket/kinds";
import { bucketAccessClassKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { readRecord } from "../../../provider/util/values";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { environmentOf } from "../../../tools/local/postgres-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { rowOf, runStatus, useLongLivedStatusDrivers } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import type { Declaration } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";
import { objectPermissions } from "../../support/stores/probes";

describe("the keys and their status after an edit of a class in direct mode, with a simulated engine", function () {
  const { driver, store, cluster, secrets, state, up, otherStack } = useSimulatedStack("minio");
  useLongLivedStatusDrivers();
  const namespace = "staging";
  const declare = (type: string, name: string, args: object) => ({ type, name, args });

  async function expect(verdict: string): Promise<string> {
    const result = await withEnvironment({ ...store().variables, ...cluster().variables }, async () =>
      runStatus(await state()),
    );
    assert.equal(`${result.code} ${rowOf(result, "app")["STATUS"] ?? result.err}`, verdict, result.out);
    return result.out;
  }

  /** The class `keys` starts with the default rights, which include writing. */
  async function narrowAndRotate(
    { apiVersion, plural }: KubernetesKind,
    readOnly: object,
    program: (rotation: object) => Declaration[],
  ): Promise<void> {
    const { issuer } = cluster();
    const classes = `/apis/${apiVersion}/${plural}`;
    await up(program({ trigger: 1 }));
    const original = readRecord(await issuer.send("GET", `${classes}/keys`));
    const metadata = { ...readRecord(original["metadata"]), resourceVersion: undefined };
    // The parameters of a StorageClass are immutable.
    await issuer.send("DELETE", `${classes}/keys`);
    await expect("0 key ok, class unknown");
    await issuer.send("POST", classes, { ...original, metadata, parameters: readOnly });
    assert.match(await expect("1 wider than class"), /class keys no longer gives: write.*rotation\.trigger/);
    await up(program({ trigger: 2 }));
    await expect("0 ok");
    await issuer.send("DELETE", `${classes}/keys`);
    await issuer.send("POST", classes, { ...original, metadata });
    await expect("0 ok");
  }

  const namedClassAccess = (rotation: object) => [
    declare("objectstorage.BucketClaim", "photos", {
      namespace,
      driver,
      bucketClassName: "gold",
      protocols: ["S3"],
    }),
    declare("objectstorage.BucketAccess", "app", {
      namespace,
      bucketClaim: { $resource: "photos" },
      bucketAccessClassName: "keys",
      credentialsSecretName: "app",
      rotation,
    }),
  ];
  const deployClasses = (parameters?: object) =>
    otherStack("cosi", [
      declare("objectstorage.BucketClass", "gold", { driver }),
      declare("objectstorage.BucketAccessClass", "keys", { driver, authenticationType: "Key", parameters }),
    ]);

  function setMode(accessMode: string): Promise<void> {
    const { apiVersion, plural } = bucketAccessClassKind;
    return cluster().request("PATCH", `/apis/${apiVersion}/${plural}/keys`, { parameters: { accessMode } });
  }

  it("limits the key of an access that moves and of a claim that rotates, without a refresh [DATA-014]", async () => {
    const { issuer } = cluster();
    const storageClasses = `/apis/${storageClassKind.apiVersion}/${storageClassKind.plural}`;
    const program = (bucketClaim: string, trigger: number) => [
      ...["photos", "films"].map((name) =>
        declare("objectstorage.BucketClaim", name, {
          namespace,
          driver,
          bucketClassName: "gold",
          bucketName: name,
          protocols: ["S3"],
        }),
      ),
      declare("objectstorage.BucketAccess", "moved", {
        namespace,
        bucketClaim: { $resource: bucketClaim },
        bucketAccessClassName: "keys",
        credentialsSecretName: "moved",
      }),
      declare("objectbucket.ObjectBucketClaim", "logs", {
        namespace,
        driver,
        storageClassName: "logs",
        bucketName: "logs",
        rotation: { trigger },
      }),
    ];
    /** What the keys in the two Secrets may do at the store. */
    async function permissions(bucket: string): Promise<string[][]> {
      const { server } = store();
      const data = async (name: string) => (await secrets()).get(`${namespace}/${name}`) ?? assert.fail(name);
      const info: unknown = JSON.parse((await data("moved"))["BucketInfo"] ?? "");
      const { accessKeyID = "", accessSecretKey = "" } = stringsAt(info, "spec", "secretS3");
      const { AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "" } = await data("logs");
      const keys = [
        { bucket, accessKeyId: accessKeyID, secretAccessKey: accessSecretKey },
        { bucket: "logs", accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY },
      ];
      return Promise.all(
        keys.map(async (key) => {
          await s3Client(server).putObject({ Bucket: key.bucket, Key: "seed", Body: "seed" });
          return objectPermissions({ ...server, ...key });
        }),
      );
    }
    const createStorageClass = (accessMode: string) =>
      issuer.send("POST", storageClasses, {
        metadata: { name: "logs" },
        provisioner: "cosi.objectbucket.io/s3.pulumi-cosi.dev",
        reclaimPolicy: "Retain",
        parameters: { accessMode },
      });

    await deployClasses({ accessMode: "rw" });
    await createStorageClass("rw");
    await up(program("photos", 0));
    assert.deepEqual(await permissions("photos"), Array(2).fill(["list", "get", "put", "delete"]));

    await setMode("ro");
    await issuer.send("DELETE", `${storageClasses}/logs`);
    await createStorageClass("ro");
    await up(program("films", 1));
    assert.deepEqual(await permissions("films"), Array(2).fill(["list", "get"]));

    // The fault would fail the first create, update or delete.
    const unchanged = await state();
    await up(program("films", 1), { stepFault: { at: 1 } });
    assert.deepEqual(await state(), unchanged);
  });

  it("reports a BucketAccess that can still write, until it is rotated", async () => {
    await deployClasses();
    await narrowAndRotate(bucketAccessClassKind, { accessMode: "ro" }, namedClassAccess);
  });

  it("agrees with the warning of an update, after a rotation has applied a wider class [DATA-014]", async () => {
    const warns = async (refresh: boolean) =>
      (await up(namedClassAccess({ trigger: 2 }), { refresh })).includes("differs from its class keys");
    await deployClasses({ accessMode: "ro" });
    await up(namedClassAccess({ trigger: 1 }));
    await setMode("rw");
    await up(namedClassAccess({ trigger: 2 }));
    // Until the refresh, the stack's copy of the class is still read-only.
    assert.deepEqual([await warns(false), await warns(true), await warns(false)], [false, false, false]);
    await expect("0 ok");
    await setMode("ro");
    assert.deepEqual([await warns(true), await warns(false)], [true, true]);
    await expect("1 wider than class");
  });

  it("reports an ObjectBucketClaim, but not the right that its additionalConfig adds", async () => {
    const additionalConfig = { prefix: "in/", allowBucketListing: "true" };
    await otherStack("rook", [
      declare("objectbucket.StorageClass", "keys", {
        driver,
        allowedAdditionalConfig: Object.keys(additionalConfig),
      }),
    ]);
    await narrowAndRotate(storageClassKind, { accessMode: "ro", prefix: "in/" }, (rotation) => [
      declare("objectbucket.ObjectBucketClaim", "app", {
        namespace,
        driver,
        storageClassName: "keys",
        bucketName: "photos",
        additionalConfig,
        allowedAdditionalConfig: Object.keys(additionalConfig),
        rotation,
      }),
    ]);
  });

  it("reports a DeploymentAccess", async () => {
    const postgres = await startLocalPostgres();
    const server = declare("Driver", "server", {
      command: ["deployment-driver-postgres"],
      contract: "deployment.v1alpha1",
      environment: environmentOf(postgres),
    });
    const onServer = { driver: { $resource: "server" } };
    try {
      await otherStack("databases", [
        server,
        declare("deployment.DeploymentClass", "gold", onServer),
        declare("deployment.DeploymentAccessClass", "keys", { ...onServer, authenticationType: "Key" }),
      ]);
      await narrowAndRotate(kindsOf(defaultGroup).deploymentAccessClass, { mode: "readonly" }, (rotation) => [
        server,
        declare("deployment.DeploymentRequest", "orders", {
          namespace,
          ...onServer,
          deploymentClassName: "gold",
        }),
        declare("deployment.DeploymentAccess", "app", {
          namespace,
          deploymentRequest: { $resource: "orders" },
          deploymentAccessClassName: "keys",
          credentialsSecretName: "app",
          rotation,
        }),
      ]);
    } finally {
      await postgres.stop();
    }
  });
});
