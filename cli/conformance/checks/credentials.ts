import type { Check, Problem, Verdict } from "../check";
import type { Context } from "../context";
import { waitForResult, type AccessResult } from "../credential-probe";
import { verdict } from "../expectations";
import { InconclusiveError } from "../inconclusive";
import { StoreAccount } from "../store-account";
import { waitUntilValid } from "../store-probe";

const secretKey = /^[A-Za-z0-9._-]+$/;

/** Creates a bucket directly at the store. It is recorded first, so that cleanup sees it whatever happens. */
async function createBucket({ ledger }: Context, account: StoreAccount, name: string): Promise<AccessResult> {
  ledger.storeBucketRequested({
    name,
    accountName: account.name,
    remove: () => account.removeBucket(name),
  });
  const answer = await account.createBucket(name);
  if (answer === "refused") ledger.storeBucketRemoved(name);
  return answer;
}

/** Runs operations that must be denied, continuing past inconclusive ones. */
async function expectDenied(
  attempts: readonly (readonly [string, () => Promise<AccessResult>])[],
): Promise<{ readonly problems: Problem[]; readonly skipReason: string | undefined }> {
  const problems: Problem[] = [];
  let skipReason: string | undefined;
  for (const [sent, attempt] of attempts) {
    try {
      if ((await attempt()) === "refused") continue;
      problems.push({ sent, answered: "allowed by the store", wanted: "refused" });
    } catch (error) {
      if (!(error instanceof InconclusiveError)) throw error;
      skipReason ??= `${sent}: ${error.message}`;
    }
  }
  return { problems, skipReason };
}

export const credentialChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-081", deployment: "DEP-066" },
    needs: ["access"],
    last: true,
    recordsOnly: true,
    run: ({ replies: { grants }, contract, mask }) => {
      const keys = new Set(
        grants.flatMap(({ credentials }) =>
          [...credentials.values()].flatMap(({ secrets }) => [...secrets.keys()]),
        ),
      );
      const problems = [...keys]
        .filter((key) => !secretKey.test(key))
        .map((key): Problem => ({
          sent: contract.rpcs.grant.name,
          answered: `secrets with the key ${mask.applyToDriverText(JSON.stringify(key))}`,
          wanted: "keys of [A-Za-z0-9._-]",
        }));
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-095" },
    needs: ["access", "store"],
    run: async (context): Promise<Verdict> => {
      const bucket = await context.bucket();
      const elsewhere = await context.bucket();
      const granted = await context.account(bucket.bucketId);
      const neighbour = await context.account(elsewhere.bucketId);
      const account = new StoreAccount(granted, bucket.name, context);
      const other = new StoreAccount(neighbour, elsewhere.name, context);
      await waitUntilValid(context, account);
      await waitUntilValid(context, other);
      const key = context.names.next();
      const newBucket = context.names.next();
      const foreign = `with the key of account ${granted.accountId}, which is for bucket ${account.bucket}`;
      const attempts: readonly [string, () => Promise<AccessResult>][] = [
        [`ListObjectsV2 on bucket ${other.bucket} ${foreign}`, () => account.list(other.bucket)],
        [`GetObject ${key} in bucket ${other.bucket} ${foreign}`, () => account.get(key, other.bucket)],
        [`PutObject ${key} in bucket ${other.bucket} ${foreign}`, () => account.put(key, other.bucket)],
        [`CreateBucket ${newBucket} ${foreign}`, () => createBucket(context, account, newBucket)],
      ];
      const own: Problem[] = [];
      try {
        const read = { attempt: () => account.get(key) };
        const isPut = (await account.put(key)) === "allowed";
        const mayRead = context.backend.storeOperation !== "put";
        if (isPut && mayRead && !(await waitForResult(read, "allowed", context.timeoutMs))) {
          own.push({
            sent: `GetObject ${key} with the key of account ${granted.accountId}`,
            answered: "refused by the store",
            wanted: "allowed: the object was put with this key",
          });
        }
        await other.put(key);
        const { problems, skipReason } = await expectDenied(attempts);
        const found = [...own, ...problems];
        if (found.length === 0 && skipReason !== undefined) return { is: "skipped", reason: skipReason };
        return verdict(found);
      } finally {
        await account.discard(key);
        await other.discard(key);
        // If isolation failed, this key has written its own version to the other bucket.
        await account.discard(key, other.bucket);
      }
    },
  },
];
