/**
 * Creates one bucket and adopts another on a real API server and store. Then uses and rotates a key, prints the status,
 * reviews a rename, destroys the stack and verifies that only the adopted bucket is left. options.ts describes the
 * arguments.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ApiServer } from "../local/api-server";
import { startControlPlane } from "../local/control-plane";
import type { ControlPlane } from "../local/control-plane-access";
import { setEndpoint, storeCredentials, withStoreInputs } from "../local/example-store";
import { Stack } from "../local/stack";
import { startLocalStore, startStore, type StoreName } from "../local/store";
import { driverEnvironment, type Store } from "../local/store-access";
import { administratorOf, type Administrator } from "../local/stores/administrator";
import { step } from "../setup/progress.mjs";
import { onShutdown } from "../setup/shutdown.mjs";
import { Cli } from "./cli";
import { createExistingBucket, type ExistingBucket } from "./existing-bucket";
import { createNamespace } from "./namespace";
import { readDemoOptions } from "./options";
import { headline, printTable } from "./output";
import { showRotation } from "./pods";
import { appProgram, type ProgramInputs } from "./program";
import { withoutNodes } from "./without-nodes";
import { Workload } from "./workload";

const group = "/apis/objectstorage.k8s.io/v1alpha1";
const cosiKinds = ["bucketclasses", "bucketaccessclasses", "bucketclaims", "bucketaccesses", "buckets"];
const objectKey = "hello.txt";

const options = readDemoOptions(process.argv.slice(2));
const cli = new Cli(options.verbose);

/** Cleanups run in reverse order, even if the demo fails. */
const cleanups: (() => Promise<void>)[] = [];

function withCleanup<T>(started: T, end: (started: T) => Promise<void>): T {
  cleanups.unshift(() => end(started));
  return started;
}

interface Servers {
  readonly controlPlane: ControlPlane;
  readonly store: Store;
  readonly api: ApiServer;
  readonly admin: Administrator;
}

/** Undoes a change at the servers, once. A user-supplied server outlives the demo, so also on interruption. */
function undoAtExit({ controlPlane, store }: Servers, undo: () => Promise<void>): void {
  let undone: Promise<void> | undefined;
  const undoOnce = () => (undone ??= undo());
  cleanups.unshift(undoOnce);
  if (!controlPlane.local || !store.local) onShutdown(undoOnce);
}

/** The stacks that may have resources. */
const deployed = new Set<Stack>();

function openStore(name: StoreName | undefined): Promise<Store> {
  return step("S3 store", async ({ detail, note }) => {
    if (name === undefined) return startStore();
    const store = await startLocalStore(name, note);
    detail(`${store.product} ${store.version}`);
    return store;
  });
}

async function main(): Promise<void> {
  if (options.pods) return showRotation(options.store ?? "seaweedfs", cli, withCleanup);
  const controlPlane = withCleanup(await step("API server", () => startControlPlane()), (it) => it.stop());
  const store = withCleanup(await openStore(options.store), (it) => it.stop());
  const servers = {
    controlPlane,
    store,
    api: new ApiServer(controlPlane.kubeconfig),
    admin: administratorOf(store),
  };
  const namespace = await createNamespace(controlPlane.kubeconfig);
  undoAtExit(servers, namespace.remove);
  const existing = await createExistingBucket(`${namespace.name}-archive`, store, servers.admin);
  undoAtExit(servers, existing.remove);

  const app = await openStack({ source: "" }, servers);
  const bucket = await showAppBucket(app, namespace.name, existing, servers);
  if (options.claims) await showClaims(`${namespace.name}-claims`, servers);
  if (options.keep) await waitForInterrupt(app, controlPlane, store);

  headline("Destroy everything");
  for (const stack of deployed) {
    await cli.pulumi(stack, "destroy");
    deployed.delete(stack);
  }
  await verifyCleanup(servers, namespace.name, bucket);
  await check("the adopted bucket still has its object", async () => JSON.stringify(await existing.read()));
  console.log();
  if (!options.claims)
    console.log(
      "`npm run demo -- --claims` compiles Pulumi's Kubernetes plugin, and adds a Deployment and COSI claims.",
    );
  if (!options.verbose) console.log("`npm run demo -- --verbose` prints Pulumi's whole output.");
}

/** @returns the name of the bucket. */
async function showAppBucket(
  stack: Stack,
  namespace: string,
  existing: ExistingBucket,
  servers: Servers,
): Promise<string> {
  const { store, api } = servers;
  let inputs: ProgramInputs = {
    store,
    namespace,
    deployment: options.claims,
    name: "photos",
    trigger: "first",
    existingBucket: existing.name,
  };
  const edit = (changes: Partial<ProgramInputs>) => {
    inputs = { ...inputs, ...changes };
    stack.write(withoutNodes + appProgram(inputs));
  };
  const startWorkload = async (secret: string) =>
    Workload.fromEnvironment(await api.secretData(namespace, secret));

  headline("A new and an existing bucket, each with a key and a Secret");
  console.log(`${appProgram(inputs)}\n`);
  edit({});
  await cli.pulumi(stack, "up");

  headline("Clients with only the variables from a Secret");
  const first = await startWorkload("photos");
  await useBucket(first, servers);
  const archive = await startWorkload("archive");
  await check("reads the adopted bucket with its own Secret", async () =>
    JSON.stringify(await archive.read(existing.objectKey)),
  );

  headline('Rotate the key: change the trigger to "second"');
  edit({ trigger: "second" });
  await cli.upWithSteps(stack);
  const second = await startWorkload("photos");
  await check("the new key reads the object", async () => JSON.stringify(await second.read(objectKey)));
  await check("the old key is revoked", () => first.expectRevoked(objectKey));
  await cli.showStatus(stack);

  headline('Stop data loss: rename "photos" to "pictures"');
  edit({ name: "pictures" });
  // Only a workload shows the preview that the new bucket takes the place of the old one.
  await (inputs.deployment ? cli.expectProtection(stack) : cli.expectDataLoss(stack));
  console.log("After the rename is reverted:");
  edit({ name: "photos" });
  await cli.pulumi(stack, "preview");

  for (const workload of [first, second, archive]) workload.close();
  return second.bucket;
}

async function showClaims(namespace: string, servers: Servers): Promise<void> {
  const { store, api } = servers;
  headline("The Kubernetes plugin is available: the same with COSI claims (examples/quickstart)");
  const stack = await openStack({ example: "quickstart" }, servers);
  await setEndpoint(stack, store);
  // Pulumi's Kubernetes plugin can take over an existing namespace, and `destroy` then deletes it. So the example's
  // namespace gets a name that neither the user's cluster nor the README's program has.
  const example = readFileSync(join(stack.folder, "index.ts"), "utf8");
  stack.write(withStoreInputs(example.replace('{ name: "shop" }', `{ name: "${namespace}" }`), store));
  await cli.pulumi(stack, "up");
  for (const kind of options.verbose ? cosiKinds : ["bucketclaims"])
    printTable(kind, await api.table(`${group}/${kind}`));
  const workload = Workload.fromBucketInfo(await api.secretData(namespace, "photos-creds"));
  await useBucket(workload, servers);
  // Without emptyOnDelete, the driver only deletes empty buckets.
  await workload.delete(objectKey);
  workload.close();
  await cli.pulumi(stack, "preview");
}

async function openStack(program: Parameters<typeof Stack.create>[0], servers: Servers): Promise<Stack> {
  const { controlPlane, store } = servers;
  const stack = await Stack.create(
    program,
    // --keep prints the driver's variables for the AWS CLI and for inventory.
    {
      KUBECONFIG: controlPlane.kubeconfig,
      ...driverEnvironment(store),
      ...storeCredentials(store),
      PULUMI_NODEJS_TRANSPILE_ONLY: "true",
    },
    { kubernetesPlugin: options.claims },
  );
  deployed.add(withCleanup(stack, (it) => it.remove()));
  undoAtExit(servers, async () => {
    if (deployed.has(stack)) await stack.run(["destroy", "--yes", "--skip-preview"]);
  });
  return stack;
}

/** Runs a step, and prints its result beside the title. */
function check(title: string, result: () => Promise<string>): Promise<void> {
  return step(title, async ({ detail }) => {
    detail(await result());
  });
}

async function useBucket(workload: Workload, { admin }: Servers): Promise<void> {
  const other = "another-teams-bucket";
  await step("writes an object", () => workload.write(objectKey, "hello"));
  await check("reads it", async () => JSON.stringify(await workload.read(objectKey)));
  const otherId = await admin.createBucket(other);
  await check("cannot write to another bucket", () => workload.expectDenied(other));
  await admin.deleteBucket(otherId);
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
  const kinds = options.claims ? "secrets,deployments,bucketclaims,bucketaccesses,buckets" : "secrets";
  console.log(`kubectl --kubeconfig '${kubeconfig}' get ${kinds} -A`);
  // Garage has no S3 administrator that could list all buckets.
  if ("AWS_ACCESS_KEY_ID" in variables) console.log(`aws --endpoint-url ${store.endpoint} s3 ls`);
  // Keep the process alive. The shutdown hooks stop the servers on Ctrl-C.
  setInterval(() => undefined, 60_000);
  await new Promise((resolve) => {
    process.once("exit", resolve);
  });
}

async function verifyCleanup({ api, admin }: Servers, namespace: string, appBucket: string): Promise<void> {
  const expectNone = (what: string, found: Promise<readonly unknown[] | number>): Promise<void> =>
    check(what, async () => {
      const left = await found;
      const count = typeof left === "number" ? left : left.length;
      if (count > 0) throw new Error(`${what}: ${String(left)} left`);
      return "none";
    });
  await expectNone(
    "Secrets of the AppBuckets",
    withPrefix(
      api.table(`/api/v1/namespaces/${namespace}/secrets`).then((rows) => rows.map(([name = ""]) => name)),
      "photos",
      "archive",
    ),
  );
  if (options.claims) {
    const names = cosiKinds.map(async (kind) =>
      (await api.table(`${group}/${kind}`)).slice(1).map(([name]) => `${kind}/${name}`),
    );
    await expectNone(
      "COSI objects in the cluster",
      Promise.all(names).then((lists) => lists.flat()),
    );
  }
  await expectNone("new buckets in the store", withPrefix(admin.buckets(), "bucket-", appBucket));
  await expectNone("users in the store", withPrefix(admin.users(), "cosi-"));
}

/** A user-supplied store may contain unrelated buckets and users. */
async function withPrefix(names: Promise<string[]>, ...prefixes: string[]): Promise<string[]> {
  return (await names).filter((name) => prefixes.some((prefix) => name.startsWith(prefix)));
}

function fail(error: unknown): void {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}

void main()
  .catch((error: unknown) => {
    if (cli.transcript !== "") console.error(`\n${cli.transcript}`);
    fail(error);
  })
  .finally(async () => {
    for (const end of cleanups) await end().catch(fail);
  });
