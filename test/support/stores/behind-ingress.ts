import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createLog } from "../../../drivers/common/log";
import { readDriverConfig } from "../../../drivers/s3/config";
import { createDriver, type Driver } from "../../../drivers/s3/core/driver";
import { storeCredentials } from "../../../tools/local/example-store";
import { startIngress, type Ingress, type IngressName } from "../../../tools/local/ingress";
import { STORE_NAMES, type StoreName } from "../../../tools/local/store";
import { driverEnvironment, reachedAt, serversOf, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { CertificateAuthority } from "../certificate-authority";
import { accessesIn, runStatus } from "../cli/status";
import { withEnvironment } from "../environment";
import type { Declaration, Executor, StackExecutor } from "../sequences/executors/executor";
import { simulatedExecutor } from "../sequences/executors/simulated";
import { inventoryReport } from "./inventory";
import { assertDenied, inventory, keyOf, objectPermissions } from "./probes";
import { skipIfUnavailable, startStoreOrSkip } from "./start-or-skip";

/** A store behind an ingress with TLS and a private CA. */
export interface ExposedStore {
  readonly name: StoreName;
  /** With its own addresses. */
  readonly direct: LocalStore;
  /** With those of the ingress. */
  readonly exposed: LocalStore;
  readonly caFile: string;
  /** The driver's environment. */
  readonly variables: Record<string, string>;
}

export interface IngressSite {
  readonly ingress: Ingress;
  readonly stores: readonly ExposedStore[];
  readonly store: (name: StoreName) => ExposedStore;
}

/** Starts the stores of the store suite for the tests of a suite, with one ingress in front of them. */
export function useIngress(name: IngressName, timeoutSeconds?: number): () => IngressSite {
  const stops: (() => Promise<void>)[] = [];
  let site: IngressSite;
  before(async function () {
    await skipIfUnavailable(this, name, provideTool(name));
    const started: (readonly [StoreName, LocalStore])[] = [];
    for (const storeName of STORE_NAMES) {
      const store = await startStoreOrSkip(this, storeName);
      stops.unshift(store.stop);
      started.push([storeName, store]);
    }
    const authority = new CertificateAuthority();
    const servers = started.flatMap(([, store]) => serversOf(store));
    const ingress = await startIngress(name, servers, {
      tls: authority.issue(["127.0.0.1"]),
      timeoutSeconds,
    });
    stops.unshift(ingress.stop);
    const stores: ExposedStore[] = [];
    for (const [storeName, direct] of started) {
      const caFile = join(direct.folder, "ca.pem");
      await writeFile(caFile, authority.cert);
      const exposed = { ...reachedAt(direct, ingress.urlOf), ca: authority.cert };
      const variables = { ...driverEnvironment(exposed), S3_DRIVER_CA_FILE: caFile };
      stores.push({ name: storeName, direct, exposed, caFile, variables });
    }
    const store = (wanted: StoreName) => stores.find((one) => one.name === wanted) ?? assert.fail(wanted);
    site = { ingress, stores, store };
  });
  after(async () => {
    for (const stop of stops) await stop();
  });
  return () => site;
}

/** The S3 driver's operations in this process, without the provider's retries. */
export function driverWith(variables: Record<string, string>): Driver {
  const { driverName, store } = readDriverConfig(variables);
  return createDriver(
    driverName,
    store,
    createLog("error", () => undefined),
  );
}

function program(stores: readonly ExposedStore[], trigger: string): Declaration[] {
  return stores.flatMap(({ name, exposed: { endpoint, region, iamEndpoint, admin }, caFile }, index) => {
    const adminEndpoint = admin?.endpoint;
    const s3 = { endpoint, region, iamEndpoint, adminEndpoint, caFile, credentialsFromEnv: `STORE${index}` };
    const lifecycleRules = [{ id: "tmp", prefix: "tmp/", expirationDays: 7 }];
    const settings = { emptyOnDelete: true, ...(name !== "versitygw" && { lifecycleRules }) };
    const bucket = {
      driver: { $resource: `${name}-driver` },
      name: "photos",
      deletionPolicy: "Delete",
      settings,
    };
    return [
      { type: "Driver", name: `${name}-driver`, args: { s3 } },
      { type: "Bucket", name: `${name}-bucket`, args: bucket },
      {
        type: "BucketAccess",
        name,
        args: { bucket: { $resource: `${name}-bucket` }, rotation: { trigger } },
      },
    ];
  });
}

/** One stack of the simulated engine has a bucket and a key on every store. */
export function describeLifecycle(site: () => IngressSite): void {
  describe("a Pulumi program", () => {
    let executor: Executor;
    let stack: StackExecutor;
    let credentials: Record<string, string>;
    let contentsBefore: unknown;
    let first: Awaited<ReturnType<typeof grants>>;
    const contents = () => Promise.all(site().stores.map(({ direct }) => inventory(administratorOf(direct))));

    async function grants() {
      const state = await stack.state();
      return site().stores.map(({ name, exposed }) => {
        const { outputs } = state.find(({ urn }) => urn.endsWith(`::${name}`)) ?? assert.fail(name);
        return { ...keyOf(outputs), ca: exposed.ca };
      });
    }

    async function run(command: "up" | "destroy", trigger = "first"): Promise<void> {
      const { status, output } = await stack.run({
        command,
        program: program(site().stores, trigger),
        variables: credentials,
      });
      assert.equal(status, "succeeded", output);
    }

    before(async () => {
      contentsBefore = await contents();
      credentials = Object.fromEntries(
        site().stores.flatMap(({ direct }, index) =>
          Object.entries(storeCredentials(direct)).map(
            ([name, value]) => [name.replace("STORE", `STORE${index}`), value] as const,
          ),
        ),
      );
      executor = await simulatedExecutor();
      stack = await executor.createStack("test");
    });
    after(() => executor.stop());

    it("creates buckets with settings, and keys that work at the ingress", async () => {
      await run("up");
      first = await grants();
      for (const [index, { name, exposed, variables }] of site().stores.entries()) {
        const grant = first[index] ?? assert.fail(name);
        assert.equal(grant.endpoint, exposed.endpoint);
        await s3Client(grant).putObject({ Bucket: "photos", Key: "seed", Body: "seed" });
        if (name === "versitygw") continue;
        const { lifecycleRules } = await driverWith(variables).settings.get("photos", ["lifecycleRules"]);
        assert.equal(lifecycleRules[0]?.expirationDays, 7, name);
      }
    });

    it("passes status", async () => {
      const state = await stack.state();
      const result = await withEnvironment(credentials, () => runStatus(state, "--json"));
      assert.equal(result.code, 0, result.out + result.err);
      assert.deepEqual(
        accessesIn(result)
          .map(({ name, keys }) => `${name} ${keys.map(({ atStore }) => atStore).join()}`)
          .sort(),
        STORE_NAMES.map((name) => `${name} works`).sort(),
      );
    });

    it("revokes the old keys in a rotation [DATA-015]", async () => {
      await run("up", "second");
      for (const grant of await grants())
        assert.deepEqual(await objectPermissions(grant), ["list", "get", "put", "delete"]);
      for (const grant of first) await assertDenied(grant);
    });

    it("has one managed bucket and account in each inventory", async () => {
      const state = { deployment: { resources: await stack.state() } };
      for (const { name, variables } of site().stores) {
        const { buckets, accounts } = await inventoryReport(variables, state);
        const managed = [...buckets, ...accounts].filter(({ status }) => status === "managed");
        assert.equal(managed.length, 2, `${name}: ${JSON.stringify({ buckets, accounts })}`);
      }
    });

    it("leaves nothing after destroy", async () => {
      await run("destroy");
      assert.deepEqual(await contents(), contentsBefore);
    });
  });
}

/** The redirect leads to the first store, which the driver must not reach. */
export function itReportsTheRedirect(site: () => IngressSite): void {
  it("names the target of its redirect to HTTPS", async () => {
    const { ingress, stores } = site();
    const { exposed, variables } = stores[0] ?? assert.fail("no store");
    const driver = driverWith({ ...variables, S3_DRIVER_S3_ENDPOINT: ingress.redirectingUrl });
    await assert.rejects(driver.buckets.create("redirected", new Map()), {
      message: new RegExp(
        `${ingress.redirectingUrl} redirects to ${exposed.endpoint};.*S3_DRIVER_S3_ENDPOINT`,
      ),
    });
  });
}
