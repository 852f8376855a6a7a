// The parts of the `drivers` fixture that have servers of their own.
import assert from "node:assert/strict";
import { query } from "../../support/drivers/postgres-query";
import type { Checkout } from "../support/checkout";
import { DatabaseServer, type DatabaseSnapshot } from "../support/database-server";
import { sidecarRequests, startPostgresDriver, startS3Driver } from "../support/drivers";
import { ObjectStore, type StoreSnapshot } from "../support/object-store";

export async function recordSidecar(release: Checkout): Promise<StoreSnapshot> {
  const store = await ObjectStore.start();
  const driver = await startS3Driver(release, store.environment);
  const { bucket, account } = sidecarRequests;
  await driver.sidecar.provision(...bucket);
  await driver.sidecar.grant(bucket[0], ...account);
  const snapshot = await store.capture();
  for (const running of [driver, store]) await running.stop();
  return snapshot;
}

/** The snapshot lacks the last statement of the second grant, as if the driver had been killed before it. */
export async function recordExistingLogins(release: Checkout): Promise<DatabaseSnapshot> {
  const databases = await DatabaseServer.start();
  await createWiki(databases);
  const driver = await startPostgresDriver(release, databases.environment);
  for (const login of ["editors", "unchecked"]) await driver.grant("wiki", login);
  const snapshot = await databases.capture();
  for (const running of [driver, databases]) await running.stop();
  assert.match(snapshot.at(-1)?.sql ?? "", /^COMMENT ON ROLE "unchecked" (?!.*isTrial)/);
  return snapshot.slice(0, -1);
}

/** Creates a database without a record, whose owner has a setting and a limit. */
export async function createWiki({ server }: DatabaseServer): Promise<void> {
  await query(server, "CREATE ROLE wiki CONNECTION LIMIT 20");
  await query(server, "ALTER ROLE wiki SET search_path = pages");
  await query(server, "CREATE DATABASE wiki OWNER wiki");
}
