import assert from "node:assert/strict";
import { useMemoryStack } from "../memory-stack";
import type { Declaration, Invocation } from "../sequences/executors/executor";

/** A stack on fakes, with the declarations and checks for updates that could move an application to other data. */
export function useDataStack() {
  const stack = useMemoryStack();
  const { driver, store, secrets, up, failingUp } = stack;
  const namespace = "staging";
  const app = (name: string, args = {}, options = {}) => ({
    type: "AppBucket",
    name,
    args: { namespace, driver, ...args },
    options,
  });
  const web = (name: string) => ({ type: "FakeWorkload", name: "web", args: { app: { $resource: name } } });
  const script = (source: string) => ({
    type: "Script",
    name: "script",
    args: {
      source: `const [cosi, pulumi] = [require("pulumi-cosi"), require("@pulumi/pulumi")];
        const { FakeWorkload } = require("./fake-workload.cjs");
        const driver = new cosi.Driver("own", { command: ["cosi-driver-s3"] });
        const app = (name, args, opts) => new cosi.AppBucket(name, { namespace: "staging", driver, ...args }, opts);
        ${source}`,
    },
  });

  /** The bucket that a Secret gives its workloads. */
  async function bucketIn(secret: string, place = namespace) {
    const data = (await secrets()).get(`${place}/${secret}`);
    assert.ok(data, `Secret ${secret} does not exist`);
    return data["BUCKET_NAME"] ?? /"bucketName":"([^"]+)"/.exec(data["BucketInfo"] ?? "")?.[1] ?? "";
  }
  const objectsVia = async (secret: string, place?: string) =>
    (await store().view(await bucketIn(secret, place))).objects;

  async function deploy(program: readonly Declaration[], secret = "photos") {
    await up(program);
    const bucket = await bucketIn(secret);
    await store().seed(bucket);
    return bucket;
  }

  /** Expects a stop in the preview, and twice in an update without one. Neither may change a bucket or a Secret. */
  async function stopOf(program: readonly Declaration[], options: Partial<Invocation> = {}) {
    const observe = async () => [await store().buckets(), await store().accounts(), await secrets()];
    const before = await observe();
    const output = await failingUp(program, { ...options, previewOnly: true });
    const [code = ""] = /\[Data(LeftBehind|Protected)\]/.exec(output) ?? assert.fail(output);
    for (const _attempt of [1, 2])
      assert.ok((await failingUp(program, { ...options, skipPreview: true })).includes(code));
    assert.deepEqual(await observe(), before);
    return output;
  }

  return { ...stack, app, web, script, bucketIn, objectsVia, deploy, stopOf };
}
