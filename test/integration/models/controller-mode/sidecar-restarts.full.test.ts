import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { errorText } from "../../../../provider/util/error-text";
import { until } from "../../../../tools/load/traffic";
import { s3Client } from "../../../../tools/local/stores/clients";
import { startControllerEnvironment } from "../../../support/models/controller-mode/environment";
import { kinds } from "../../../support/models/controller-mode/v1alpha2/crds";
import { assertDenied } from "../../../support/stores/probes";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const namespace = "shop";
const accessModes = { objectData: "ReadWrite", objectMetadata: "ReadWrite", bucketMetadata: "ReadOnly" };

describe("three restarts of the sidecar of v1alpha2 under load [OS2-045] [OS2-046]", function () {
  this.timeout(600_000);

  for (const storeName of ["minio", "seaweedfs", "garage"] as const) {
    it(`change no key and fail no request on ${storeName}`, async function () {
      const env = await skipIfUnavailable(
        this,
        storeName,
        startControllerEnvironment({ storeName, version: "v1alpha2" }),
      );
      const { client, v1alpha2 } = env;
      const keys = new Map<string, Awaited<ReturnType<typeof env.key>>>();
      const [loads, failures] = [[] as Promise<void>[], [] as string[]];
      const stopped = new AbortController();
      let requests = 0;

      async function declare(name: string): Promise<void> {
        const metadata = { namespace, name };
        await client.create(kinds.claim, { metadata, spec: { bucketClassName: "gold" } });
        const bucketClaims = [{ bucketClaimName: name, accessSecretName: name, accessModes }];
        const spec = { bucketAccessClassName: "keys", protocol: "S3", bucketClaims };
        await client.create(kinds.access, { metadata, spec });
      }
      /** Keeps the first key, as a running Pod does. */
      async function use(name: string): Promise<void> {
        await v1alpha2.ready(kinds.access, { namespace, name });
        const key = await env.key(namespace, name);
        keys.set(name, key);
        const [s3, object] = [s3Client(key), { Bucket: key.bucket, Key: "log" }];
        const load = async () => {
          while (!stopped.signal.aborted) {
            try {
              await s3.putObject({ ...object, Body: name });
              assert.equal(await (await s3.getObject(object)).Body?.transformToString(), name);
            } catch (error) {
              failures.push(`${name}: ${errorText(error)}`);
            }
            requests += 2;
            await pause(100);
          }
        };
        loads.push(load());
      }

      try {
        await env.cluster.createNamespace(namespace);
        for (const round of [0, 1, 2, 3]) {
          // The restart interrupts the work on these two.
          const names = [`a${round}`, `b${round}`];
          for (const name of names) await declare(name);
          await pause(100 * round);
          if (round > 0) await v1alpha2.restartSidecar();
          for (const name of names) await use(name);
          const goal = requests + 10 * keys.size;
          await until("more requests", () => requests > goal);
        }
        stopped.abort();
        await Promise.all(loads);
        assert.deepEqual(failures, []);
        for (const [name, key] of keys) assert.deepEqual(await env.key(namespace, name), key);

        for (const name of keys.keys()) await client.delete(kinds.access, { namespace, name });
        await until("the revokes", async () => (await client.list(kinds.access)).length === 0);
        for (const key of keys.values()) await assertDenied(key);
      } finally {
        stopped.abort();
        await env.stop();
      }
    });
  }
});
