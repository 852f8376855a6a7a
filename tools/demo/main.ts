/**
 * Deploys an AppBucket and a claim on a real API server and store, uses each bucket as a workload would, destroys both
 * stacks and verifies that nothing is left. `--store` selects the store. `--keep` leaves everything running until Ctrl-C.
 * `--pods` shows a rotation under load instead.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { ApiServer } from "../local/api-server";
import { startControlPlane } from "../local/control-plane";
import type { ControlPlane } from "../local/control-plane-access";
import { setEndpoint, storeCredentials, withStoreInputs } from "../local/example-store";
import { Stack } from "../local/stack";
import { parseStoreName, startLocalStore, startStore, STORE_NAMES, type StoreName } from "../local/store";
import { driverEnvironment, type Store } from "../local/store-access";
import { administratorOf, type Administrator } from "../local/stores/administrator";
import { step } from "../setup/progress.mjs";
import { onShutdown } from "../setup/shutdown.mjs";
import { headline, printTable } from "./output";
import { showRotation } from "./pods";
import { withoutNodes } from "./without-nodes";
import { Workload } from "./workload";

const namespace = "shop";
const group = "/apis/objectstorage.k8s.io/v1alpha1";
const lists = [
  `${group}/bucketclasses`,
  `${group}/bucketaccessclasses`,
  `${group}/namespaces/${namespace}/bucketclaims`,
  `${group}/buckets`,
  `${group}/namespaces/${namespace}/bucketaccesses`,
  `/api/v1/namespaces/${namespace}/secrets`,
];

/** Cleanups run in reverse order, even if the demo fails. */
const cleanups: (() => Promise<void>)[] = [];

function withCleanup<T>(started: T, end: (started: T) => Promise<void>): T {
  cleanups.unshift(() => end(started));
  return started;
}

/** The stacks that may have resources. */
const deployed = new Set<Stack>();

async function destroy(stack: Stack): Promise<void> {
  if (deployed.delete(stack)) await stack.run(["destroy", "--yes", "--skip-preview"]);
}

interface Options {
  readonly keep: boolean;
  readonly pods: boolean;
  readonly storeName: StoreName | undefined;
}

function openStore(name: StoreName | undefined): Promise<Store> {
  return step("S3 store", async ({ detail, note }) => {
    if (name === undefined) return startStore();
    const store = await startLocalStore(name, note);
    detail(`${store.product} ${store.version}`);
    return store;
  });
}

async function main({ keep, pods, storeName }: Options): Promise<void> {
  if (pods) return showRotation(storeName ?? "seaweedfs", withCleanup);
  const controlPlane = withCleanup(await step("API server", () => startControlPlane()), (it) => it.stop());
  const store = withCleanup(await openStore(storeName), (it) => it.stop());
  const api = new ApiServer(controlPlane.kubeconfig);
  const admin = administratorOf(store);

  headline("AppBucket: one declaration gives a Deployment its bucket");
  const app = await openStack("app-bucket", controlPlane, store);
  app.write(withoutNodes + readFileSync(join(app.folder, "index.ts"), "utf8"));
  await deploy(app);
  const variables = await api.secretData(String((await app.outputs())["namespace"]), "photos");
  headline("A workload uses the variables from its Secret");
  console.log(`${Object.keys(variables).join("\n")}\n`);
  const workload = Workload.fromEnvironment(variables);
  await useAsWorkload(workload, admin);

  headline("Claims: the same job with COSI's classes, claims and accesses");
  const claims = await openStack("quickstart", controlPlane, store);
  await deploy(claims);
  headline("Kubernetes objects");
  for (const list of lists) printTable(list.slice(list.lastIndexOf("/") + 1), await api.table(list));
  headline("A workload uses the credentials from its Secret");
  await useAsWorkload(Workload.fromBucketInfo(await api.secretData(namespace, "photos-creds")), admin);

  if (keep) await waitForInterrupt(claims, controlPlane, store);

  for (const stack of [app, claims]) {
    headline("pulumi preview: the unchanged program has no changes");
    await stack.show(["preview", "--expect-no-changes"]);
    headline("pulumi destroy");
    await stack.show(["destroy", "--yes", "--skip-preview"]);
    deployed.delete(stack);
  }
  await verifyCleanup(api, admin, workload.bucket);
}

async function openStack(example: string, controlPlane: ControlPlane, store: Store): Promise<Stack> {
  const program = step(`program examples/${example}`, () =>
    Stack.create(
      { example },
      // --keep prints the driver's variables for the AWS CLI and for inventory.
      { KUBECONFIG: controlPlane.kubeconfig, ...driverEnvironment(store), ...storeCredentials(store) },
      { color: process.stdout.isTTY },
    ),
  );
  const stack = withCleanup(await program, async (it) => {
    await destroy(it);
    await it.remove();
  });
  await setEndpoint(stack, store);
  stack.write(withStoreInputs(readFileSync(join(stack.folder, "index.ts"), "utf8"), store));
  // A user-supplied cluster or store outlives the demo, so clean up on interruption too.
  if (!controlPlane.local || !store.local) onShutdown(() => destroy(stack));
  return stack;
}

async function deploy(stack: Stack): Promise<void> {
  headline("pulumi preview: show the plan without calling the driver");
  await stack.show(["preview"]);
  headline("pulumi up");
  deployed.add(stack);
  await stack.show(["up", "--yes", "--skip-preview"]);
}

async function useAsWorkload(workload: Workload, admin: Administrator): Promise<void> {
  const other = "another-teams-bucket";
  await step("writes an object", () => workload.write("hello.txt", "hello"));
  await step("reads it", async ({ detail }) => {
    detail(JSON.stringify(await workload.read("hello.txt")));
  });
  const otherId = await admin.createBucket(other);
  await step("cannot write to another bucket", async ({ detail }) => {
    detail(await workload.expectDenied(other));
  });
  await admin.deleteBucket(otherId);
  // The driver only deletes empty buckets.
  await step("deletes the object", () => workload.delete("hello.txt"));
  workload.close();
}

async function waitForInterrupt(stack: Stack, { kubeconfig }: ControlPlane, store: Store): Promise<void> {
  const { environment, variables, folder } = stack;
  // Never print the credentials of a user-supplied store.
  const names = Object.keys(variables).filter((name) => store.local || !/^(AWS|STORE)_/.test(name));
  const shown = ["PULUMI_HOME", "PULUMI_BACKEND_URL", "PULUMI_CONFIG_PASSPHRASE"];
  const settings = { ...environment.env, ...variables };
  headline("Running until Ctrl-C. To explore, paste this into another terminal");
  for (const name of [...shown, ...names]) console.log(`export ${name}='${settings[name] ?? ""}'`);
  console.log(`export PATH='${dirname(environment.pulumi)}':$PATH`);
  console.log(`cd '${folder}'`);
  console.log("pulumi stack");
  console.log(`kubectl --kubeconfig '${kubeconfig}' get bucketclaims,bucketaccesses,buckets -A`);
  // Garage has no S3 administrator that could list all buckets.
  if ("AWS_ACCESS_KEY_ID" in variables) console.log(`aws --endpoint-url ${store.endpoint} s3 ls`);
  // Keep the process alive. The shutdown hooks stop the servers on Ctrl-C.
  setInterval(() => undefined, 60_000);
  await once(process, "exit");
}

async function verifyCleanup(api: ApiServer, admin: Administrator, appBucket: string): Promise<void> {
  headline("Remaining resources");
  const expectNone = (what: string, found: Promise<readonly unknown[] | number>): Promise<void> =>
    step(what, async ({ detail }) => {
      const left = await found;
      const count = typeof left === "number" ? left : left.length;
      if (count > 0) throw new Error(`${what}: ${String(left)} left`);
      detail("none");
    });
  for (const kind of ["bucketclasses", "bucketaccessclasses", "bucketclaims", "bucketaccesses", "buckets"]) {
    await expectNone(`${kind} in the cluster`, api.count(`${group}/${kind}`));
  }
  await expectNone("buckets in the store", withPrefix(admin.buckets(), "bucket-", appBucket));
  await expectNone("users in the store", withPrefix(admin.users(), "cosi-"));
}

/** A user-supplied store may contain unrelated buckets and users. */
async function withPrefix(names: Promise<string[]>, ...prefixes: string[]): Promise<string[]> {
  return (await names).filter((name) => prefixes.some((prefix) => name.startsWith(prefix)));
}

function readOptions(): Options {
  try {
    const {
      keep = false,
      pods = false,
      store,
    } = parseArgs({
      options: { keep: { type: "boolean" }, pods: { type: "boolean" }, store: { type: "string" } },
    }).values;
    if (keep && pods) throw new Error("--keep cannot be combined with --pods.");
    return { keep, pods, storeName: store === undefined ? undefined : parseStoreName(store) };
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    console.error(`Usage: npm run demo -- [--keep | --pods] [--store ${STORE_NAMES.join("|")}]`);
    return process.exit(2);
  }
}

main(readOptions())
  .catch((error: unknown) => {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  })
  .finally(async () => {
    for (const end of cleanups) await end();
  })
  .catch((error: unknown) => {
    console.error(error);
    process.exitCode = 1;
  });
