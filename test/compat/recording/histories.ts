import assert from "node:assert/strict";
import { adminClient } from "../../../tools/local/stores/clients";
import { query } from "../../support/drivers/postgres-query";
import { leaveData } from "../../support/leave-data";
import type { Checkout } from "../support/checkout";
import { startPostgresDriver, startS3Driver } from "../support/drivers";
import type { Sandbox } from "../support/sandbox";
import { createWiki } from "./drivers";
import { withChart } from "./workloads";

/** Runs the three updates of the `histories` program. */
export async function deployHistories(release: Checkout, sandbox: Sandbox): Promise<void> {
  const { stack, store } = sandbox;
  await createExistingData(release, sandbox);
  await stack.up({ UPDATE: "1" });

  const { resources } = (await sandbox.exportState()).deployment;
  const resource = (end: string) => resources.find(({ urn }) => urn.endsWith(end)) ?? assert.fail(end);
  const accessKey = String(resource("/cosi:BucketAccess::skipped").outputs?.["accountId"]);
  const setStatus = (status: string) =>
    adminClient(store.server, "minio")("PUT", "set-user-status", { accessKey, status });
  await setStatus("disabled");
  await store.s3.deleteBucket({ Bucket: "recreated" });
  const replace = ["up", "--yes", "--skip-preview", "--replace", resource("/cosi:Bucket::recreated").urn];
  await withChart(sandbox, "restarted", () => stack.succeed(replace, { UPDATE: "2" }));
  await setStatus("enabled");

  await leaveData(stack, "first", "second");
  for (const name of ["resumed", "resumed-uploads"]) {
    const { parent = "", outputs } = resource(`/cosi:Bucket::${name}`);
    const entry = [`cosi:resumeData["${parent}"]`, String(outputs?.["bucketId"])];
    await stack.succeed(["config", "set", "--path", ...entry, "--plaintext"]);
  }
  await stack.up();
  // Fixtures have no configuration.
  await stack.succeed(["config", "rm-all", "cosi:leaveData", "cosi:resumeData"]);
}

async function createExistingData(release: Checkout, { store, databases }: Sandbox): Promise<void> {
  for (const Bucket of ["first", "second"]) await store.s3.createBucket({ Bucket });
  const [s3, postgres] = await Promise.all([
    startS3Driver(release, store.environment),
    startPostgresDriver(release, databases.environment),
  ]);
  await s3.create("expiring");
  await postgres.create("taken");
  await Promise.all([s3.stop(), postgres.stop()]);
  await createWiki(databases);
  for (const role of ["former", "reader"]) await query(databases.server, `CREATE ROLE ${role}`);
}
