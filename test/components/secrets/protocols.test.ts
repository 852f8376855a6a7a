import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { plainProperties, readRecord } from "../../../provider/util/values";
import { setMocks } from "../../../testing";
import { assertCode } from "../../support/errors";

const { objectstorage } = cosi;
const namespace = "shop";
const serviceAccountName = "app";
const oidc = { issuer: "https://issuer.example.test", audience: "store" };
const s3 = { endpoint: "https://minio.example.test", credentialsFromEnv: "MINIO", oidc };
const bundled = () => new cosi.Driver("store", { s3 });
const other = () => new cosi.Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });

/** Runs a program under `pulumi-cosi/testing`. @param granted Overrides outputs of the account. */
async function run(program: () => unknown, { preview = false, granted = {} } = {}) {
  const inputs = new Map<string, Record<string, unknown>>();
  const errors: unknown[] = [];
  const note = (error: unknown) => errors.push(error);
  await setMocks(
    {
      newResource({ type, inputs: given }) {
        inputs.set(type.replace(/.*[:/](\w+:\w+)$/, "$1"), plainProperties(readRecord(given)));
        if (!type.endsWith("/cosi:BucketAccess")) return undefined;
        // As in the preview of a create, no credentials are known.
        return { state: preview ? { credentials: pulumi.runtime.unknownValue } : granted };
      },
    },
    "shop",
    "test",
    preview,
  );
  process.on("unhandledRejection", note);
  try {
    await pulumi.runtime.runInPulumiStack(() =>
      Promise.resolve()
        .then(program)
        .then(undefined, note)
        .then(() => undefined),
    );
    await pulumi.runtime.disconnect();
    await setImmediate();
  } finally {
    process.off("unhandledRejection", note);
  }
  return { inputs, errors, secret: readRecord(inputs.get("kubernetes:Secret")?.["data"]) };
}

function access(
  driver: cosi.Driver,
  protocols: string[],
  args: Partial<cosi.objectstorage.BucketAccessArgs> = {},
): cosi.objectstorage.BucketAccess {
  const authenticationType = args.serviceAccountName === undefined ? "Key" : "IAM";
  const bucketClass = new objectstorage.BucketClass("gold", { driver });
  return new objectstorage.BucketAccess("photos", {
    namespace,
    bucketClaim: new objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols }),
    bucketAccessClass: new objectstorage.BucketAccessClass("keys", { driver, authenticationType }),
    credentialsSecretName: "photos",
    ...args,
  });
}

function controlled(protocols: string[], args: Partial<cosi.objectstorage.BucketAccessArgs> = {}) {
  const claim = { mode: "controller", namespace, bucketClassName: "gold", protocols } as const;
  return new objectstorage.BucketAccess("photos", {
    namespace,
    bucketClaim: new objectstorage.BucketClaim("photos", claim),
    bucketAccessClassName: "keys",
    credentialsSecretName: "photos",
    ...args,
  });
}

const app = (args: Partial<cosi.AppBucketArgs> = {}) =>
  new cosi.AppBucket("photos", { namespace, driver: bundled(), ...args });

function pod({ volumes, volumeMounts }: cosi.AppWorkload | cosi.objectstorage.BucketAccess): k8s.core.v1.Pod {
  return new k8s.core.v1.Pod("app", { spec: { volumes, containers: [{ name: "main", volumeMounts }] } });
}

describe("a workload without a key", () => {
  const components = {
    AppBucket: () => app({ serviceAccountName }),
    AppBucketAccess: () =>
      new cosi.AppBucketAccess("reader", { bucket: app(), serviceAccountName, secretName: "a.b".repeat(80) }),
    "objectstorage.BucketAccess": () => access(bundled(), ["S3"], { serviceAccountName }),
  };
  for (const [name, component] of Object.entries(components)) {
    it(`gets a role, and a token where the Secret names it, from ${name}`, async () => {
      const secrets: Record<string, unknown>[] = [];
      const { inputs, errors } = await run(() => {
        const workload = component();
        pod(workload);
        workload.credentials.apply((known) => secrets.push({ ...known.webIdentity }));
      });
      assert.deepEqual(errors, []);
      const secret = readRecord(inputs.get("kubernetes:Secret")?.["data"]);
      assert.equal(secret["AWS_ROLE_ARN"], secrets[0]?.["roleArn"]);
      assert.match(String(secret["AWS_ROLE_ARN"]), /^arn:/);
      const tokenFile = String(secret["AWS_WEB_IDENTITY_TOKEN_FILE"]);
      const [, tokenFolder] =
        /^(\/var\/run\/secrets\/pulumi-cosi\/[\w-]+)\/token$/.exec(tokenFile) ?? assert.fail(tokenFile);
      assert.equal(secret["AWS_ENDPOINT_URL_STS"], "https://s3.example.test");
      assert.equal(secret["AWS_REGION"], "us-east-1");
      assert.ok(!("AWS_ACCESS_KEY_ID" in secret) && !("AWS_SECRET_ACCESS_KEY" in secret));

      const spec = inputs.get("v1:Pod")?.["spec"] as { volumes: { name: string }[] };
      const volume = spec.volumes[0]?.name ?? "";
      assert.match(volume, /^token-[a-z0-9-]{1,56}[a-z0-9]$/);
      const serviceAccountToken = { audience: "store", expirationSeconds: 3600, path: "token" };
      assert.deepEqual(spec, {
        volumes: [{ name: volume, projected: { sources: [{ serviceAccountToken }] } }],
        containers: [
          { name: "main", volumeMounts: [{ name: volume, mountPath: tokenFolder, readOnly: true }] },
        ],
      });
    });
  }

  it("mounts the tokens of two AppBuckets in different folders", async () => {
    const paths: string[] = [];
    await run(() => {
      const driver = bundled();
      for (const name of ["photos", "logs"]) {
        const { volumeMounts } = new cosi.AppBucket(name, { namespace, driver, serviceAccountName });
        volumeMounts.apply((mounts) => paths.push(...mounts.map(({ mountPath }) => mountPath)));
      }
    });
    assert.equal(new Set(paths).size, 2);
  });

  it("names its ServiceAccount in the grant, and reaches STS at the overridden endpoint", async () => {
    const endpointOverride = "https://s3.storage.svc";
    const { inputs, secret } = await run(() => app({ serviceAccountName, endpointOverride }));
    const { authenticationType, serviceAccount } = inputs.get("cosi:BucketAccess") ?? {};
    assert.deepEqual([authenticationType, serviceAccount], ["IAM", { namespace, name: "app" }]);
    assert.equal(secret["AWS_ENDPOINT_URL_STS"], endpointOverride);
  });

  it("differs from one with a key, whose Pod gets no volume", async () => {
    const { inputs } = await run(() => pod(app()));
    assert.deepEqual(inputs.get("v1:Pod")?.["spec"], {
      volumes: [],
      containers: [{ name: "main", volumeMounts: [] }],
    });
  });
});

describe("the other values of a driver", () => {
  const none = { accessKeyId: null, accessSecretKey: null, accessToken: null, expiry: null, region: null };
  const extra = {
    accessID: "GOOG1",
    accessSecret: "s3cr3t",
    "a b": "odd",
    BucketInfo: "{}",
    AWS_REGION: "x",
  };

  it("are in the Secret of a GCP claim and in templates, but replace no other key", async () => {
    const credentials = { ...none, protocol: "GCS", endpoint: null, extra };
    const options = {
      secretKeys: { accessID: "bucketName", ODD: "extra.a b" },
      secretTemplates: { boto: "key = {{ extra.accessSecret | json }}" },
    };
    const { secret, errors } = await run(() => access(other(), ["GCP"], options), {
      granted: { credentials },
    });
    assert.deepEqual(errors, []);
    const { BucketInfo, accessID, ...rest } = secret;
    assert.match(String(BucketInfo), /"secretS3":null,"secretAzure":null,"protocols":\["GCP"\]/);
    assert.match(String(accessID), /^bucket-/);
    assert.deepEqual(rest, { accessSecret: "s3cr3t", AWS_REGION: "x", ODD: "odd", boto: 'key = "s3cr3t"' });
  });

  it("change the checksum of a customized Secret, so that a rotation restarts the Pods", async () => {
    const checksums = new Set<string | null>();
    const options = { secretKeys: { BUCKET: "bucketName" } };
    for (const accessSecret of ["first", "second", "second"]) {
      const credentials = { ...none, protocol: "GCS", endpoint: null, extra: { accessSecret } };
      await run(() => access(other(), ["GCP"], options).checksum.apply((known) => checksums.add(known)), {
        granted: { credentials },
      });
    }
    assert.equal(checksums.size, 2);
  });

  it("are in the Secret of an AppBucket", async () => {
    const credentials = { ...none, protocol: "S3", endpoint: null, extra };
    const { secret } = await run(() => app(), { granted: { credentials } });
    assert.deepEqual([secret["accessID"], secret["AWS_REGION"]], ["GOOG1", "us-east-1"]);
  });
});

describe("the preview of a Secret that does not fit its credentials", () => {
  const content = "InvalidSecretContent";
  const byClass = { namespace, bucketClassName: "gold", bucketAccessClassName: "keys", serviceAccountName };
  const cases: [string, () => unknown, Parameters<typeof assertCode>[1], RegExp][] = [
    [
      "a layout for Azure",
      () => access(other(), ["Azure"], { secretLayouts: ["rclone"] }),
      content,
      /"rclone".* Azure/,
    ],
    [
      "extraKeys for GCP",
      () => access(other(), ["GCP"], { extraKeys: ["path-style"] }),
      content,
      /extraKeys.* GCP/,
    ],
    [
      "a layout for the chosen protocol in controller mode",
      () => controlled(["S3", "Azure"], { protocol: "Azure", secretLayouts: ["thanos"] }),
      content,
      /"thanos".* Azure/,
    ],
    ["GCP keys in controller mode", () => controlled(["GCP"]), "UnsupportedInMode", /"GCP".* sidecar/],
    [
      "a layout that needs a key",
      () => app({ serviceAccountName, secretLayouts: ["velero"] }),
      content,
      /"velero".* no key/,
    ],
    [
      "a variable that needs a key",
      () => access(bundled(), ["S3"], { serviceAccountName, secretKeys: { A: "secretAccessKey" } }),
      content,
      /secretKeys\["A"\].* no key/,
    ],
    [
      "a ServiceAccount with a class",
      () => new cosi.AppBucket("a", byClass),
      "UnsupportedBySource",
      /serviceAccountName/,
    ],
    [
      "an invalid ServiceAccount",
      () => app({ serviceAccountName: "a:b" }),
      "InvalidArgument",
      /serviceAccountName/,
    ],
  ];
  for (const [what, program, code, text] of cases) {
    it(`rejects ${what}`, async () => {
      const [error] = (await run(program, { preview: true })).errors;
      assertCode(error, code, text);
      assert.ok(pulumi.ResourceError.isInstance(error) && error.hideStack === true);
      assert.ok(error.message.startsWith(`[${code}]`), error.message);
    });
  }
});
