import { rightsParameters } from "../../../provider/contracts/extension/key-rights";
import type { AccountChecks } from "../../common/account-service";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import type { Accounts, Grant } from "./accounts";
import type { Backend } from "./backend";
import type { Buckets } from "./buckets";
import { REMEMBERED_MS } from "./kept-keys";
import { type Parameters, bucketIdentity, formatParameters, ownerIn, parseAccessRecord } from "./parameters";
import { RecentValues } from "./stale-reads";
import { type RecordCheck, type Tags, TAG, userIn } from "./tags";

/** The parts of a driver that need a connection to its store. */
export interface Connected {
  readonly backend: {
    readonly buckets: Pick<Backend["buckets"], "recordBeforeCreate">;
    readonly intents: Pick<Backend["intents"], "read">;
    readonly hasNoUsers?: boolean;
  };
  readonly buckets: Pick<Buckets, "create" | "delete">;
  readonly accounts: Pick<Accounts, "grantOnce" | "revoke">;
  readonly checks: Pick<AccountChecks, "list">;
}

const OWNED = "it belongs to a Pulumi stack that calls the driver directly";

/**
 * The rules for the sidecar of cosi.v1alpha2. It repeats every create and grant whenever it starts (OS2-045), so a repeat
 * must write nothing. It also sends a delete or a revoke after `ALREADY_EXISTS` (OS2-054), so an ID proves no ownership.
 */
export class Sidecar {
  /** The IDs that this process has generated, until their bucket exists. */
  readonly #generated = new RecentValues<true>(REMEMBERED_MS);
  /** The buckets whose create has begun in this process, until it succeeds. */
  readonly #unfinished = new RecentValues<true>(REMEMBERED_MS);

  constructor(
    private readonly driver: string,
    private readonly connect: () => Promise<Connected>,
  ) {}

  /** The sidecar generates an ID only before the first create, so no earlier bucket had it. */
  noteGenerated(bucket: string): void {
    this.#generated.set(bucket, true);
  }

  /**
   * Like `Buckets.create`, but leaves a complete bucket as it is.
   *
   * @throws DriverError `failed-precondition` if the bucket has existed before. An empty one would hide the loss.
   */
  async create(bucket: string, parameters: Parameters): Promise<void> {
    const { backend, buckets, checks } = await this.connect();
    await buckets.create(bucket, parameters, undefined, async () => {
      const record = await backend.buckets.recordBeforeCreate(bucket);
      if (record === undefined) {
        if (!this.#generated.get(bucket) && backend.hasNoUsers !== true)
          requireUnnamed(bucket, await checks.list([]));
        this.#unfinished.set(bucket, true);
        return true;
      }
      requireFree(record);
      if (this.#unfinished.get(bucket) || !this.#isRecordOf(record, parameters)) return true;
      // A `bucketOwner` gets its access after the record is written, and before the intent is deleted.
      return userIn(record) !== undefined && (await backend.intents.read(bucket)) !== undefined;
    });
    this.#generated.delete(bucket);
    this.#unfinished.delete(bucket);
  }

  /**
   * Like `Buckets.delete`, but keeps a bucket that has an owner or lacks a parameter of the request. A static Bucket need
   * not repeat the recorded parameters, so those alone never allow the deletion of an object.
   */
  async delete(bucket: string, parameters: Parameters): Promise<void> {
    const { buckets } = await this.connect();
    await buckets.delete(bucket, ownerIn(parameters), {
      check: removalCheck("Bucket", parameters, [...bucketIdentity(parameters).keys()]),
      keepsObjects: parameters.get("emptyOnDelete") !== "true",
    });
  }

  /** See `Accounts.grantOnce`. */
  async grant(bucket: string, account: string, parameters: Parameters): Promise<Grant> {
    return (await this.connect()).accounts.grantOnce(bucket, account, parameters, requireFree);
  }

  /**
   * Like `Accounts.revoke`, but keeps an account that has an owner or was granted with other parameters.
   *
   * @param account - its name. Absent for an ID of cosi.v1alpha1, whose class has been recreated since the grant.
   */
  async revoke(
    bucket: string,
    accountId: string,
    account: string | undefined,
    parameters: Parameters,
  ): Promise<void> {
    const { accounts } = await this.connect();
    // The request of the grant may have lowered the mode rw, which is the default.
    const mode = (parameters.get("accessMode") ?? "rw") === "rw" ? [] : ["accessMode"];
    const keys = account === undefined ? [] : [...mode, ...rightsParameters];
    await accounts.revoke(bucket, accountId, account, removalCheck("BucketAccess", parameters, keys));
  }

  /** True for the record that a finished create with these parameters has written. */
  #isRecordOf(record: Tags, parameters: Parameters): boolean {
    return (
      record[TAG.driver] === this.driver &&
      record[TAG.parameters] === formatParameters(bucketIdentity(parameters)) &&
      !(TAG.incomplete in record)
    );
  }
}

function requireFree(record: Tags): void {
  if (TAG.owner in record) throw new DriverError("already-exists", OWNED, { advice: "use another name" });
}

/** @param keys - the parameters in which the request and the record must agree. */
function removalCheck(kind: string, parameters: Parameters, keys: readonly string[]): RecordCheck {
  const rejection = (problem: string) =>
    new DriverError("failed-precondition", `${problem}, so it was kept`, {
      advice: `to delete only the ${kind} object, remove its finalizer`,
    });
  return ({ [TAG.owner]: owner, [TAG.parameters]: line }) => {
    if (owner !== undefined) throw rejection(OWNED);
    // The shared checks decide about a bucket or user without a record.
    if (line === undefined) return;
    const recorded = parseAccessRecord(line);
    const key = keys.find((name) => recorded.get(name) !== parameters.get(name));
    if (key === undefined) return;
    const value = parameters.get(key);
    throw rejection(
      value === undefined
        ? `it was created with the parameter ${key}, which the request does not have`
        : `it was not created with the parameter ${key}=${quote(value)}`,
    );
  };
}

/** An account outlives its bucket, and is the only trace of one that was deleted in the store. */
function requireUnnamed(
  bucket: string,
  { accounts, incomplete }: Awaited<ReturnType<AccountChecks["list"]>>,
): void {
  const account = accounts.find(({ bucketId }) => bucketId === bucket);
  if (account !== undefined) {
    throw new DriverError(
      "failed-precondition",
      `it is missing, but account ${quote(account.name)} still names it, so it was not created again as an empty bucket`,
      { advice: "restore it in the store, or delete its BucketAccesses to get an empty one" },
    );
  }
  if (incomplete === "") return;
  throw new DriverError(
    "failed-precondition",
    `it is missing, and the driver cannot list the accounts to see whether it has existed before: ${incomplete}`,
    { advice: "let the driver list the store's users, or create a new BucketClaim" },
  );
}
