import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { databaseKeys } from "../../../components/secrets/database-keys";
import { valueWithoutDependencies as valueOf } from "../../../provider/pulumi/sdk-workarounds";
import { setMocks, withMocks } from "../../../testing";

describe("podInputs", () => {
  it("merges buckets, a database and the user's annotations, and lists each component once", async () => {
    await setMocks();
    await pulumi.runtime.runInPulumiStack(async () => {
      const namespace = "shop";
      const oidc = { issuer: "https://cluster.example.com", audience: "store" };
      const driver = new cosi.Driver("store", {
        s3: { endpoint: "https://minio.example.com", credentialsFromEnv: "STORE", oidc },
      });
      const postgres = new cosi.Driver("postgres", {
        endpoint: "unix:///run/db.sock",
        contract: "deployment.v1alpha1",
      });
      const photos = new cosi.AppBucket("photos", { namespace, driver, serviceAccountName: "web" });
      const logs = new cosi.AppBucketAccess("logs", {
        bucket: photos,
        serviceAccountName: "web",
        restartWorkloads: true,
      });
      const orders = new cosi.AppDatabase("orders", { namespace, driver: postgres, restartWorkloads: true });

      const merged = cosi.podInputs([photos, logs, orders, photos], {
        annotations: { team: pulumi.output("shop") },
      });
      const expected = pulumi.output({
        envFrom: ["photos", "logs", "orders"].map((name) => ({ secretRef: { name } })),
        podAnnotations: {
          team: "shop",
          "checksum.pulumi-cosi/photos": photos.checksum,
          "checksum.pulumi-cosi/logs": logs.checksum,
          "checksum.pulumi-cosi/orders": orders.checksum,
        },
        volumes: [photos.volumes[0], logs.volumes[0]],
        volumeMounts: [photos.volumeMounts[0], logs.volumeMounts[0]],
      });
      assert.deepEqual(await valueOf(pulumi.output(merged)), (await valueOf(expected)) ?? assert.fail());
      assert.equal(await pulumi.isSecret(pulumi.output(merged)), false);
    });
    await pulumi.runtime.disconnect();
  });

  it("keeps a volume that an apply adds to one bucket's list out of the other lists", async () => {
    await setMocks();
    await pulumi.runtime.runInPulumiStack(async () => {
      const args = {
        namespace: "shop",
        driver: new cosi.Driver("store", { endpoint: "unix:///run/s3.sock" }),
      };
      const [photos, logs] = [new cosi.AppBucket("photos", args), new cosi.AppBucket("logs", args)];
      await valueOf(photos.volumes.apply((volumes: object[]) => volumes.push({ name: "tmp", emptyDir: {} })));
      assert.deepEqual(await valueOf(pulumi.all([photos.volumeMounts, logs.volumes])), [[], []]);
    });
    await pulumi.runtime.disconnect();
  });

  it("mounts the CA of a database's logins once, and drops no other mount", async () => {
    const at = (name: string, mountPath: string) =>
      ({ envFrom: [], podAnnotations: {}, volumeMounts: [{ name, mountPath }] }) as never;
    const login = { PGHOST: "db", PGPORT: "5432", PGDATABASE: "orders", PGUSER: "u", PGPASSWORD: "p" };
    const postgres = { ...login, PGSSLMODE: "verify-full", DATABASE_URL: "postgresql://db/orders" };
    const { caFolder } = databaseKeys({ caBundle: "pem" }, { postgres });
    const { volumeMounts } = cosi.podInputs([
      at("orders", caFolder),
      at("reports", caFolder),
      at("photos", "/etc/keys"),
      at("logs", "/etc/keys"),
    ]);
    assert.deepEqual(
      (await valueOf(volumeMounts))?.map(({ name }) => name),
      ["reports", "photos", "logs"],
    );
  });

  it("adds a prefix to envFrom, but not an empty one, and lists the volumes of a component once", async () => {
    const logs = {
      envFrom: [{ secretRef: { name: "logs" } }],
      podAnnotations: {},
      volumes: [{ name: "token" }],
    } as never;
    const prefixed = { component: logs, prefix: "LOGS_" };
    const { envFrom, volumes } = cosi.podInputs([
      { component: logs, prefix: "" },
      prefixed,
      logs,
      { ...prefixed },
    ]);
    const secretRef = { name: "logs" };
    assert.deepEqual(await valueOf(envFrom), [{ secretRef }, { secretRef, prefix: "LOGS_" }]);
    assert.deepEqual(await valueOf(volumes), [{ name: "token" }]);
  });

  it("stops only for a bucket or database that no variable names", async () => {
    const stops: string[] = [];
    const mocks = withMocks();
    // The package's mocks would fail at the first stop.
    await pulumi.runtime.setMocks({
      call: (args) => mocks.call(args),
      newResource(args) {
        if (!args.type.endsWith("cosi:Stop")) return mocks.newResource(args);
        stops.push(JSON.stringify(args.inputs));
        return { id: args.name, state: {} };
      },
    });
    await pulumi.runtime.runInPulumiStack(async () => {
      const namespace = "shop";
      const driver = new cosi.Driver("store", {
        s3: { endpoint: "https://minio.example.com", credentialsFromEnv: "STORE" },
      });
      const postgres = new cosi.Driver("postgres", {
        endpoint: "unix:///run/db.sock",
        contract: "deployment.v1alpha1",
      });
      const bucket = (name: string, args: Partial<cosi.AppBucketArgs> = {}) =>
        new cosi.AppBucket(name, { namespace, driver, ...args });
      const database = (name: string, args: Partial<cosi.AppDatabaseArgs> = {}) =>
        new cosi.AppDatabase(name, { namespace, driver: postgres, ...args });
      const [uploads, logs] = [bucket("uploads", { bucketName: "uploads" }), bucket("logs")];
      const secretKeys = { S3_BUCKET: "bucketName" };
      const [named, alike] = [bucket("named", { secretKeys }), bucket("alike", { secretKeys })];
      const [orders, users] = [database("orders"), database("users")];
      const access = (name: string, args: Partial<cosi.AppBucketAccessArgs> = {}) =>
        new cosi.AppBucketAccess(name, { bucket: uploads, ...args });
      const prefixed = (component: cosi.AppComponent, prefix: string) => ({ component, prefix });
      const cases: [Parameters<typeof cosi.podInputs>[0], ...string[]][] = [
        [[uploads, logs], "logs > uploads"],
        [[uploads, orders, logs, users], "logs > uploads", "users > orders"],
        [[uploads, logs, named], "named > uploads", "named > logs"],
        [[named, alike], "alike > named"],
        [[bucket("keyed", { secretKeys: { KEY: "accessKeyId" } }), logs], "logs > keyed"],
        [[prefixed(uploads, "S3_"), prefixed(logs, "S3_")], "logs > uploads"],
        [[uploads, prefixed(logs, ""), named], "named > uploads"],
        [
          [
            uploads,
            bucket("elsewhere", { endpointOverride: "https://other.example.com", bucketName: "uploads" }),
          ],
          "elsewhere > uploads",
        ],
        [[uploads, orders]],
        [[uploads, prefixed(logs, "LOGS_")]],
        [[prefixed(uploads, ""), logs]],
        [[uploads, prefixed(logs, "")]],
        [[uploads, logs, prefixed(uploads, "UPLOADS_")]],
        [[named, logs]],
        [[bucket("url", { secretTemplates: { URL: "s3://{{bucketName | url}}" } }), logs]],
        [[database("reports", { secretKeys: { REPORTS_URL: "DATABASE_URL" } }), orders]],
        [[uploads, access("reader")]],
        [[logs, access("both", { additionalBuckets: [{ bucket: logs }] })]],
        [[uploads, bucket("adopted", { existingBucketId: "uploads" })]],
        [[orders, new cosi.AppDatabaseAccess("bi", { database: orders })]],
      ];
      /** @param read The property that the program uses. */
      const hiddenIn = async (entries: (typeof cases)[number][0], read: keyof cosi.PodInputs) => {
        const inputs = cosi.podInputs(entries);
        await valueOf(pulumi.output([inputs[read], inputs[read], inputs.podAnnotations, inputs.volumes]));
        const found = stops
          .splice(0)
          .join()
          .matchAll(/Secret of App\w+ (\w+) hides that of App\w+ (\w+)/g);
        return [...found].map(([, hider, hidden]) => `${hider} > ${hidden}`);
      };
      for (const [index, [entries, ...expected]] of cases.entries())
        assert.deepEqual(await hiddenIn(entries, "envFrom"), expected, `case ${index}`);
      assert.deepEqual(await hiddenIn([uploads, logs], "volumeMounts"), []);
    });
    await pulumi.runtime.disconnect();
  });

  it("rejects an entry with another key, or with a prefix that Kubernetes may reject", () => {
    const component = { envFrom: [], podAnnotations: {} };
    for (const [entry, expected] of [
      [{ component: "logs" }, /components\[0\]\.component is not an AppBucket/],
      [{ component, prefx: "A_" }, /unknown key "prefx"/],
      ...["1_", "A=", "A B", 1, pulumi.output("A_")].map(
        (prefix) => [{ component, prefix }, /\.prefix must be/] as const,
      ),
    ] as const)
      assert.throws(() => cosi.podInputs([entry as never]), expected);
  });

  it("rejects anything but a list of components and the option annotations", () => {
    assert.throws(() => cosi.podInputs({} as never), /InvalidArgument.*plain list/);
    assert.throws(() => cosi.podInputs([pulumi.output({}) as never]), /InvalidArgument.*components\[0\]/);
    assert.throws(
      () => cosi.podInputs([], { team: "shop" } as never),
      /InvalidArgument.*only option is annotations/,
    );
  });
});
