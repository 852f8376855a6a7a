import { createRequire } from "node:module";
import { compileFunction } from "node:vm";
import * as pulumi from "@pulumi/pulumi";
import { withEnvironment } from "../../support/environment";
import { notificationTarget } from "../../support/stores/webhook";
import type { StackSnapshot } from "../support/sandbox";
import { withOverlapsSince } from "../support/waiting-keys";
import { names, PreviewMonitor } from "./monitor";
import { Providers } from "./providers";

const load = createRequire(__filename);
// The SDK omits these functions from its type declarations.
const { withLocalStorage, getStore } = load("@pulumi/pulumi/runtime/state") as {
  withLocalStorage: <T>(action: () => T) => T;
  getStore: () => { callbacks?: { shutdown(): void } };
};
const { awaitFeatureSupport, waitForRPCs } = load("@pulumi/pulumi/runtime/settings") as Record<
  "awaitFeatureSupport" | "waitForRPCs",
  () => Promise<void>
>;

/** Runs a recorded program with the built package against its recorded state, and lists the planned changes. */
export async function previewInProcess(snapshot: StackSnapshot): Promise<string[]> {
  const state = withOverlapsSince(snapshot.state, new Date());
  const monitor = new PreviewMonitor(state, new Providers(state.deployment.resources));
  const listeners = process.listeners("unhandledRejection");
  await monitor.start();
  try {
    await withEnvironment(recordedVariables(snapshot), () =>
      withLocalStorage(() => run(snapshot.program, monitor.address)),
    );
    return monitor.steps;
  } finally {
    monitor.stop();
    // The plugin adds a listener for the life of its process.
    for (const listener of process.listeners("unhandledRejection"))
      if (!listeners.includes(listener)) process.off("unhandledRejection", listener);
  }
}

async function run(program: string, monitorAddress: string): Promise<void> {
  pulumi.runtime.resetOptions(names.project, names.stack, -1, "", monitorAddress, true, names.organization);
  await awaitFeatureSupport();
  await pulumi.runtime.runInPulumiStack(() => {
    (compileFunction(program, ["require"]) as (require: unknown) => void)(load);
    return Promise.resolve();
  });
  await waitForRPCs();
  getStore().callbacks?.shutdown();
}

/** The variables that the program read when it was recorded. `ObjectStore` and `DatabaseServer` set them. */
function recordedVariables({ store, databaseIdentity }: StackSnapshot): Record<string, string | undefined> {
  const { endpoint, adminEndpoint, token, accessKeyId, secretAccessKey, issuer } = store.identity ?? {};
  const [PGHOST, PGPORT] = databaseIdentity?.["databaseAddress"]?.split(":") ?? [];
  return {
    S3_DRIVER_S3_ENDPOINT: endpoint,
    S3_DRIVER_CLIENT_ENDPOINT: "https://s3.example.com",
    S3_DRIVER_ADMIN_ENDPOINT: adminEndpoint,
    S3_DRIVER_ADMIN_TOKEN: token,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    PLAIN_ACCESS_KEY_ID: "plain-key",
    PLAIN_SECRET_ACCESS_KEY: "secret-of-plain-key",
    TOKEN_ISSUER: issuer,
    NOTIFICATION_TARGET: notificationTarget,
    PGHOST,
    PGPORT,
    UPDATE: undefined,
  };
}
