// Pods on an API server without a kubelet, whose status the test writes.
import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { customEntriesAnnotation } from "../../../provider/kubernetes/keyless-entries";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient } from "../../../tools/local/stores/clients";
import { CertificateAuthority } from "../../support/certificate-authority";
import { accessesIn, runStatus, useLongLivedStatusDrivers } from "../../support/cli/status";
import { withEnvironment } from "../../support/environment";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("the Pods that lack the current key, in status and in an update [DATA-015]", function () {
  const { driver, store, cluster, secrets, state, up } = useSimulatedStack("minio");
  useLongLivedStatusDrivers();
  const core = "/api/v1/namespaces/staging";
  const send = (...request: [method: string, path: string, body?: object]) =>
    cluster().issuer.send(...request);
  const photos = (args: object = {}) => [
    {
      type: "AppBucket",
      name: "photos",
      args: { driver, namespace: "staging", bucketName: "photos", restartWorkloads: false, ...args },
    },
  ];
  /** Revokes the old key without the two minutes for Pods to catch up. */
  const triggered = (trigger: number, args = {}) =>
    photos({ rotation: { trigger, waitSeconds: 0 }, ...args });
  const nextSecond = () => pause(1050 - (Date.now() % 1000));
  const pods = new Set<string>();

  async function status() {
    const resources = await state();
    const variables = { ...store().variables, ...cluster().variables };
    const result = await withEnvironment(variables, () => runStatus(resources, "--json"));
    const [{ findings, notes, keys, usedBy } = assert.fail(result.err)] = accessesIn(result);
    return {
      code: result.code,
      findings: findings.map(({ code, message }) => `${code}: ${message}`).join("\n"),
      notes: notes.join("\n"),
      holders: keys.map(({ role, holders }) => `${role}: ${holders?.flatMap((one) => one.pods).join()}`),
      usedBy,
    };
  }

  /** Starts or replaces a Pod, in a second of its own. */
  async function startPod(
    name: string,
    { secret = "photos", isMounted = false, phase = "Running", entries = [] as string[] } = {},
  ) {
    if (pods.has(name)) await send("DELETE", `${core}/pods/${name}?gracePeriodSeconds=0`);
    pods.add(name);
    await nextSecond();
    const env = entries.map((key) => ({ name: key, valueFrom: { secretKeyRef: { name: secret, key } } }));
    const variables = entries.length > 0 ? { env } : { envFrom: [{ secretRef: { name: secret } }] };
    const reads = isMounted ? { volumeMounts: [{ name: "key", mountPath: "/key" }] } : variables;
    const items = entries.map((key) => ({ key, path: key }));
    const volumes = isMounted ? [{ name: "key", secret: { secretName: secret, items } }] : [];
    const spec = { containers: [{ name: "app", image: "app", ...reads }], volumes };
    const pod = (await send("POST", `${core}/pods`, { metadata: { name }, spec })) as object;
    const containerStatuses = [{ name: "app", state: { running: { startedAt: new Date().toISOString() } } }];
    await send("PUT", `${core}/pods/${name}/status`, { ...pod, status: { phase, containerStatuses } });
    await nextSecond();
  }

  before(() => send("POST", `${core}/serviceaccounts`, { metadata: { name: "default" } }));
  afterEach(async () => {
    for (const name of pods) await send("DELETE", `${core}/pods/${name}?gracePeriodSeconds=0`);
    pods.clear();
  });

  it("reports a Pod whose key a trigger has revoked, until it restarts", async () => {
    await up(triggered(1));
    await startPod("web");
    await startPod("mounting", { isMounted: true });
    await startPod("finished", { phase: "Succeeded" });
    await up(triggered(1, { secretLayouts: ["rclone"] }));
    assert.ok((await secrets()).get("staging/photos")?.["rclone.conf"]);
    const kept = await status();
    assert.deepEqual([kept.code, kept.findings, kept.notes], [0, "", ""]);

    await up(triggered(2));
    const { code, findings, notes, holders, usedBy } = await status();
    assert.deepEqual([code, holders, usedBy], [1, ["current: mounting"], ["Pod mounting", "Pod web"]]);
    assert.match(findings, /^revoked-key-in-use: Pod staging\/web still has a key .* Restart it[^\n]*$/);
    assert.match(notes, /^Pod staging\/mounting started with an earlier key/);

    await startPod("web");
    assert.equal((await status()).code, 0);
  });

  it("keeps no key for a Pod that reads only where the bucket is, and still lists it as a user", async () => {
    const args = { prefix: "in/", caBundle: new CertificateAuthority().cert };
    await up(photos(args));
    await startPod("frontend", { entries: ["BUCKET_NAME", "BUCKET_PREFIX", "S3_ENDPOINT_URL"] });
    await startPod("proxy", { entries: ["ca.crt"], isMounted: true });
    const accessKey = (await secrets()).get("staging/photos")?.["AWS_ACCESS_KEY_ID"] ?? "";
    assert.doesNotMatch(await up(photos({ ...args, allowDelete: false })), /OldKey/);
    const users = await adminClient(store().server, "minio")("GET", "user-info", { accessKey }).catch(String);
    assert.match(users, /NoSuchUser|does not exist/);
    assert.deepEqual(await status(), {
      code: 0,
      findings: "",
      notes: "",
      holders: ["current: "],
      usedBy: ["Pod frontend", "Pod proxy"],
    });
  });

  it("keeps a key for a Pod that has read a standard entry while the program overrode it", async () => {
    await up(photos({ secretTemplates: { S3_ENDPOINT_URL: "{{ secretAccessKey | base64 }}" } }));
    await startPod("encoded", { entries: ["S3_ENDPOINT_URL"] });
    await up(photos());
    assert.match(await up(photos({ allowDelete: false })), /OldKeyValid.*Pod staging\/encoded/);
  });

  it("trusts only the reserved entries of a Secret that an earlier release wrote", async () => {
    await up(photos());
    const secret = (await send("GET", `${core}/secrets/photos`)) as { metadata: { annotations: object } };
    assert.ok(Reflect.deleteProperty(secret.metadata.annotations, customEntriesAnnotation));
    await send("PUT", `${core}/secrets/photos`, secret);
    await startPod("name", { entries: ["BUCKET_NAME"] });
    await startPod("url", { entries: ["S3_ENDPOINT_URL"] });
    assert.deepEqual((await status()).holders, ["current: url"]);
    await up(photos({ allowDelete: false }));
    await up(photos({ allowDelete: false }));
    assert.deepEqual((await status()).holders, ["current: "]);
  });

  it("names the Pod of a repaired account in the update, and then in status", async () => {
    await up(photos());
    await startPod("web");
    const accessKey = (await secrets()).get("staging/photos")?.["AWS_ACCESS_KEY_ID"] ?? "";
    await adminClient(store().server, "minio")("DELETE", "remove-user", { accessKey });
    assert.match(await up(photos(), { refresh: true }), /OldKeyInUse.*Pod staging\/web\. .*restart them/);
    assert.match((await status()).findings, /^revoked-key-in-use: Pod staging\/web /);
    await startPod("web");
    assert.equal((await status()).code, 0);
    assert.doesNotMatch(await up(photos(), { refresh: true }), /OldKeyInUse/);
  });

  it("reports a Pod whose waiting key was deleted during the overlap", async () => {
    const overlapping = (trigger: number) => photos({ rotation: { trigger, overlapHours: 1 } });
    await up(overlapping(1));
    await startPod("web");
    const accessKey = (await secrets()).get("staging/photos")?.["AWS_ACCESS_KEY_ID"] ?? "";
    await up(overlapping(2));
    assert.equal((await status()).code, 0);
    await adminClient(store().server, "minio")("DELETE", "remove-user", { accessKey });
    assert.match((await status()).findings, /^revoked-key-in-use: Pod staging\/web /);
  });

  for (const adoption of ["Secret", "account"]) {
    it(`only notes a Pod with the user's own key from before the adoption of its ${adoption}`, async () => {
      const args = adoption === "Secret" ? { adoptSecret: true } : {};
      if (adoption === "Secret") {
        const stringData = { AWS_ACCESS_KEY_ID: "own", AWS_SECRET_ACCESS_KEY: "own-password" };
        await send("POST", `${core}/secrets`, { metadata: { name: "photos" }, stringData });
      } else {
        const key = await administratorOf(store().server).createUser("own", "readwrite");
        await up(photos({ existingAccount: { accountId: key.accessKeyId, ...key } }));
      }
      await startPod("old");
      await up(triggered(1, args));
      const adopted = await status();
      assert.deepEqual([adopted.code, adopted.holders], [0, ["current: "]]);
      assert.match(adopted.notes, /^Pod staging\/old may still use your own key/);

      await startPod("later");
      await up(triggered(2, args));
      assert.match((await status()).findings, /^revoked-key-in-use: Pod staging\/later [^\n]*$/);
    });
  }

  it("finds the Pods of a Secret name that only lasted between two updates of the access", async () => {
    await up(triggered(1));
    await up(triggered(1, { secretName: "second" }));
    await startPod("web", { secret: "second" });
    await up(triggered(1, { secretName: "third" }));
    assert.deepEqual((await status()).holders, ["current: web"]);

    const narrowed = { secretName: "third", accessMode: "ro" };
    assert.match(await up(triggered(1, narrowed)), /OldKeyValid.*Pod staging\/web/);
    assert.deepEqual((await status()).holders, ["current: ", "waiting: web"]);

    assert.match(await up(triggered(2, narrowed)), /OldKeyInUse.*Pod staging\/web/);
    assert.match((await status()).findings, /^revoked-key-in-use: Pod staging\/web /);
  });
});
