import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withEndpoint } from "../../../tools/local/example-store";
import type { StoreAccess } from "../../../tools/local/store-access";
import { adminClient } from "../../../tools/local/stores/clients";
import { seaweedfs, seaweedfs418 } from "../../../tools/local/stores/seaweedfs";
import { Page } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { keyInSecret } from "../../support/packaging/readme-program";
import { programWithTsNode } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { assertWorks } from "../../support/stores/probes";
import { minioQuickStart, seaweedfsChart, seaweedfsQuickStart } from "../../support/stores/quick-starts";
import { skipIfUnavailable, startStoreOrSkip } from "../../support/stores/start-or-skip";

describe("the README's first program on a store with the defaults of its quick start", function () {
  this.timeout(600_000);
  const cleanups: (() => unknown)[] = [];
  let cluster: Cluster, stack: Stack, source: string, namespace: string;
  let count = 0;

  before(async () => {
    cluster = await Cluster.start({ controllerManager: false });
  });
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0)) await cleanup();
  });
  after(() => cluster.stop());

  async function deploy<Store extends StoreAccess & { stop(): Promise<void> }>(store: Store): Promise<Store> {
    cleanups.unshift(() => store.stop());
    namespace = `shop-${++count}`;
    const [program = ""] = new Page("README.md").blocks("ts");
    source = withEndpoint(program, store).replaceAll('"shop"', `"${namespace}"`);
    const key = { STORE_ACCESS_KEY_ID: store.accessKeyId, STORE_SECRET_ACCESS_KEY: store.secretAccessKey };
    stack = await Stack.create({ source }, { ...cluster.variables, ...key, ...programWithTsNode });
    cleanups.unshift(() => stack.remove());
    return store;
  }

  /** Returns the setting that the first line of the first error names. */
  async function failsWith(advice: RegExp): Promise<string> {
    const output = await stack.fail(["up", "--yes", "--skip-preview"]);
    const [first = ""] = /error: .*/.exec(output) ?? [];
    return advice.exec(first)?.[1] ?? assert.fail(output);
  }

  async function succeeds(variables?: Record<string, string>): Promise<void> {
    await stack.up(variables);
    await assertWorks(await keyInSecret(cluster, "photos", namespace));
  }

  it("works on MinIO", async function () {
    await deploy(await skipIfUnavailable(this, "minio", minioQuickStart()));
    await succeeds();
  });

  for (const [command, recipe] of [
    ["weed mini", seaweedfs],
    ["weed server", seaweedfs418],
  ] as const) {
    it(`names the flag that makes the IAM API of ${command} writable`, async function () {
      const store = await deploy(await skipIfUnavailable(this, command, seaweedfsQuickStart(recipe)));
      const advice = `\\] the IAM API of SeaweedFS at \\S+ is read-only.* or (\\S+) for [^;]*\`${command}\`[^;]*$`;
      await store.restart(await failsWith(new RegExp(advice)));
      await succeeds();
    });
  }

  it("names the missing identity and then the flag of the gateway in SeaweedFS's chart", async function () {
    const store = await deploy(await skipIfUnavailable(this, "weed s3", seaweedfsChart(seaweedfs)));
    const flag = await failsWith(/give it an administrator with (\S+) for `weed s3`/);
    const credentials = [{ accessKey: store.accessKeyId, secretKey: store.secretAccessKey }];
    const config = join(store.folder, "identities.json");
    await writeFile(
      config,
      JSON.stringify({ identities: [{ name: "admin", credentials, actions: ["Admin"] }] }),
    );
    await store.restart(`${flag}=${config}`);
    await store.restart(await failsWith(/is read-only.* with (\S+) for `weed s3`/));
    await succeeds();
  });

  it("names the inputs for Garage's admin API", async function () {
    const { admin = assert.fail() } = await deploy(await startStoreOrSkip(this, "garage"));
    const backend = await failsWith(/set s3\.backend to ("garage"), s3\.adminEndpoint and s3\.adminToken/);
    const inputs = `backend: ${backend}, adminEndpoint: "${admin.endpoint}", adminToken: process.env.TOKEN`;
    stack.write(source.replace('credentialsFromEnv: "STORE"', inputs));
    await succeeds({ TOKEN: admin.token });
  });

  it("names the capabilities that a new Ceph user lacks", async function () {
    const store = await startStoreOrSkip(this, "ceph");
    const [admin, uid] = [adminClient(store, "ceph"), "testuser"];
    const key = { accessKeyId: "TESTUSER", secretAccessKey: "secret-of-the-test-user" };
    await deploy({ ...store, ...key });
    await admin("PUT", "user", {
      uid,
      "display-name": uid,
      "access-key": key.accessKeyId,
      "secret-key": key.secretAccessKey,
    });
    const caps = await failsWith(/radosgw-admin caps add --uid <user> --caps '([^']+)'/);
    await admin("PUT", "user", { caps: "", uid, "user-caps": caps });
    await succeeds();
  });
});
