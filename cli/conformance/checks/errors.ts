import { status } from "@grpc/grpc-js";
import type { Check, Problem } from "../check";
import type { Context } from "../context";
import { waitForResult } from "../credential-probe";
import type { Exchange } from "../exchange";
import { expectCode, expectInvalid, firstOfEachRpc, problem, recommended, verdict } from "../expectations";
import { StoreAccount } from "../store-account";
import { waitUntilValid } from "../store-probe";

const highestCode = 16;

/** Codes whose message should name the affected object. */
const codesAboutObjects = new Set<number | undefined>([
  status.NOT_FOUND,
  status.ALREADY_EXISTS,
  status.FAILED_PRECONDITION,
]);

/** One error response per RPC and code. */
function errorResponses(context: Context): Exchange[] {
  const rejected = context.exchanges.filter(({ code }) => code !== undefined && code !== status.OK);
  return [
    ...new Map(
      [...rejected].reverse().map((exchange) => [`${exchange.rpc} ${exchange.code}`, exchange]),
    ).values(),
  ];
}

const fullDelete = "delete of a bucket with objects";

/** Tries to delete a non-empty bucket. */
async function deleteWithObject(
  context: Context,
): Promise<{ readonly problems: Problem[]; readonly note: string | undefined }> {
  const bucket = await context.bucket();
  const granted = await context.account(bucket.bucketId);
  const account = new StoreAccount(granted, bucket.name, context);
  const key = context.names.next();
  await waitUntilValid(context, account);
  try {
    if ((await account.put(key)) !== "allowed") {
      return { problems: [], note: `${fullDelete}: the granted key may not put an object into its bucket` };
    }
    const read = { attempt: () => account.has(key) };
    const mayRead =
      context.backend.storeOperation !== "put" && (await waitForResult(read, "allowed", context.timeoutMs));
    const rejected = await context.delete({
      bucketId: bucket.bucketId,
      deleteContext: new Map(bucket.parameters),
    });
    const wrong = expectCode(rejected, status.FAILED_PRECONDITION, "the bucket holds an object");
    if (wrong !== undefined) return { problems: [wrong], note: undefined };
    if (!mayRead) {
      return { problems: [], note: `${fullDelete}: the granted key cannot see whether its object exists` };
    }
    if (await waitForResult(read, "allowed", context.timeoutMs)) return { problems: [], note: undefined };
    return { problems: [problem(rejected, "the object is still readable")], note: undefined };
  } finally {
    await account.discard(key);
  }
}

export const errorChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-058", deployment: "DEP-052" },
    last: true,
    recordsOnly: true,
    run: (context) => {
      const lost = context.exchanges.filter(({ lost, deliberate }) => lost !== undefined && !deliberate);
      const strange = context.exchanges.filter(({ code }) => code !== undefined && code > highestCode);
      const crashes = [...new Set(context.control?.crashes)].map((end) => ({
        sent: "the calls of this run",
        answered: `the driver's process exited: ${end}`,
        wanted: "a process that keeps running",
      }));
      const notStarted = [context.startFailure]
        .filter((answered) => answered !== undefined)
        .map((answered) => ({
          sent: "a restart after the driver exited",
          answered: `it failed to restart: ${answered}`,
          wanted: "a successful restart",
        }));
      return verdict([
        ...firstOfEachRpc(
          lost.filter(({ late }) => late),
          `a status within ${context.options.timeoutSeconds} s (--timeout gives it more time)`,
        ),
        ...firstOfEachRpc(
          // Failed connections after the first lost call are its consequence.
          lost.filter(({ late }) => !late).filter(({ neverSent }, index) => index === 0 || !neverSent),
          "a status",
        ),
        ...firstOfEachRpc(strange, `a code from 0 to ${highestCode}`),
        ...crashes,
        ...notStarted,
      ]);
    },
  },
  {
    ids: { cosi: "GRPC-059", deployment: "DEP-052" },
    last: true,
    recordsOnly: true,
    run: (context) => {
      const problems = errorResponses(context).flatMap((exchange) => {
        if (exchange.message.trim() === "") return [problem(exchange, "a human-readable message")];
        if (!codesAboutObjects.has(exchange.code) || exchange.namesObject) return [];
        return [
          recommended(
            problem(exchange, `a message that names the ${context.contract.object} or the account`),
          ),
        ];
      });
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-060", deployment: "DEP-052" },
    last: true,
    recordsOnly: true,
    run: (context) => {
      const detailed = context.exchanges.filter(({ details }) => details);
      return verdict(
        firstOfEachRpc(detailed, "no trailer grpc-status-details-bin: status details MUST be empty").map(
          (found) => ({ ...found, answered: `${found.answered}, with grpc-status-details-bin` }),
        ),
      );
    },
  },
  {
    ids: { cosi: "GRPC-065", deployment: "DEP-056" },
    needs: ["bucket"],
    run: async (context) => {
      const fields = context.bucketFields(`${context.names.next()}_Bad_Name`);
      const exchange = await context.create(fields);
      if (exchange.code === status.OK) {
        const reason = `needs a name that the backend rejects, but it accepted ${fields.name}`;
        return { is: "skipped", reason };
      }
      return verdict([
        expectInvalid(
          exchange,
          ["name", fields.name],
          `the backend or the driver rejects the ${context.contract.object}'s name`,
        ),
      ]);
    },
  },
  {
    ids: { cosi: "GRPC-077" },
    needs: ["access"],
    run: async (context) => {
      const bucket = await context.bucket();
      await context.deleted(bucket);
      const { bucketId } = bucket;
      const granted = await context.grant(context.accessFields(bucketId));
      const problems: (Problem | undefined)[] = [
        expectCode(granted, status.NOT_FOUND, "the bucket was deleted"),
      ];
      if (!context.backend.isStore) {
        return verdict(problems, `${fullDelete}: ${context.backend.failure ?? "needs --check-credentials"}`);
      }
      const full = await deleteWithObject(context);
      return verdict([...problems, ...full.problems], full.note);
    },
  },
];
