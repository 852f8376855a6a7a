import assert from "node:assert/strict";
import { mock } from "node:test";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { secretKind } from "../../../../provider/kubernetes/object";
import { bucketAccessClassKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { s3Client } from "../../../../tools/local/stores/clients";
import { assertCode } from "../../../support/errors";
import { FakeDeployment } from "../../../support/kubernetes/fake-deployment";
import { nextSecond } from "../../../support/kubernetes/fake-pods";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import type { Declaration, Executor, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { built } from "../../../support/sequences/memory/built";
import { keyInSecret } from "../../../support/stores/probes";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

type Variables = Readonly<Record<string, string>>;

describe("a rotation without any set-up in controller mode, with a stand-in controller [DATA-015]", function () {
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, stack: StackExecutor, web: FakeDeployment;
  let namespace: string;
  let options: object;
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  beforeEach(async () => {
    namespace = `team-${++count}`;
    options = {};
    await env.cluster.createNamespace(namespace);
    const serviceAccountKind = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };
    await env.client.create(serviceAccountKind, { metadata: { namespace, name: "default" } });
    await env.client.create(bucketAccessClassKind, {
      metadata: { name: namespace },
      driverName: env.driverName,
      authenticationType: "Key",
    });
    stack = await executor.createStack(namespace);
  });
  afterEach(async () => {
    mock.restoreAll();
    await web.remove();
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function up(
    expected: "succeeded" | "failed",
    args: object,
    ...others: Declaration[]
  ): Promise<string> {
    const photos = { type: "AppBucket", name: "photos", args: { namespace, ...args }, options };
    const program = [photos, ...others];
    const { status, output } = await stack.run({
      command: "up",
      program,
      variables: env.cluster.variables,
      skipPreview: true,
    });
    assert.equal(status, expected, output);
    return output;
  }
  const claim = (rotation: object, more = {}) => ({
    bucketClassName: "safe",
    bucketAccessClassName: namespace,
    rotation: { waitSeconds: 2, ...rotation },
    ...more,
  });
  const secret = async () => decoded(secretFormat, await env.cluster.get(secretKind, "photos", namespace));
  function works(variables: Variables): Promise<boolean> {
    const key = keyInSecret(variables);
    return s3Client(key)
      .listObjectsV2({ Bucket: key.bucket })
      .then(Boolean, (error: unknown) => {
        assert.match(String(error), /InvalidAccessKeyId/);
        return false;
      });
  }
  async function deploy(args: object): Promise<Variables> {
    await up("succeeded", args);
    web = await FakeDeployment.start(env.client, { namespace, name: "web", secret: "photos" });
    await nextSecond();
    return secret();
  }

  it("restarts a Deployment after a trigger, a schedule and another class", async () => {
    await deploy(claim({}));
    for (const args of [
      claim({ trigger: 1 }),
      claim({ trigger: 1, everyDays: 0.000_001 }),
      claim({ trigger: 1 }, { bucketAccessClassName: "keys" }),
    ]) {
      const old = web.variables;
      await up("succeeded", args);
      assert.deepEqual([await works(old), await works(web.variables)], [false, true]);
    }
  });

  it("keeps a scheduled key for a stuck rollout, but fails once and revokes it if the class has lost rights", async () => {
    const old = await deploy(claim({}));
    web.stalls = true;
    const due = claim({ everyDays: 0.000_001 });
    const output = await up("succeeded", due);
    assertCode(output, "OldKeyValid", `Deployment ${namespace}/web`);
    assert.match(output, /The rotation of access .* became due at .* save a new plan/);
    assert.equal(await works(old), true);
    await web.recover();
    await up("succeeded", claim({}));
    assert.equal(await works(old), false);

    const wide = web.variables;
    web.stalls = true;
    await nextSecond();
    await env.client.patch(bucketAccessClassKind, { name: namespace }, { parameters: { accessMode: "ro" } });
    assert.match(await up("failed", due), /error: \[OldKeyInUse\].*\/web/);
    assert.deepEqual([await works(wide), await works(await secret())], [false, true]);
    await up("succeeded", claim({}));
  });

  it("fails once for a stuck rollout under retainOnDelete, also beside an old key that Pulumi retains", async () => {
    const retaining = (trigger: number): Declaration => {
      const source = `const retain = ({ props, opts }) => ({ props, opts: { ...opts, retainOnDelete: true } });
        const args = ${JSON.stringify({ namespace, ...claim({ trigger }) })};
        new (require("pulumi-cosi").AppBucket)("logs", args, { transformations: [retain] });`;
      return { type: "Script", name: "logs", args: { source } };
    };
    options = { retainOnDelete: true };
    await deploy(claim({}));
    await up("succeeded", claim({}), retaining(0));
    // From the first rotation on, a BucketAccess object has another name than its resource.
    await up("succeeded", claim({}), retaining(1));
    const old = web.variables;
    web.stalls = true;
    assert.match(await up("failed", claim({ trigger: 1 }), retaining(2)), /error: \[OldKeyInUse\].*\/web/);
    assert.deepEqual([await works(old), await works(await secret())], [false, true]);
    await up("succeeded", claim({ trigger: 1 }), retaining(2));
  });

  describe("with a BucketAccess of the program", () => {
    async function upAccess(expected: "succeeded" | "failed", args: object): Promise<string> {
      const common = { namespace, mode: "controller" };
      const program = [
        {
          type: "objectstorage.BucketClaim",
          name: "claim",
          args: { ...common, bucketClassName: "safe", protocols: ["S3"] },
        },
        {
          type: "objectstorage.BucketAccess",
          name: "access",
          args: {
            namespace,
            bucketClaim: { $resource: "claim" },
            bucketAccessClassName: namespace,
            credentialsSecretName: "of-controller",
            ...args,
          },
        },
      ];
      const { status, output } = await stack.run({
        command: "up",
        program,
        variables: env.cluster.variables,
      });
      assert.equal(status, expected, output);
      return output;
    }
    const providers = built("provider/kubernetes/client") as { KubernetesClient: typeof KubernetesClient };
    const second = { secretName: "photos", extraKeys: ["aws-environment"] };

    it("restarts the Deployment of the second Secret after a trigger and another class", async () => {
      await upAccess("succeeded", second);
      web = await FakeDeployment.start(env.client, { namespace, name: "web", secret: "photos" });
      for (const more of [{}, { bucketAccessClassName: "keys" }]) {
        await nextSecond();
        const old = web.variables;
        await upAccess("succeeded", { ...second, rotation: { trigger: 1 }, ...more });
        await web.recover();
        assert.deepEqual([await works(old), await works(web.variables)], [false, true]);
      }
    });

    it("never writes or restarts for the controller's Secret, and fails once if a trigger ends its key under Pods", async () => {
      assert.match(await upAccess("failed", { restartWorkloads: true }), /restartWorkloads.*Set secretName/);
      await upAccess("succeeded", { restartWorkloads: false });
      const secrets = await env.client.list(secretKind, { namespace });
      assert.deepEqual(
        secrets.map(({ metadata }) => metadata.name),
        ["of-controller"],
      );
      await upAccess("succeeded", { ...second, restartWorkloads: true });
      const old = await secret();
      web = await FakeDeployment.start(env.client, { namespace, name: "web", secret: "of-controller" });
      await nextSecond();

      const patch = mock.method(providers.KubernetesClient.prototype, "patch");
      const leak = { ...second, rotation: { trigger: 1, waitSeconds: 1 } };
      assert.match(await upAccess("failed", leak), /error: \[OldKeyInUse\].*\/web/);
      assert.deepEqual(
        [await works(old), await works(await secret()), await web.restarts()],
        [false, true, 0],
      );
      const annotated = patch.mock.calls.flatMap(({ arguments: [kind, { name }, body] }) =>
        kind.kind === "Secret" && fieldAt(body, "metadata", "annotations") !== undefined ? name : [],
      );
      assert.deepEqual([...new Set(annotated)], ["photos"]);
      await upAccess("succeeded", leak);
    });
  });

  it("restarts a Deployment for the key of a replaced ObjectBucketClaim", async () => {
    const claimed = (bucketName: string) => ({ storageClassName: "gold", bucketName, protectData: false });
    const old = await deploy(claimed(`${namespace}-first`));
    await up("succeeded", claimed(`${namespace}-second`));
    assert.deepEqual([await works(old), await works(web.variables)], [false, true]);
  });

  it("fails once if the controller's driver has not revoked the key of a trigger", async () => {
    const old = await deploy(claim({}));
    mock.method(env.driver.client, "revoke", () => Promise.resolve());
    const leak = claim({ trigger: 1 }, { timeoutSeconds: 5 });
    assert.match(await up("failed", leak), /error: \[KeyStillValid\]/);
    assert.deepEqual([await works(old), await works(web.variables)], [true, true]);
    await up("succeeded", leak);
  });
});
