import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as path from "node:path";
import { directFetch } from "../../../tools/local/direct-fetch";
import { requireNode } from "../../../tools/local/node/node";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";
import { storeTools, toolsOfDemo } from "../../../tools/setup/required-tools";
import { providedToolsVariable } from "../../../tools/toolchain/inside-tests";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";

const root = path.join(__dirname, "..", "..", "..");

interface DemoRun {
  readonly code: number | null;
  readonly text: string;
}

const npmScript = ["tools/setup/run.mjs", "demo"];
/** Skips the set-up, which would find the tests' Kubernetes plugin and add --claims. */
const withoutSetup = ["-r", "ts-node/register/transpile-only", "tools/demo/main.ts"];

/** Runs Node.js with the arguments. `onOutput` receives all output so far. */
function runDemo(
  args: readonly string[],
  variables: Readonly<Record<string, string>> = {},
  onOutput: (text: string, interrupt: () => void) => void = () => undefined,
): Promise<DemoRun> {
  return new Promise((resolve, reject) => {
    const demo = spawn(process.execPath, args, {
      cwd: root,
      env: { ...process.env, ...variables },
      stdio: ["ignore", "pipe", "pipe"],
    });
    let text = "";
    const take = (chunk: Buffer): void => {
      text += chunk.toString();
      onOutput(text, () => demo.kill("SIGINT"));
    };
    demo.stdout.on("data", take);
    demo.stderr.on("data", take);
    demo.once("error", reject);
    demo.once("close", (code) => {
      resolve({ code, text });
    });
  });
}

function assertAdoptionAndStatus(text: string): void {
  assert.match(text, /✓ reads the adopted bucket with its own Secret: "old data"/);
  assert.match(text, /^ *archive .* ok\n *photos .* ok$/m);
  assert.match(text, /✓ pulumi destroy.*✓ the adopted bucket still has its object: "old data"/s);
  assert.doesNotMatch(text, /warning/i);
}

describe("npm run demo", function () {
  this.timeout(600_000);

  it("shows an adoption, a rotation, the status and a review in two screens, without the Kubernetes plugin", async () => {
    const { code, text } = await runDemo(withoutSetup, {
      [providedToolsVariable]: [...toolsOfDemo({}), storeTools.seaweedfs].join(","),
    });
    assert.equal(code, 0, text);
    assert.match(text, /new cosi\.AppBucket\("photos"/);
    assert.match(
      text,
      /created replacement\n.*Secret photos updated\n.*BucketAccess photos deleted original/,
    );
    assert.match(text, /✓ the new key reads the object: "hello".*\n✓ the old key is revoked/);
    assert.match(text, /exit code 1.*\n.*bucket photos-\w+ is deleted/);
    assert.match(text, /✓ users in the store: none/);
    assertAdoptionAndStatus(text);
    assert.match(text, /--claims` compiles/);
    assert.ok(text.split("\n").length <= 60, text);
  });

  it("adds a Deployment and a claim if the plugin is available, on the store that --store names", async function () {
    await (await startStoreOrSkip(this, "garage")).stop();

    const { code, text } = await runDemo([...npmScript, "--store", "garage"]);
    assert.equal(code, 0, text);
    assert.match(
      text,
      /bucketclaims\n\s+NAME\s+CLASS\s+BUCKET\s+READY\s+AGE\n\s+photos\s+gold\s+bucket-\S+\s+true/,
    );
    assert.match(text, /✓ S3 store: Garage \d/);
    assert.match(text, /✓ writes an object/);
    assert.equal(text.match(/✓ reads it: "hello"/g)?.length, 2);
    assert.match(text, /Deployment web updated\n.*BucketAccess photos deleted original/);
    assert.match(text, /✓ cannot write to another bucket: AccessDenied/);
    assert.match(text, /\[DataProtected\] Deployment web would move from the bucket photos-/);
    assert.match(text, /23 unchanged/);
    assert.match(text, /✓ COSI objects in the cluster: none/);
    assert.match(text, /✓ new buckets in the store: none/);
    assertAdoptionAndStatus(text);
    assert.match(text, /✓ users in the store: none/);
  });

  it("rotates the key of running Pods with --pods, and counts their failed requests", async function () {
    await skipIfUnavailable(this, "a node", requireNode());
    const { code, text } = await runDemo([...npmScript, "--pods"]);
    assert.equal(code, 0, text);
    const keys = [...text.matchAll(/^ {2}web-\S+ +(\S+) +[1-9]\d* +0$/gm)].map(([, key]) => key);
    assert.deepEqual([keys.length, new Set(keys).size], [4, 2], text);
    assert.match(text, /^[1-9]\d* requests, 0 failed$/m);
  });

  it("lists the stores when --store names an unknown one", async () => {
    const { code, text } = await runDemo([...npmScript, "--store", "mino"]);
    assert.equal(code, 2, text);
    assert.match(text, /Unknown store "mino"\. Use one of: .*minio, garage, ceph/);
  });

  it("prints Pulumi's output with --verbose, keeps running with --keep, and stops everything on Ctrl-C", async () => {
    let interrupted = false;
    const { code, text } = await runDemo([...withoutSetup, "--keep", "--verbose"], {}, (sofar, interrupt) => {
      if (interrupted || !/^aws --endpoint-url /m.test(sofar)) return;
      interrupted = true;
      interrupt();
    });
    assert.equal(code, 130, text);
    assert.match(text, /^Updating \(test\):$/m);
    const server = /^aws --endpoint-url (\S+) s3 ls$/m.exec(text)?.[1];
    assert.ok(server !== undefined);
    await assert.rejects(directFetch(server), "the store has ended");
    assert.match(text, /^export PULUMI_BACKEND_URL='file:/m);
  });

  it("names the store when it rejects the key", async function () {
    const store = await startStoreOrSkip(this, "minio");
    const { code, text } = await runDemo(withoutSetup, {
      PULUMI_COSI_TEST_S3_ENDPOINT: store.endpoint,
      PULUMI_COSI_TEST_S3_ACCESS_KEY_ID: store.accessKeyId,
      PULUMI_COSI_TEST_S3_SECRET_ACCESS_KEY: "mistyped",
    }).finally(store.stop);
    assert.equal(code, 1, text);
    assert.match(text, /Cannot create bucket "\S+" at http\S+: .*signature/);
  });

  it("prints Pulumi's whole output when an update fails", async function () {
    const store = await startStoreOrSkip(this, "minio");
    // This key can create the bucket that the demo adopts, but no user.
    const key = await administratorOf(store).createUser("limited", "unused");
    const policy = { policyName: "readwrite", userOrGroup: key.accessKeyId, isGroup: "false" };
    await adminClient(store, "minio")("PUT", "set-user-or-group-policy", policy);
    const { code, text } = await runDemo(withoutSetup, {
      PULUMI_COSI_TEST_S3_ENDPOINT: store.endpoint,
      PULUMI_COSI_TEST_S3_ACCESS_KEY_ID: key.accessKeyId,
      PULUMI_COSI_TEST_S3_SECRET_ACCESS_KEY: key.secretAccessKey,
    }).finally(store.stop);
    assert.equal(code, 1, text);
    assert.match(text, /✗ pulumi up/);
    assert.match(text, /^Updating \(test\):$.*^Diagnostics:$.*^pulumi up exited with/ms);
  });

  it("stops its processes when it fails", async () => {
    // A store without keys fails after the API server has started, which could keep the demo from exiting.
    const { code, text } = await runDemo(npmScript, { PULUMI_COSI_TEST_S3_ENDPOINT: "http://127.0.0.1:9" });
    assert.equal(code, 1, text);
    assert.match(text, /✓ API server/);
    assert.match(text, /PULUMI_COSI_TEST_S3_ACCESS_KEY_ID/);
  });
});
