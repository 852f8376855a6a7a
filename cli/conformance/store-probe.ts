import type { Context } from "./context";
import {
  pollUntil,
  storeOperations,
  waitForResult,
  type AccessResult,
  type CredentialProbe,
  type StoreOperation,
} from "./credential-probe";
import { InconclusiveError } from "./inconclusive";
import type { StoreAccount } from "./store-account";

const requests = { get: "GetObject in", put: "PutObject in" };

/** Milliseconds allowed for the list permission to propagate after another one works. */
const settling = 3_000;

/** Tests S3 credentials with one operation. */
export class StoreProbe implements CredentialProbe {
  readonly by: string;

  constructor(
    private readonly account: StoreAccount,
    private readonly use: StoreOperation,
  ) {
    this.by = account.by;
  }

  get what(): string {
    const { bucket, name, what } = this.account;
    return this.use === "list"
      ? what
      : `${requests[this.use]} bucket ${bucket} with the key of account ${name}`;
  }

  attempt(): Promise<AccessResult> {
    const { name } = this.account;
    switch (this.use) {
      case "list":
        return this.account.list();
      case "get":
        return this.account.get(name);
      case "put":
        return this.#put(name);
    }
  }

  async #put(key: string): Promise<AccessResult> {
    const answer = await this.account.put(key);
    if (answer === "refused" || (await this.account.discard(key))) return answer;
    throw new InconclusiveError(
      `account ${this.account.name} could not delete its test object ${key} in bucket ${this.account.bucket}`,
    );
  }
}

/** Waits until the store accepts an account's key. */
export function waitUntilValid({ backend, timeoutMs }: Context, account: StoreAccount): Promise<boolean> {
  return waitForResult(new StoreProbe(account, backend.storeOperation ?? "list"), "allowed", timeoutMs);
}

/** Finds the least invasive operation that a valid key allows. @throws InconclusiveError if there is none. */
export async function findOperation(account: StoreAccount, timeoutMs: number): Promise<StoreOperation> {
  let found: StoreOperation | undefined;
  const look = async (): Promise<void> => {
    for (const use of storeOperations) {
      if ((await new StoreProbe(account, use).attempt()) !== "allowed") continue;
      found = use;
      return;
    }
  };
  await pollUntil(async () => {
    await look();
    return found !== undefined;
  }, timeoutMs);
  // Permissions may propagate at different speeds.
  await pollUntil(
    async () => {
      if (found !== undefined && found !== "list") await look();
      return found === undefined || found === "list";
    },
    Math.min(timeoutMs, settling),
  );
  if (found !== undefined) return found;
  throw new InconclusiveError(
    `the key of account ${account.name} may neither list bucket ${account.bucket} nor read or put objects in it, ${timeoutMs / 1000} s after its grant`,
  );
}
