// A stack of the simulated engine whose access adopts a key that another provider issues and deletes.
import assert from "node:assert/strict";
import { assertCode } from "../errors";
import { startFakePod } from "../kubernetes/fake-pods";
import { useSimulatedStack } from "../simulated-stack";
import { issueKeySource, startKeyApi } from "../stores/key-api";

// The arguments of these three are source code.
export const key = (name: string, more = "waitForPods: true", options = "{}") =>
  `existingAccount: { ...issueKey("${name}", "photos", ${options}), ${more} }`;
export const app = (args: string) =>
  `new cosi.AppBucketAccess("photos", { namespace, bucket: new cosi.Bucket("photos", { driver, name: "photos" }), ${args} });`;
export const claim = (args: string) => `
    const { BucketClass, BucketClaim, BucketAccessClass, BucketAccess } = cosi.objectstorage;
    const bucketClaim = new BucketClaim("claim", { namespace, protocols: ["S3"], bucketClass: new BucketClass("gold", { driver }) });
    const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
    new BucketAccess("access", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "photos", extraKeys: ["aws-environment"], ${args} });`;

export function useAdoptedKeyStack() {
  const stack = useSimulatedStack("minio");
  const namespace = "staging";
  let api: Awaited<ReturnType<typeof startKeyApi>>;
  let pods: Awaited<ReturnType<typeof startFakePod>>[] = [];
  before(async () => (api = await startKeyApi(stack.store().server)));
  after(() => api.stop());
  afterEach(async () => {
    for (const pod of pods) await pod.exit().catch(() => undefined);
    pods = [];
  });

  function run(update: typeof stack.up, body: string, waitSeconds: string, options = {}): Promise<string> {
    const source = `const cosi = require("pulumi-cosi"); ${issueKeySource}
      const namespace = "${namespace}";
      const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
      ${body}`;
    const variables = {
      ...stack.store().variables,
      ...stack.cluster().variables,
      ...api.variables,
      PULUMI_COSI_POD_WAIT_SECONDS: waitSeconds,
    };
    return update([], {
      program: [{ type: "Script", name: "program", args: { source } }],
      variables,
      ...options,
    });
  }
  const up = (body: string, waitSeconds = "1") => run(stack.up, body, waitSeconds);
  const secret = async () => (await stack.secrets()).get(`${namespace}/photos`) ?? {};
  const currentKey = async () => (await secret())["AWS_ACCESS_KEY_ID"] ?? "";
  const exists = async (id: string) => (await stack.store().accounts()).includes(id);

  async function startPod(name: string) {
    const pod = await startFakePod(stack.cluster(), namespace, name);
    pods.push(pod);
    return { ...pod, name, key: await currentKey() };
  }

  /** Runs an update that must fail for the Pod, and leave its key in the store. */
  async function assertHeld(body: string, pod: { name: string; key: string }, options = {}): Promise<string> {
    const output = await run(stack.failingUp, body, "1", options);
    assertCode(output, "OldKeyHeld", "was not released", `Pod ${namespace}/${pod.name}`);
    assert.doesNotMatch(output, /overlap|waiting key|whenInUse|same name|SharedAccount/);
    assert.ok(await exists(pod.key), output);
    return output;
  }

  /** Changes the key under a running Pod. The old key must exist until that Pod has exited, and no longer. */
  async function assertOutlivesPod(before: string, after: string): Promise<void> {
    await up(before);
    const job = await startPod("job");
    await assertHeld(after, job);
    const next = await currentKey();
    assert.notEqual(next, job.key);
    await startPod("later");
    await assertHeld(after, job, { refresh: true });
    await job.exit();
    assert.doesNotMatch(await up(after), /OldKey|retained|same name/);
    assert.deepEqual([await stack.store().accounts(), await currentKey()], [[next], next]);
    await run(stack.up, after, "1", { command: "destroy" });
    assert.deepEqual(await stack.store().accounts(), []);
  }

  /** Reverts a failed change of key, which must wait only for the Pods that may hold the newer key. */
  async function assertRevertible(access: typeof app): Promise<void> {
    await up(access(key("a")));
    const job = await startPod("job");
    await assertHeld(access(key("b")), job);
    const later = await startPod("later");
    assert.doesNotMatch(await assertHeld(access(key("a")), later), /\/job/);
    await later.exit();
    await up(access(key("a")));
    assert.deepEqual([await stack.store().accounts(), await currentKey()], [[job.key], job.key]);
    // The Pod is older than the revert that brought its key back.
    await assertHeld(access(key("c")), job);
  }

  return {
    stack,
    run,
    up,
    secret,
    currentKey,
    exists,
    startPod,
    assertHeld,
    assertOutlivesPod,
    assertRevertible,
  };
}
