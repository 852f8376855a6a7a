import { programHeader, startLoadNode } from "../load/load-node";
import type { Traffic } from "../load/traffic";
import { startLocalControlPlane } from "../local/control-plane";
import { requireNode } from "../local/node/node";
import { Stack } from "../local/stack";
import { startLocalStore, type StoreName } from "../local/store";
import { step } from "../setup/progress.mjs";
import type { Cli } from "./cli";
import { headline, printTable } from "./output";

const namespace = "shop";

const program = (trigger: string) => `${programHeader(namespace)}
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const photos = new cosi.AppBucket("photos", {
  namespace,
  driver,
  deletionPolicy: "Delete",
  settings: { emptyOnDelete: true },
  rotation: { trigger: "${trigger}" },
});
deployment("web", photos, { env: { SHUTDOWN_SECONDS: 5 } });
`;

/** Registers the cleanup of something that was started, and returns it. */
type WithCleanup = <T>(started: T, end: (started: T) => Promise<void>) => T;

/**
 * Rotates the key of two Pods that write and read continuously, on a local node.
 *
 * @throws Error if a request fails.
 */
export async function showRotation(storeName: StoreName, cli: Cli, withCleanup: WithCleanup): Promise<void> {
  await requireNode();
  const stop = (server: { stop: () => Promise<void> }) => server.stop();
  const plane = withCleanup(
    await step("API server", () => startLocalControlPlane({ workloads: true })),
    stop,
  );
  const store = withCleanup(await step("S3 store", ({ note }) => startLocalStore(storeName, note)), stop);
  const { traffic, variables } = withCleanup(await step("node", () => startLoadNode(plane, store)), stop);
  const stack = withCleanup(await Stack.create({ source: program("first") }, variables), (it) => it.remove());

  headline("pulumi up: two Pods write and read continuously, also for 5 s after SIGTERM");
  await cli.upWithSteps(stack);
  traffic.expectRunning(namespace, ["web"]);

  headline("pulumi up with a new rotation.trigger: grant, roll out, revoke");
  stack.write(program("second"));
  await cli.upWithSteps(stack);
  await traffic.settle(namespace);

  headline("Requests to the bucket, without retries");
  report(traffic);
}

function report(traffic: Traffic): void {
  const requests = traffic.requests(namespace);
  const rows = [...new Set(requests.map(({ pod }) => pod))].map((pod) => {
    const own = requests.filter((request) => request.pod === pod);
    const failed = own.filter(({ error }) => error !== undefined);
    return [pod, own[0]?.key ?? "", String(own.length), String(failed.length)];
  });
  printTable("pods", [["NAME", "ACCESS KEY ID", "REQUESTS", "FAILED"], ...rows]);
  const failed = requests.filter(({ error }) => error !== undefined);
  console.log(`${requests.length} requests, ${failed.length} failed`);
  if (failed[0] !== undefined) throw new Error(`The first failure: ${failed[0].error ?? ""}`);
}
