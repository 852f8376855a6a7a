import assert from "node:assert/strict";
import { rootCertificates } from "node:tls";
import { setImmediate } from "node:timers/promises";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../index";
import { resourceTypes } from "../../provider/models/descriptors";
import { dynamicPrefix } from "../../provider/util/type-token";
import { plainProperties, readRecord } from "../../provider/util/values";
import { setMocks, type OwnMocks } from "../../testing";
import { resourceMocks } from "../../testing/resource-mocks";
import { everyComponent } from "../support/programs/components/every-component";
import { errorWith } from "../support/errors";
import { printed } from "../support/lifecycle";

const { objectstorage, objectbucket, deployment, cosi20200708: api202007, cosi20200227: api202002 } = cosi;
const namespace = "shop";
const protocols = ["S3"];
const mode = "controller";
const s3 = { endpoint: "https://minio.example.com", credentialsFromEnv: "MINIO" };
const endpoint = "unix:///run/cosi/cosi.sock";

/** Runs a program, and returns the values of the outputs of the resources that it returns. */
async function outputsOf(program: () => pulumi.Resource[]): Promise<Record<string, unknown>[]> {
  const results: Record<string, unknown>[] = [];
  const failures: unknown[] = [];
  const note = (error: unknown) => failures.push(error);
  process.on("unhandledRejection", note);
  try {
    await pulumi.runtime.runInPulumiStack(() => {
      for (const resource of program()) {
        const values: Record<string, unknown> = {};
        results.push(values);
        for (const [key, output] of Object.entries(resource)) {
          if (!pulumi.Output.isInstance(output) || key.startsWith("__")) continue;
          values[key] = "unresolved";
          output.apply((value) => (values[key] = value));
        }
      }
      return Promise.resolve();
    });
    await pulumi.runtime.disconnect();
    await setImmediate();
  } finally {
    process.off("unhandledRejection", note);
  }
  if (failures.length > 0) throw failures[0];
  return results;
}

/** Core resources also expose their optional inputs, so only IDs, names and keys must have a value. */
function missingOutputs(results: Record<string, unknown>[]): string[] {
  assert.ok(results.length > 0);
  return results.flatMap(({ urn, ...outputs }) =>
    Object.entries(outputs)
      .filter(
        ([key, value]) =>
          value === "unresolved" || (value === undefined && /(Id|Name|Key|checksum)$/.test(key)),
      )
      .map(([key]) => `${String(urn)}: ${key}`),
  );
}

class OtherResource extends pulumi.CustomResource {}

function quickstart(): pulumi.Resource[] {
  const driver = new cosi.Driver("store", { s3 });
  const bucketClass = new objectstorage.BucketClass("gold", { driver });
  const bucketAccessClass = new objectstorage.BucketAccessClass("keys", {
    driver,
    authenticationType: "Key",
  });
  const bucketClaim = new objectstorage.BucketClaim("photos", {
    namespace,
    bucketClass,
    protocols,
    bucketName: "shop-photos",
  });
  const access = { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "creds" };
  return [
    bucketClaim,
    new objectstorage.BucketAccess("photos", { ...access, extraKeys: ["aws-environment"] }),
  ];
}

function appBuckets(): pulumi.Resource[] {
  const driver = new cosi.Driver("store", { s3 });
  const photos = new cosi.AppBucket("photos", { namespace, driver, bucketName: "shop-photos" });
  const logs = new cosi.AppBucket("logs", { namespace, driver });
  return [
    photos,
    logs,
    new cosi.AppBucketAccess("reader", { bucket: photos, additionalBuckets: [{ bucket: logs }] }),
    new cosi.AppBucketAccess("archiver", { namespace, bucket: new cosi.Bucket("archive", { driver }) }),
    new cosi.AppBucket("claimed", { namespace, bucketClassName: "gold", bucketAccessClassName: "keys" }),
    new cosi.AppBucket("rook", { namespace, storageClassName: "rook" }),
  ];
}

function appDatabase(args = {}): [cosi.AppDatabase, cosi.AppDatabaseAccess] {
  const driver = new cosi.Driver("postgres", { endpoint, contract: "deployment.v1alpha1" });
  const database = new cosi.AppDatabase("orders", {
    namespace,
    driver,
    secretKeys: { DB_USER: "PGUSER" },
    ...args,
  });
  return [database, new cosi.AppDatabaseAccess("reports", { database, accessMode: "ro" })];
}

function controllerMode(): pulumi.Resource[] {
  const bucketClaim = new objectstorage.BucketClaim("photos", {
    mode,
    namespace,
    bucketClassName: "gold",
    protocols,
  });
  const access = { namespace, bucketClaim, bucketAccessClassName: "keys" };
  const claim = { mode, namespace, storageClassName: "rook" } as const;
  return [
    bucketClaim,
    new objectstorage.BucketAccess("plain", { ...access, credentialsSecretName: "plain" }),
    new objectstorage.BucketAccess("env", {
      ...access,
      credentialsSecretName: "env",
      extraKeys: ["aws-environment"],
    }),
    new objectbucket.ObjectBucketClaim("logs", { ...claim, generateBucketName: "logs" }),
    new objectbucket.ObjectBucketClaim("own", { ...claim, bucketName: "own-logs", secretName: "own-app" }),
  ];
}

function classesByName(): pulumi.Resource[] {
  const driver = new cosi.Driver("store", { endpoint });
  const postgres = new cosi.Driver("postgres", { endpoint, contract: "deployment.v1alpha1" });
  const driver202007 = new cosi.Driver("july", {
    endpoint,
    contract: "cosi-2020-07",
    driverName: "stores/s3.example.com",
  });
  const driver202002 = new cosi.Driver("february", {
    endpoint,
    contract: "cosi-2020-02",
    driverName: "s3.example.com",
  });
  api202002.install({ group: "february.cosi.io" });
  const bucketClaim = new objectstorage.BucketClaim("photos", {
    namespace,
    driver,
    bucketClassName: "gold",
    protocols,
  });
  const deploymentRequest = new deployment.DeploymentRequest("orders", {
    namespace,
    driver: postgres,
    deploymentClassName: "small",
  });
  const bucketRequest = new api202007.BucketRequest("films", {
    namespace,
    driver: driver202007,
    protocol: "s3",
    bucketClassName: "gold",
  });
  const claim = { namespace, driver, storageClassName: "rook" };
  return [
    bucketClaim,
    new objectstorage.BucketClaim("archive", { namespace, driver, existingBucketName: "archive", protocols }),
    new objectstorage.BucketAccess("photos", {
      namespace,
      bucketClaim,
      bucketAccessClassName: "keys",
      credentialsSecretName: "photos",
    }),
    new objectbucket.ObjectBucketClaim("logs", { ...claim, generateBucketName: "logs" }),
    new objectbucket.ObjectBucketClaim("old", { ...claim, bucketName: "old-logs", adopt: true }),
    new deployment.DeploymentAccess("orders", {
      namespace,
      deploymentRequest,
      deploymentAccessClassName: "admins",
      credentialsSecretName: "orders",
    }),
    new api202007.BucketAccessRequest("films", {
      namespace,
      bucketRequest,
      bucketAccessClassName: "keys",
      accessSecretName: "films",
    }),
    new api202002.Bucket("music", {
      namespace,
      driver: driver202002,
      requestProtocol: "s3",
      bucketClassName: "gold",
    }),
    new api202002.Bucket("static", { namespace, requestProtocol: "s3", bucketClassName: "static" }),
  ];
}

const programs = {
  "every component": () =>
    everyComponent(cosi).map(({ what, create: make }) => make(what.replace(/\W/, "-").toLowerCase(), {})),
  "the quickstart": quickstart,
  "AppBucket with each source": appBuckets,
  AppDatabase: appDatabase,
  "controller mode": controllerMode,
  "classes by name": classesByName,
};

describe("pulumi-cosi/testing", () => {
  it("names Kubernetes objects as the provider does", async () => {
    await setMocks();
    const { Namespace, ConfigMap } = k8s.core.v1;
    const objects = await outputsOf(() => [
      new Namespace("shop"),
      new Namespace("given", { metadata: { name: "exact" } }),
      new ConfigMap("prefixed", { metadata: { generateName: "job-" } }),
      ConfigMap.get("read", "shop/settings"),
    ]);
    const names = objects.map(({ metadata }) => readRecord(metadata)["name"]);
    assert.match(names.join(" "), /^shop-[\da-f]{8} exact job-\w{5} settings$/);
  });

  /** The data of each Secret that the program writes, by name. */
  async function secretsOf(program: () => pulumi.Resource[], own: OwnMocks = {}) {
    const secrets: Record<string, Record<string, unknown>> = {};
    await setMocks({
      newResource(args) {
        const { name, data } = plainProperties(readRecord(args.inputs));
        if (args.type.endsWith(":Secret")) secrets[String(name)] = readRecord(data);
        return own.newResource?.(args);
      },
    });
    await outputsOf(program);
    return secrets;
  }

  for (const [title, program] of Object.entries(programs)) {
    it(`resolves the outputs of ${title}`, async () => {
      const secrets: [string, unknown][] = [];
      await setMocks({
        newResource({ type, name, inputs }) {
          if (type.endsWith("Secret")) secrets.push([name, plainProperties(readRecord(inputs))["data"]]);
          return undefined;
        },
      });
      assert.deepEqual(missingOutputs(await outputsOf(program)), []);
      assert.ok(secrets.length > 0);
      assert.deepEqual(
        secrets.filter(([, data]) => Object.keys(readRecord(data)).length === 0),
        [],
      );
    });
  }

  it("has a mock for every dynamic resource of the models", () => {
    const types = [...resourceTypes.keys()].filter((type) => type.startsWith(dynamicPrefix));
    assert.ok(types.length > 15);
    assert.deepEqual(
      types.filter((type) => !resourceMocks.has(type.slice(dynamicPrefix.length))),
      [],
    );
  });

  it("gives each access its own key, which is the same in every run", async () => {
    const secrets = await secretsOf(appBuckets);
    assert.equal(secrets["photos"]?.["BUCKET_NAME"], "shop-photos");
    assert.equal(secrets["reader"]?.["BUCKET_NAME_LOGS"], secrets["logs"]?.["BUCKET_NAME"]);
    assert.equal(new Set(Object.values(secrets).map((data) => data["AWS_ACCESS_KEY_ID"])).size, 6);
    assert.deepEqual(await secretsOf(appBuckets), secrets);
  });

  it("writes the prefix of a class to the Secrets of both kinds of claim", async () => {
    const secrets = await secretsOf(() => {
      const driver = new cosi.Driver("store", { s3 });
      const parameters = { prefix: "team-a/" };
      const options = { namespace, secretLayouts: ["thanos" as const] };
      const bucketClass = new objectstorage.BucketClass("gold", { driver });
      const keys = { driver, authenticationType: "Key", parameters } as const;
      return [
        new objectstorage.BucketAccess("photos", {
          ...options,
          bucketClaim: new objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols }),
          bucketAccessClass: new objectstorage.BucketAccessClass("keys", keys),
          credentialsSecretName: "photos",
          extraKeys: ["aws-environment"],
        }),
        new cosi.objectbucket.ObjectBucketClaim("logs", {
          ...options,
          name: "logs",
          generateBucketName: "logs",
          storageClass: new cosi.objectbucket.StorageClass("narrow", { driver, parameters }),
        }),
      ];
    });
    assert.equal(secrets["photos"]?.["BUCKET_PREFIX"], "team-a/");
    assert.equal(secrets["photos"]["S3_ENDPOINT_URL"], "https://s3.example.test");
    for (const name of ["photos", "logs"])
      assert.match(String(secrets[name]?.["objstore.yml"]), /^prefix: "team-a"$/m, name);
  });

  it("hands out the Driver's clientEndpoint and region", async () => {
    const clientEndpoint = "http://minio.storage.svc:9000";
    const { photos } = await secretsOf(() => {
      const driver = new cosi.Driver("store", { s3: { ...s3, clientEndpoint, region: "eu-1" } });
      return [new cosi.AppBucket("photos", { namespace, driver })];
    });
    assert.deepEqual([photos?.["S3_ENDPOINT_URL"], photos?.["AWS_REGION"]], [clientEndpoint, "eu-1"]);
  });

  it("blames the component's name for an invalid default name of its Secret", async () => {
    const secrets = await secretsOf(() => {
      const args = { namespace, driver: new cosi.Driver("store", { s3 }) };
      assert.throws(
        () => new cosi.AppBucket("userFiles", args),
        errorWith("InvalidArgument", "The component's name", "Set secretName"),
      );
      return [new cosi.AppBucket("userUploads", { ...args, secretName: "uploads" })];
    });
    assert.deepEqual(Object.keys(secrets), ["uploads"]);
  });

  it("keeps keys secret", async () => {
    await setMocks();
    const bucket = new cosi.Bucket("photos", { driver: new cosi.Driver("store", { s3 }) });
    const access = new cosi.BucketAccess("photos", { bucket });
    const outputs = [access.accessSecretKey, access.credentials, access.region];
    assert.deepEqual(await Promise.all(outputs.map((output) => pulumi.isSecret<unknown>(output))), [
      true,
      true,
      false,
    ]);
  });

  it("returns an existing account's key as secretAccessKey, which an exported access does not list", async () => {
    await setMocks();
    const bucket = new cosi.Bucket("photos", { driver: new cosi.Driver("store", { s3 }) });
    const existingAccount = { accountId: "shop", accessKeyId: "AKIA", secretAccessKey: "s3cr3t" };
    const access = new cosi.BucketAccess("photos", { bucket, existingAccount });
    assert.equal(await new Promise((resolve) => access.secretAccessKey.apply(resolve)), "s3cr3t");
    assert.equal(await pulumi.isSecret(access.secretAccessKey), true);
    // A new property would change the outputs of a stack that exports the resource.
    assert.ok(!Object.keys(access).includes("secretAccessKey"));
  });

  it("combines with mocks that return every input, and applies their overrides", async () => {
    const secrets = await secretsOf(quickstart, {
      newResource: ({ type, name, inputs }) => ({
        id: `${name}_id`,
        state: { ...readRecord(inputs), ...(type.endsWith("cosi:BucketAccess") ? { region: "eu-7" } : {}) },
      }),
    });
    const { AWS_REGION, BucketInfo } = secrets["creds"] ?? {};
    assert.equal(AWS_REGION, "eu-7");
    assert.match(String(BucketInfo), /"bucketName":"shop-photos"/);
  });

  it("leaves other resources and calls to the test's own mocks", async () => {
    await setMocks({
      newResource: ({ name }) =>
        name === "jobs" ? { id: "queue-1", state: { url: "https://queue" } } : undefined,
      call: ({ token }) => ({ token }),
    });
    const queue = (name: string) => new OtherResource("aws:sqs/queue:Queue", name, { url: "given" });
    const results = await outputsOf(() => [queue("jobs"), queue("other")]);
    assert.deepEqual(
      results.map(({ id, url }) => [id, url]),
      [
        ["queue-1", "https://queue"],
        ["other-id", "given"],
      ],
    );
    assert.deepEqual(await pulumi.runtime.invoke("aws:index:getRegion", {}), {
      token: "aws:index:getRegion",
    });
  });

  it("puts the databaseName of an AppDatabase into its Secret, which the settings do not change", async () => {
    const named = await secretsOf(() => appDatabase({ databaseName: "shop" }));
    assert.equal(named["orders"]?.["PGDATABASE"], "shop");
    const settings = { extensions: ["vector"], connectionLimit: 20, dropOnDelete: true };
    assert.deepEqual(await secretsOf(() => appDatabase(settings)), await secretsOf(appDatabase));
  });

  it("puts existingDatabase into the Secrets of a database and its access", async () => {
    const declare = () => {
      const driver = new cosi.Driver("postgres", { endpoint, contract: "deployment.v1alpha1" });
      const existingDatabase = { name: "wiki", role: "owner" };
      const database = new cosi.AppDatabase("orders", { namespace, driver, existingDatabase });
      return [database, new cosi.AppDatabaseAccess("reports", { database, role: "reader" })];
    };
    const secrets = await secretsOf(declare);
    assert.deepEqual(
      [secrets["orders"]?.["PGDATABASE"], secrets["reports"]?.["PGDATABASE"]],
      ["wiki", "wiki"],
    );
    await setMocks();
    assert.deepEqual(
      (await outputsOf(declare)).map(({ roleName }) => roleName),
      ["owner", "reader"],
    );
  });

  it("changes the Pod annotations of an AppDatabase only with a rotation", async () => {
    const annotations: unknown[] = [];
    for (const trigger of [1, 1, 2]) {
      await setMocks();
      const [outputs = {}] = await outputsOf(() => appDatabase({ rotation: { trigger } }));
      assert.deepEqual(outputs["envFrom"], [{ secretRef: { name: "orders" } }]);
      annotations.push(outputs["podAnnotations"]);
    }
    assert.deepEqual(annotations[1], annotations[0]);
    assert.notDeepEqual(annotations[2], annotations[0]);
  });

  it("gives an AppDatabase the volume of its CA, and an access a role name", async () => {
    await setMocks();
    const tls = { caBundle: rootCertificates[0], secretMountPath: "/etc/db" };
    const [orders = {}, reports = {}] = await outputsOf(() => appDatabase(tls));
    assert.match(JSON.stringify(orders["volumeMounts"]), /"mountPath":"\/etc\/db"/);
    assert.match(String(reports["roleName"]), /^role-reports-/);
  });

  it("gives an AppDatabase the role name of its admin accesses, which its Secret lacks", async () => {
    const program = () => {
      const [database] = appDatabase();
      return [database, new cosi.AppDatabaseAccess("migrations", { database, accessMode: "admin" })];
    };
    const secrets = await secretsOf(program);
    await setMocks();
    const [orders = {}] = await outputsOf(program);
    assert.match(String(orders["roleName"]), /^deployment-admin-orders-/);
    assert.equal(secrets["migrations"]?.["DATABASE_ROLE"], orders["roleName"]);
    assert.equal(secrets["orders"]?.["DATABASE_ROLE"], undefined);
  });

  it("makes the role name of an AppDatabase secret only if the database's name is", async () => {
    for (const databaseName of ["shop", pulumi.secret("shop")]) {
      await setMocks();
      const declared: cosi.AppDatabase[] = [];
      await outputsOf(() => (declared.push(appDatabase({ databaseName })[0]), declared));
      assert.equal(await pulumi.isSecret(declared[0]?.roleName ?? assert.fail()), databaseName !== "shop");
    }
  });

  it("gives both logins the parts of their Secret as outputs, which are secret only if their input is", async () => {
    const parts = { username: "PGUSER", host: "PGHOST", port: "PGPORT", databaseName: "PGDATABASE" } as const;
    const [host, password] = ["db.example.com", pulumi.secret("password")];
    const server = { host, user: "admin", password };
    const started = { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" } as const;
    const cases: [driver: object, database: object, secrets: string[]][] = [
      [{ postgres: server }, { databaseName: "shop" }, []],
      [{ postgres: { ...server, host: pulumi.secret(host) } }, {}, ["host"]],
      [{ postgres: { ...server, clientPort: pulumi.secret(6432) } }, {}, ["port"]],
      [{ postgres: pulumi.secret(server) }, {}, ["host", "port"]],
      [{ ...started, environment: { PGHOST: host, PGPASSWORD: password } }, {}, []],
      [{ ...started, environment: { POSTGRES_DRIVER_CLIENT_HOST: pulumi.secret(host) } }, {}, ["host"]],
      [{ postgres: server }, { databaseName: pulumi.secret("shop") }, ["databaseName"]],
      [{ postgres: server }, { existingDeploymentId: pulumi.secret("shop") }, ["databaseName"]],
    ];
    for (const [driverArgs, args, expected] of cases) {
      const logins: (cosi.AppDatabase | cosi.AppDatabaseAccess)[] = [];
      const program = () => {
        const driver = new cosi.Driver("postgres", driverArgs);
        const database = new cosi.AppDatabase("orders", { namespace, driver, ...args });
        return [database, new cosi.AppDatabaseAccess("reports", { database })];
      };
      const secrets = await secretsOf(program);
      await setMocks();
      const outputs = await outputsOf(() => (logins.push(...program()), logins));
      for (const [index, name] of ["orders", "reports"].entries()) {
        const found: string[] = [];
        for (const [output, variable] of Object.entries(parts)) {
          assert.equal(outputs[index]?.[output], secrets[name]?.[variable] ?? assert.fail(variable));
          if (await pulumi.isSecret(logins[index]?.[output as keyof typeof parts] ?? assert.fail()))
            found.push(output);
        }
        assert.deepEqual(found, expected);
      }
    }
  });

  for (const isPreview of [false, true]) {
    it(`rejects the inputs that a provider rejects, in ${isPreview ? "a preview" : "an update"}`, async () => {
      const withDriver = (args: object) => () => [
        new cosi.AppBucket("photos", { namespace, driver: new cosi.Driver("store", { s3 }), ...args }),
      ];
      const cases: [program: () => pulumi.Resource[], problem: RegExp][] = [
        [withDriver({ bucketName: "acme_shop_photos" }), /\[InvalidArgument\] .*acme_shop_photos/],
        [withDriver({ bucketName: pulumi.secret("acme_shop_photos") }), /\[InvalidArgument\] (bucketN|n)ame/],
        [withDriver({ settings: { quota: { maxSize: "plenty" } } }), /\[InvalidArgument\] .*maxSize/],
        [withDriver({ prefix: pulumi.output<string>(undefined as never) }), /\[MissingOutput\]/],
        [() => appDatabase({ connectionLimit: -5 }), /\[InvalidArgument\] .*connectionLimit/],
        [
          () => [new cosi.AppBucket("logs", { namespace, storageClassName: "rook", timeoutSeconds: 0 })],
          /\[InvalidArgument\] timeoutSeconds/,
        ],
      ];
      for (const [program, problem] of cases) {
        await setMocks({}, "project", "stack", isPreview);
        await assert.rejects(outputsOf(program), problem);
      }
    });
  }

  it("accepts a name that a preview does not know yet", async () => {
    await setMocks(
      { newResource: ({ name }) => (name === "id" ? { state: {} } : undefined) },
      "a",
      "b",
      true,
    );
    const [photos] = await outputsOf(() => {
      const other = new OtherResource("random:index:RandomId", "id", { hex: undefined });
      const bucketName = Reflect.get(other, "hex") as pulumi.Output<string>;
      const driver = new cosi.Driver("store", { s3 });
      return [new cosi.AppBucket("photos", { namespace, driver, bucketName })];
    });
    assert.match(String(photos?.["urn"]), /AppBucket::photos$/);
  });

  it("accepts a loopback address, and the same names in a second program, without a warning", async () => {
    await setMocks();
    const program = (name: string) => () => {
      const driver = new cosi.Driver("store", { s3: { ...s3, endpoint: "http://localhost:9000" } });
      return [new cosi.AppBucket(name, { namespace, driver, bucketName: "photos", secretName: "photos" })];
    };
    const lines = await printed(async () => {
      for (const name of ["first", "second"])
        assert.equal((await outputsOf(program(name)))[0]?.["bucketName"], "photos");
    });
    assert.deepEqual(lines, []);
  });

  it("still rejects invalid arguments", async () => {
    await setMocks();
    const program = () => [
      new cosi.AppBucket("photos", { namespace, storageClassName: "rook", bucketClassName: "gold" }),
    ];
    await assert.rejects(outputsOf(program), errorWith("InvalidArgument", "storageClassName"));
  });
});

describe("ordinary mocks", () => {
  const setOrdinaryMocks = (outputs: object = {}) =>
    pulumi.runtime.setMocks({
      newResource: ({ name, inputs }) => ({ id: `${name}_id`, state: { ...readRecord(inputs), ...outputs } }),
      call: ({ inputs }) => readRecord(inputs),
    });

  for (const [title, program] of Object.entries(programs)) {
    it(`run ${title} although they return only the inputs`, async () => {
      await setOrdinaryMocks();
      assert.deepEqual(missingOutputs(await outputsOf(program)), []);
    });
  }

  it("keep the IDs and outputs that they return", async () => {
    await setOrdinaryMocks({ bucketId: "chosen", accessKeyId: null });
    const [access] = await outputsOf(() => {
      const bucket = new cosi.Bucket("photos", { driver: new cosi.Driver("store", { s3 }) });
      return [new cosi.BucketAccess("rw", { bucket })];
    });
    const { id, bucketId, accessKeyId, region } = access ?? {};
    assert.deepEqual([id, bucketId, accessKeyId, region], ["rw_id", "chosen", null, "us-east-1"]);
  });
});
