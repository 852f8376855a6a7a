// The database of an AppDatabase with `existingDatabase`. It is adopted like any other, but the driver has no record of
// it, and changes nothing in it.
import { status } from "@grpc/grpc-js";
import type { CallTarget } from "../../contracts/contract";
import { extensionClient } from "../../contracts/extension/client";
import { fromStackConfiguration } from "../../contracts/extension/database-settings";
import { hasCode } from "../../driver/call/outcome";
import type { DriverReference } from "../../driver/reference";
import type { CheckFailures } from "../../pulumi/check-failures";
import type { RunContext } from "../../run/context";
import { sentence } from "../../util/error-text";
import { CosiError } from "../../util/errors";
import { containsUnknown } from "../../util/values";
import type { BucketInputs } from "../bucket/state";
import { connect, driverNameOf } from "../driver/driver-reference";

/** A role that logins act as, in a database that the driver did not create. */
export interface ExistingRole {
  readonly driver: DriverReference;
  readonly database: string;
  readonly role: string;
}

type Declared = Pick<BucketInputs, "__existingRole">;

export function inspectExistingRole(
  ctx: RunContext,
  { driver, database, role }: ExistingRole,
  limit: Pick<CallTarget, "limitSeconds"> = {},
) {
  const target = { bucket: database, subject: `database ${database}`, driverName: driverNameOf(ctx, driver) };
  return extensionClient(connect(ctx, driver), { ...target, ...limit }).inspectExistingDatabase({
    database,
    role,
  });
}

/**
 * Rejects the inputs that would have to change the database. Their defaults pass, as does its own name.
 *
 * @returns The inputs without the rejected ones, about which the other checks would only add misleading advice.
 */
export function checkExistingDatabase(failures: CheckFailures, news: BucketInputs): BucketInputs {
  const { __existingRole: role, existingBucketId: database } = news;
  if (role === undefined) return news;
  const rest = { ...news };
  const isSet = {
    name: news.name !== undefined && news.name !== database && !containsUnknown(database),
    deletionPolicy: news.deletionPolicy === "Delete",
    takeOwnershipFrom: news.takeOwnershipFrom !== undefined,
    extensions: (news.extensions ?? []).length > 0,
    connectionLimit: news.connectionLimit !== undefined,
    dropOnDelete: news.dropOnDelete === true,
    ownsDatabase: news.ownsDatabase === true,
    parameters: Object.keys(news.parameters ?? {}).length > 0,
  };
  const labels: Record<string, string> = { name: "databaseName", deletionPolicy: 'deletionPolicy "Delete"' };
  for (const input of Object.keys(isSet) as (keyof typeof isSet)[]) {
    if (!isSet[input] || containsUnknown(news[input])) continue;
    failures.add(labels[input] ?? input, [
      "cannot be combined with existingDatabase, whose database is never renamed, changed, owned or deleted.",
      "Set it only in the stacks that create their database.",
      fromStackConfiguration,
    ]);
    Reflect.deleteProperty(rest, input);
  }
  return rest;
}

/**
 * Call before the database enters the state. A failed call stops the update too: a driver that does not know the role's
 * parameter could ignore it, and grant other rights.
 *
 * @throws CosiError if the driver would not grant a login as the role.
 */
export async function requireUsableDatabase(ctx: RunContext, existing: ExistingRole): Promise<void> {
  const { database, role, driver } = existing;
  const found = await inspectExistingRole(ctx, existing).catch((error: unknown) => {
    if (!hasCode(error, status.UNIMPLEMENTED)) throw error;
    const text = `Driver ${driver.driverName} does not support existingDatabase. Use deployment-driver-postgres of this release.`;
    throw new CosiError("UnsupportedFeature", [text, fromStackConfiguration], { cause: error });
  });
  if (!found.databaseExists) {
    throw new CosiError("BucketNotFound", [
      `Database ${database} does not exist at driver ${driver.driverName}. Correct existingDatabase.name.`,
      fromStackConfiguration,
    ]);
  }
  if (found.refusal === "") return;
  throw new CosiError("AdoptionFailed", [
    `Database ${database} cannot be used with the role ${role} of existingDatabase.`,
    sentence(found.refusal),
    fromStackConfiguration,
  ]);
}

/** True if the resource has `existingDatabase` before or after a change. */
export function involvesExistingDatabase(...sides: Declared[]): boolean {
  return sides.some(({ __existingRole }) => __existingRole !== undefined);
}

/** The inputs that select other data, under the name that the program has for them. */
export function withExistingDatabase(causes: readonly string[], ...sides: Declared[]): string[] {
  const isSelector = (input: string) => input === "existingBucketId" || input === "name";
  return involvesExistingDatabase(...sides)
    ? [...new Set(causes.map((input) => (isSelector(input) ? "existingDatabase" : input)))]
    : [...causes];
}
