import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { holdsSecret, isSecretOutput } from "../../../provider/util/values";
import type { ResourceKind } from "../../../provider/plugin/kind";
import { kindOf } from "../../../provider/plugin/kinds";
import { check, diff, previewOfCreate, remove } from "../../../provider/plugin/resource-calls";
import { printed, type Properties } from "../../support/lifecycle";
import { beginRun, ctx } from "../../support/run";
import { secret, unknown } from "./support/wire-values";

const hush = "hush-hush-word";
const known = { driverName: "cosi.example.com", seed: "00ff" };
const kinds = Object.fromEntries(
  ["Driver", "Bucket", "BucketAccess", "Deployment"].map((type) => [type, kindOf(`cosi:index:${type}`)]),
) as Record<"Driver" | "Bucket" | "BucketAccess" | "Deployment", ResourceKind>;

interface Checked {
  readonly inputs: Properties;
  readonly messages: string[];
}

async function checked(
  type: keyof typeof kinds,
  program: Properties,
  olds: Properties = {},
): Promise<Checked> {
  const urn = `urn:pulumi:dev::shop::cosi:index:${type}::one`;
  const { inputs, failures } = await check(ctx, kinds[type], urn, olds, program);
  return { inputs, messages: failures.map(({ reason }) => reason) };
}

/** Valid inputs for a resource. */
async function inputsOf(
  type: keyof typeof kinds,
  program: Properties,
  olds: Properties = {},
): Promise<Properties> {
  const { inputs, messages } = await checked(type, program, olds);
  assert.deepEqual(messages, []);
  return inputs;
}

/** Returns the reference of a created resource. */
async function referenceOf(
  type: keyof typeof kinds,
  program: Properties,
  outputs: Properties,
): Promise<unknown> {
  const inputs = await inputsOf(type, program);
  const kind: ResourceKind = { ...kinds[type], computed: [], toProvider: (own) => ({ ...own, ...outputs }) };
  return previewOfCreate(kind, kinds[type].toProvider(inputs))["reference"];
}

const driverReference = (program: Properties): Promise<unknown> => referenceOf("Driver", program, known);

/** Simulates how the YAML host passes an untyped output: nested secrets are lost. */
function throughYaml(value: unknown, nested = false): unknown {
  if (isSecretOutput(value)) return nested ? {} : value;
  if (Array.isArray(value)) return value.map((entry) => throughYaml(entry, true));
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, entry]) => [key, throughYaml(entry, true)]));
}

const command = ["cosi-driver-s3"];
const { privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
const key = privateKey.export({ type: "pkcs8", format: "pem" });
const tls = { certFile: "/etc/cosi/tls.crt", key };

/** Drivers with secret inputs, and the paths of those secrets in a bucket's state. */
const secretDrivers: readonly (readonly [what: string, program: Properties, kept: Properties])[] = [
  ["its environment", { command, environment: { KEY: hush } }, { environment: secret({ KEY: hush }) }],
  [
    "its store's key",
    { s3: { region: "eu-1", accessKeyId: "admin", secretAccessKey: hush } },
    { s3: { region: "eu-1", accessKeyId: secret("admin"), secretAccessKey: secret(hush) } },
  ],
  ["an argument", { command: ["driver", secret(hush)] }, { command: ["driver", secret(hush)] }],
  ["its endpoint", { endpoint: secret("unix:///run/a.sock") }, { endpoint: secret("unix:///run/a.sock") }],
  ["its private key", { endpoint: "dns:///cosi:1", tls }, { tls: { ...tls, key: secret(key) } }],
  ["all of its tls", { endpoint: "dns:///cosi:1", tls: secret(tls) }, { tls: secret(tls) }],
];

describe("a reference", () => {
  beforeEach(beginRun);

  it("without secrets is passed unchanged", async () => {
    for (const program of [
      { endpoint: "unix:///run/a.sock" },
      { command },
      { endpoint: "dns:///cosi:1", tls: {} },
    ]) {
      const reference = await driverReference(program);
      assert.ok(!holdsSecret(reference));
      assert.ok(!Object.hasOwn(reference as Properties, "secretParts"));
      assert.equal((await inputsOf("Bucket", { driver: reference }))["driver"] === undefined, false);
    }
  });

  for (const [what, program, kept] of secretDrivers) {
    it(`to a Driver that has ${what} secret survives YAML, and a bucket marks only that part as secret`, async () => {
      const reference = await driverReference(program);
      assert.ok(isSecretOutput(reference) && !holdsSecret(reference.value), "secret as a whole");
      const { driver } = await inputsOf("Bucket", { driver: throughYaml(reference) });
      assert.ok(!isSecretOutput(driver));
      const { seed, driverName, secretParts, ...rest } = driver as Properties;
      assert.deepEqual({ seed, driverName, secretParts }, { ...known, secretParts: undefined });
      for (const [name, value] of Object.entries(kept)) assert.deepEqual(rest[name], value);
    });

    it(`to that Driver's bucket reaches an access through YAML: ${what}`, async () => {
      const driver = await driverReference(program);
      const created = { bucketId: "photos-id", bucketInfo: null };
      let bucket: unknown;
      // Captures the warning about its name.
      await printed(async () => {
        bucket = await referenceOf("Bucket", { driver, name: secret("photos") }, created);
      });
      const inputs = await inputsOf("BucketAccess", { bucket: throughYaml(bucket) });
      const { name, bucketId, driver: itsDriver } = inputs["bucket"] as Properties;
      assert.deepEqual([name, bucketId], [secret("photos"), "photos-id"]);
      for (const [key, value] of Object.entries(kept))
        assert.deepEqual((itsDriver as Properties)[key], value);
      const again = await inputsOf("BucketAccess", { bucket: throughYaml(bucket) }, inputs);
      assert.deepEqual(again, inputs);
    });
  }

  it("to a Driver can be nested in one that the program builds", async () => {
    const driver = await driverReference({ command, environment: { KEY: hush } });
    const { bucket } = await inputsOf("BucketAccess", { bucket: { name: "photos", bucketId: "id", driver } });
    assert.deepEqual(((bucket as Properties)["driver"] as Properties)["environment"], secret({ KEY: hush }));
    assert.ok(!JSON.stringify(bucket).includes("secretParts"));
  });

  it("that the program marks as secret stays entirely secret, even without secret fields", async () => {
    const driver = secret({ contract: "cosi.v1alpha1", endpoint: "unix:///run/a.sock", ...known });
    assert.deepEqual((await inputsOf("Bucket", { driver }))["driver"], driver);
  });

  it("with an invalid list of secret fields stays entirely secret", async () => {
    const driver = { contract: "cosi.v1alpha1", endpoint: "unix:///run/a.sock", ...known };
    const given = secret({ ...driver, secretParts: ["endpoint"] });
    assert.deepEqual((await inputsOf("Bucket", { driver: given }))["driver"], secret(driver));
    const elsewhere = secret({ ...driver, secretParts: [["endpoint", "x"], ["nowhere"]] });
    assert.deepEqual((await inputsOf("Bucket", { driver: elsewhere }))["driver"], driver);
  });

  it("that is fully or partly unknown is accepted in a preview", async () => {
    const driver = (await driverReference({ command, environment: { KEY: unknown } })) as Properties;
    const inPart = secret({ ...(driver["value"] as Properties), driverName: unknown, seed: unknown });
    for (const given of [unknown, secret(unknown), inPart]) {
      const { inputs, messages } = await checked("Bucket", { driver: given });
      assert.deepEqual(messages, []);
      assert.notEqual(inputs["driver"], undefined);
    }
  });

  it("is rewritten by an update only if YAML would lose part of it", async () => {
    const inputs = await inputsOf("Driver", { command, environment: { KEY: hush } });
    const own = { ...inputs, ...known, demandedDriverName: null, schemaVersion: 1 };
    const before = { inputs, outputs: { ...own, reference: { ...inputs, ...known } } };
    const found = await diff(ctx, kinds.Driver, "one", before, inputs);
    assert.deepEqual([found.changes, found.replaces, found.detailed.size], [true, [], 0]);
    const reference = await driverReference({ command, environment: { KEY: hush } });
    const after = { inputs, outputs: { ...own, reference } };
    assert.equal((await diff(ctx, kinds.Driver, "one", after, inputs)).changes, false);
    // Simulates the `additionalSecretOutputs` option.
    const marked = { inputs, outputs: { ...own, reference: secret({ endpoint: "x" }) } };
    assert.equal((await diff(ctx, kinds.Driver, "one", marked, inputs)).changes, false);
  });
});

describe("a reference that has lost its secret fields", () => {
  beforeEach(beginRun);
  const driver = { contract: "cosi.v1alpha1", ...known };
  const bucket = { name: "photos-1", bucketId: "photos-id", driver };

  for (const [type, inputs, lost, ofWhom] of [
    ["Bucket", { driver: { ...driver, environment: {} } }, "driver.environment", "Driver"],
    ["Bucket", { driver: { ...driver, environment: secret({}) } }, "driver.environment", "Driver"],
    ["Bucket", { driver: { ...driver, endpoint: {} } }, "driver.endpoint", "Driver"],
    ["Bucket", { driver: { ...driver, command: {} } }, "driver.command", "Driver"],
    ["Bucket", { driver: { ...driver, command: ["driver", {}] } }, "driver.command\\[1\\]", "Driver"],
    ["Bucket", { driver: { ...driver, tls: { cert: "CERT", key: {} } } }, "driver.tls.key", "Driver"],
    ["Bucket", { driver: {} }, "driver", "Driver"],
    ["BucketAccess", { bucket: {} }, "bucket", "Bucket"],
    ["BucketAccess", { bucket: { ...bucket, name: {} } }, "bucket.name", "Bucket"],
    ["BucketAccess", { bucket: { ...bucket, bucketInfo: {} } }, "bucket.bucketInfo", "Bucket"],
    ["BucketAccess", { bucket: { ...bucket, driver: {} } }, "bucket.driver", "Bucket"],
    [
      "BucketAccess",
      { bucket: { ...bucket, driver: { ...driver, environment: {} } } },
      "bucket.driver.environment",
      "Bucket",
    ],
  ] as const) {
    const given = isSecretOutput(Object.values(Object.values(inputs)[0] ?? {}).at(-1)) ? ", marked" : "";
    it(`is rejected: ${lost.replaceAll("\\", "")} of a ${type}${given}`, async () => {
      const { messages } = await checked(type, inputs);
      assert.equal(messages.length, 1, messages.join("\n"));
      const reason = `InvalidArgument.* \\(${lost} is empty\\).* the cosi:${ofWhom},`;
      assert.match(messages.join(), new RegExp(reason));
    });
  }

  it("is not confused with an empty environment, which a Driver omits", async () => {
    const reference = await driverReference({ command, environment: {} });
    assert.ok(!holdsSecret(reference) && (reference as Properties)["environment"] === undefined);
    await inputsOf("Bucket", { driver: reference });
    const bucketInfo = { protocol: "S3", providerContext: {} };
    await inputsOf("BucketAccess", { bucket: { ...bucket, bucketInfo } });
  });
});

describe("a state that has lost the environment of a driver", () => {
  beforeEach(beginRun);
  const driver = { contract: "cosi.v1alpha1", command, ...known } as const;
  const lost = { ...driver, environment: secret({}) };
  const deleted: string[] = [];
  const recording = (type: keyof typeof kinds): ResourceKind => ({
    ...kinds[type],
    provider: (context) => ({
      ...kinds[type].provider(context),
      delete: (id) => {
        deleted.push(id);
        return Promise.resolve();
      },
    }),
  });
  beforeEach(() => {
    deleted.length = 0;
  });

  it("is not deleted by a driver that is started without it", async () => {
    const bucket = { deletionPolicy: "Delete", driver: lost };
    await assert.rejects(
      remove(ctx, recording("Bucket"), "photos-1", bucket),
      /\[IncompleteReference\] .*cosi:Bucket photos-1/,
    );
    await assert.rejects(
      remove(ctx, recording("BucketAccess"), "rw-1", { driver: lost }),
      /cosi:BucketAccess rw-1/,
    );
    assert.deepEqual(deleted, []);
  });

  it("is deleted if no call is needed or the run knows the environment", async () => {
    await remove(ctx, recording("Bucket"), "kept", { deletionPolicy: "Retain", driver: lost });
    const whole = { ...driver, environment: { KEY: hush } };
    await remove(ctx, recording("BucketAccess"), "whole", {
      driver: { ...driver, environment: secret(whole.environment) },
    });
    await remove(ctx, recording("BucketAccess"), "none", { driver });
    ctx.drivers.record({ ...whole, command: [...command] });
    await remove(ctx, recording("BucketAccess"), "told", { driver: lost });
    assert.deepEqual(deleted, ["kept", "whole", "none", "told"]);
  });

  it("is repaired by an update, with a warning", async () => {
    const reference = await driverReference({ command, environment: { KEY: hush } });
    const inputs = await inputsOf("Bucket", { driver: reference });
    const before = { ...inputs, driver: { ...(inputs["driver"] as Properties), environment: {} } };
    const outputs = {
      ...before,
      driver: { ...(inputs["driver"] as Properties), environment: secret({}) },
      bucketId: "photos-id",
      schemaVersion: 1,
    };
    beginRun();
    let mended: Properties = {};
    const lines = await printed(async () => {
      mended = await inputsOf("Bucket", { driver: reference, name: inputs["name"] }, before);
    });
    assert.match(lines.join("\n"), /^warning: Bucket one: .* lost the environment .* another store/);
    assert.ok(!lines.join().includes(hush));
    const found = await diff(ctx, kinds.Bucket, "photos-1", { inputs: before, outputs }, mended);
    assert.deepEqual([found.changes, found.replaces], [true, []]);
    beginRun();
    const quiet = await printed(async () => {
      await inputsOf("Bucket", { driver: reference }, inputs);
    });
    assert.deepEqual(quiet, []);
  });
});

describe("the warning that a plugin resource's secret name appears in plain text", () => {
  beforeEach(beginRun);
  const driver = { contract: "cosi.v1alpha1", ...known };
  const database = { ...driver, contract: "deployment.v1alpha1" };
  const bucket = { name: "photos-1", bucketId: "photos-id", driver };

  for (const [type, inputs, pattern] of [
    ["Bucket", { driver, name: secret("hush") }, /^warning: bucket one: name is marked as secret/],
    ["Bucket", { driver, existingBucketId: secret("hush") }, /one: existingBucketId is marked as secret/],
    ["Deployment", { driver: database, name: secret("hush") }, /^warning: deployment one: name is marked/],
    [
      "Deployment",
      { driver: database, existingDeploymentId: secret("hush") },
      /one: existingDeploymentId is marked as secret/,
    ],
    ["BucketAccess", { bucket, name: secret("hush") }, /^warning: access one: name is marked as secret/],
  ] as const) {
    it(`is logged for ${Object.keys(inputs).at(-1) ?? ""} of a ${type}`, async () => {
      let first: Properties = {};
      const lines = await printed(async () => {
        first = await inputsOf(type, inputs);
      });
      assert.equal(lines.length, 1, lines.join("\n"));
      assert.match(lines.join(), pattern);
      assert.ok(!("nameIsSecret" in first));
      beginRun();
      const again = await printed(() => inputsOf(type, inputs, first));
      assert.deepEqual(again, []);
    });
  }

  it("is not logged if the name is not secret", async () => {
    const lines = await printed(async () => {
      await inputsOf("Bucket", { driver, name: "photos" });
      await inputsOf("BucketAccess", { bucket });
    });
    assert.deepEqual(lines, []);
  });
});
