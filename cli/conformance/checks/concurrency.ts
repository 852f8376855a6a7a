import { atStore, untried } from "../at-store";
import type { Check, Problem } from "../check";
import { credentialOf } from "../credentials";
import { isPassing, type Exchange } from "../exchange";
import { problem, throwIfUnanswered, verdict, wantOk } from "../judge";
import type { MadeBucket } from "../ledger";
import { comesTrue, type Trial } from "../trial";

const atOnce = 20;
const parallelBuckets = 4;

/** Many equal calls at once, and each that was rejected once more when the others have ended. */
async function crowd<Reply>(
  call: () => Promise<Exchange<Reply>>,
  idOf: (reply: Reply) => string,
): Promise<{ readonly problems: Problem[]; readonly replies: Reply[] }> {
  const exchanges = await Promise.all(Array.from({ length: atOnce }, call));
  const wrong = exchanges.filter((exchange) => !isPassing(exchange) && exchange.reply === undefined);
  const [example] = wrong;
  if (example !== undefined) throwIfUnanswered(example);
  const problems =
    example === undefined
      ? []
      : [
          problem(
            example,
            `OK (0) or ABORTED (10); ${wrong.length} of ${atOnce} concurrent identical calls returned something else`,
          ),
        ];
  const later = exchanges.some(isPassing) ? [await call()] : [];
  problems.push(
    ...later.flatMap((exchange) => wantOk(exchange, "a rejected call succeeds when sent again") ?? []),
  );
  const replies = [...exchanges, ...later].flatMap(({ reply }) => (reply === undefined ? [] : [reply]));
  const ids = new Set(replies.map(idOf));
  const [first] = exchanges;
  if (ids.size > 1 && first !== undefined) {
    problems.push({
      ...problem(first, "the same id for identical calls"),
      answered: `${ids.size} ids, among them ${[...ids].slice(0, 2).join(" and ")}`,
    });
  }
  return { problems, replies };
}

/** How many credentials are alive in the end: one, as soon as it is one. */
async function countAlive(trials: readonly Trial[], patience: number): Promise<number> {
  let alive = 0;
  await comesTrue(async () => {
    alive = 0;
    for (const trial of trials) if ((await trial.attempt()) === "allowed") alive++;
    return alive === 1;
  }, patience);
  return alive;
}

export const concurrencyChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-040", deployment: "DEP-037" },
    dependsOn: [
      { cosi: "GRPC-019", deployment: "DEP-021" },
      { cosi: "GRPC-025", deployment: "DEP-025" },
    ],
    needs: ["bucket"],
    run: async (context) => {
      const fields = context.bucketFields();
      const created = await crowd(
        () => context.create(fields),
        ({ bucketId }) => bucketId,
      );
      const problems: (Problem | undefined)[] = [...created.problems];
      const bucketId = created.replies[0]?.bucketId ?? "";
      if (bucketId === "") return verdict(problems, `grants at once: no ${context.contract.objectId}`);
      const access = context.accessFields(bucketId);
      if (context.leavesOut(await context.grant(access))) {
        return verdict(problems, "grants at once: the driver grants no access");
      }
      const granted = await crowd(
        () => context.grant(access),
        ({ accountId }) => accountId,
      );
      problems.push(...granted.problems, wantOk(await context.getInfo(), "the driver still answers"));
      const { trialOf } = context.backend;
      const unseen = untried(context, "whether concurrent identical grants leave one working credential");
      if (trialOf === undefined) return verdict(problems, unseen);
      const credentials = new Map(granted.replies.map((reply) => [credentialOf(reply) ?? "", reply]));
      const trials = [...credentials.values()].map((reply) =>
        trialOf({ ...access, accountId: reply.accountId, reply }, { ...fields, bucketId }),
      );
      const alive = await countAlive(trials, context.patience);
      if (alive !== 1) {
        problems.push({
          sent: `${atOnce} concurrent identical grants`,
          answered: `${credentials.size} credentials, of which ${alive} work`,
          wanted: "one live credential",
          recommendation: true,
        });
      }
      return verdict(problems);
    },
  },
  {
    // Pulumi sends calls for different buckets in parallel. Drivers that keep all accounts in one file lose some.
    ids: { cosi: "GRPC-040", deployment: "DEP-037" },
    needs: ["access"],
    run: async (context) => {
      const buckets: MadeBucket[] = [];
      while (buckets.length < parallelBuckets) buckets.push(await context.bucket());
      const grants = await Promise.all(
        buckets.map(async (bucket) => {
          const fields = context.accessFields(bucket.bucketId);
          return { bucket, fields, exchange: await context.grant(fields) };
        }),
      );
      const why = `parallel grants on different ${context.contract.object}s are independent`;
      for (const { bucket, fields, exchange } of grants) {
        const { reply } = exchange;
        const [found] =
          reply === undefined
            ? [wantOk(exchange, why)]
            : await atStore(context, bucket, [
                { granted: { ...fields, accountId: reply.accountId, reply }, answer: "allowed", why },
              ]);
        const option = "maxConcurrentCalls: 1 on the Driver (parallel grants failed)";
        if (found !== undefined) return verdict([{ ...found, recommendation: true, option }]);
      }
      return verdict([]);
    },
  },
];
