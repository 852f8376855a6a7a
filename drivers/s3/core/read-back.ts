import { warnCaller } from "../../common/calls/call-warnings";
import { DriverError } from "../../common/driver-error";
import { quote } from "../../common/text";
import { readUntil } from "./stale-reads";
import { isRejection, reasonOf } from "./store-error";

/** The pauses before each read. Another node of the store may need a moment to learn of the delete. */
export const UNTIL_GONE_MS = [0, 100, 400, 1000, 1500];

const SLOW_READS_MS = 10_000;

/** The store has confirmed the delete of an account, and has kept the account. */
export class AccountKeptError extends DriverError {
  constructor(account: string) {
    super(
      "failed-precondition",
      `the store confirmed the delete, but account ${quote(account)} can still log in`,
      {
        advice:
          "check that the store can write to its disks and that its nodes are connected, then run the command again",
      },
    );
  }
}

/**
 * Reads an account back after its delete. MinIO, for example, responds with 200 and keeps the user if its disk is
 * read-only. A read that fails proves nothing, so the last one that succeeds decides. If none does, this only warns.
 *
 * @throws AccountKeptError
 */
export async function requireRevoked(
  account: string,
  canLogIn: () => Promise<boolean>,
  pauses: readonly number[] = UNTIL_GONE_MS,
): Promise<void> {
  const last: { isKept?: boolean; failure?: unknown } = {};
  const start = performance.now();
  const read = () =>
    canLogIn().then(
      (isKept) => !(last.isKept = isKept),
      (error: unknown) => {
        last.failure = error;
        // Several reads that each wait for their timeout would exceed the caller's deadline.
        return isRejection(error) || performance.now() - start > SLOW_READS_MS;
      },
    );
  await readUntil(pauses, read, (isFinal) => isFinal);
  if (last.isKept === true) throw new AccountKeptError(account);
  if (last.isKept === undefined)
    warnCaller(
      `account ${quote(account)} was deleted, but could not be read back: ${reasonOf(last.failure)}`,
    );
}
