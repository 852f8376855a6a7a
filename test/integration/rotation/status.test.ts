import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { load } from "js-yaml";
import type { LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";
import {
  accessesIn,
  kubeconfigOfAccount,
  readOnlyAdministrator,
  rowOf,
  runStatus,
} from "../../support/cli/status";
import { readFile } from "../../support/docs/page";
import { withEnvironment } from "../../support/environment";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("pulumi-cosi status, on MinIO and an API server with a simulated engine", function () {
  const { driver, store, cluster, secrets, state, backUp, up } = useSimulatedStack("minio");
  const photos = (args: object = {}) => [
    {
      type: "AppBucket",
      name: "photos",
      args: { driver, namespace: "staging", bucketName: "photos", ...args },
    },
  ];
  const status = async (variables: Record<string, string> = {}, ...args: string[]) => {
    const resources = await state();
    return withEnvironment({ ...store().variables, ...cluster().variables, ...variables }, () =>
      runStatus(resources, ...args),
    );
  };
  const verdict = async (variables?: Record<string, string>) => {
    const result = await status(variables);
    return `${result.code} ${rowOf(result, "photos")["STATUS"] ?? result.err}`;
  };
  const send = (...request: [method: string, path: string, body?: object]) =>
    cluster().issuer.send(...request);
  const core = "/api/v1/namespaces/staging";
  const secret = async () => (await secrets()).get("staging/photos") ?? {};
  const minio = () => store().server as LocalStore;
  const admin = () => adminClient(store().server, "minio");
  const spec = { containers: [{ name: "app", image: "app", envFrom: [{ secretRef: { name: "photos" } }] }] };

  it("shows a working key and its CronJob to a read-only administrator, and writes nothing", async () => {
    await up(photos({ rotation: { everyDays: 90 } }));
    const cronJobs = "/apis/batch/v1/namespaces/staging/cronjobs";
    const jobTemplate = { spec: { template: { spec: { ...spec, restartPolicy: "Never" } } } };
    await send("POST", cronJobs, { metadata: { name: "dump" }, spec: { schedule: "@daily", jobTemplate } });
    const key = await readOnlyAdministrator(minio());
    const KUBECONFIG = path.join(path.dirname(cluster().issuer.plane.kubeconfig), "status-reader");
    fs.writeFileSync(KUBECONFIG, await kubeconfigOfAccount(cluster().issuer, "staging", "reader"));
    const variables = {
      KUBECONFIG,
      AWS_ACCESS_KEY_ID: key.accessKeyId,
      AWS_SECRET_ACCESS_KEY: key.secretAccessKey,
    };
    assert.equal(await verdict(variables), "3 key ok, Secret and Pods unknown");

    const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/staging";
    await send("POST", `${rbac}/roles`, load(readFile("rbac/status-reader.yaml")) as object);
    await send("POST", `${rbac}/rolebindings`, {
      metadata: { name: "reader" },
      roleRef: { kind: "Role", name: "pulumi-cosi-status" },
      subjects: [{ kind: "ServiceAccount", namespace: "staging", name: "reader" }],
    });
    const result = await status(variables);
    await send("DELETE", `${cronJobs}/dump`);
    assert.deepEqual([result.code, result.err], [0, ""], result.out);
    assert.match(
      result.out,
      /\nphotos +staging\/photos +rw photos +\dm +\d{4}-\d\d-\d\d +CronJob dump +ok\n$/,
    );
    await assert.rejects(
      administratorOf({ ...store().server, ...key }).createBucket("other"),
      /Access Denied/,
    );
  });

  it("names the Pod that holds an old key, until its advice is followed", async () => {
    await up(photos());
    await send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } });
    const pod = (await send("POST", `${core}/pods`, { metadata: { name: "web" }, spec })) as object;
    const containerStatuses = [{ name: "app", state: { running: { startedAt: new Date().toISOString() } } }];
    await send("PUT", `${core}/pods/web/status`, { ...pod, status: { phase: "Running", containerStatuses } });
    // The API server's times have whole seconds.
    await setTimeout(2000);
    const narrowed = photos({ accessMode: "ro" });
    await up(narrowed);
    const held = await status();
    assert.deepEqual([held.code, rowOf(held, "photos")["STATUS"]], [1, "1 old key in use"]);
    assert.match(
      held.out,
      /\nphotos: Pod staging\/web still uses the key from before [\d-]+\. Restart it, then run `pulumi up`\.\n/,
    );
    assert.match((await status({}, "photos")).out, /^current .* works +-\nwaiting .* Pod web \(1 Pod\)$/m);

    await send("DELETE", `${core}/pods/web?gracePeriodSeconds=0`);
    assert.equal(await verdict(), "1 1 old key to revoke");
    await up(narrowed);
    assert.equal(await verdict(), "0 ok");
  });

  for (const [summary, change] of Object.entries({
    "key dead": async () =>
      admin()("DELETE", "remove-user", { accessKey: (await secret())["AWS_ACCESS_KEY_ID"] ?? "" }),
    "Secret missing": () => send("DELETE", `${core}/secrets/photos`),
    "Secret changed": async () =>
      send("PUT", `${core}/secrets/photos`, {
        ...((await send("GET", `${core}/secrets/photos`)) as object),
        data: {},
      }),
  })) {
    it(`reports "${summary}" without a secret, and up --refresh repairs it`, async () => {
      await up(photos());
      const { AWS_SECRET_ACCESS_KEY: key = assert.fail() } = await secret();
      await change();
      const result = await status();
      assert.deepEqual([result.code, rowOf(result, "photos")["STATUS"]], [1, summary], result.out);
      assert.match(result.out, /Run `pulumi up --refresh`/);
      assert.ok(!(result.out + result.err).includes(key));
      await up(photos(), { refresh: true });
      assert.equal(await verdict(), "0 ok");
    });
  }

  it("reports the newer key that an older state does not track", async () => {
    await up(photos({ rotation: { trigger: 1 } }));
    const restore = backUp();
    await up(photos({ rotation: { trigger: 2 } }));
    await restore();
    const [{ keys, findings } = assert.fail()] = accessesIn(await status({}, "--json"));
    assert.deepEqual(
      findings.map(({ code }) => code),
      ["dead-key", "changed-secret", "untracked-key"],
    );
    assert.deepEqual([keys[1]?.role, keys[1]?.account], ["untracked", (await secret())["AWS_ACCESS_KEY_ID"]]);
  });

  it("reports a missing bucket", async () => {
    await up(photos());
    await administratorOf(store().server).deleteBucket("photos");
    assert.equal(await verdict(), "1 bucket missing");
  });

  it("exits with 3 for a wrong password, but with 0 for a key that it can never check", async () => {
    await up(photos());
    assert.equal(await verdict({ AWS_SECRET_ACCESS_KEY: "incorrect-password" }), "3 unknown");
    const key = await administratorOf(minio()).createUser("own", "photos");
    const [app = assert.fail()] = photos({
      existingAccount: { accountId: "own", ...key },
      bucketName: "other",
    });
    await up([...photos(), { ...app, name: "adopted" }]);
    const result = await status();
    assert.deepEqual([result.code, rowOf(result, "adopted")["STATUS"]], [0, "unknown"], result.out);
    assert.match(result.out, /\nadopted: Cannot check key/);
  });
});
