import type { Check, Problem } from "../check";
import { pollUntil, unverified, verifyAccess, type CredentialProbe } from "../credential-probe";
import { credentialOf } from "../credentials";
import { isTransient, type Exchange } from "../exchange";
import { expectOk, problem, throwIfUnanswered, verdict } from "../expectations";
import type { CreatedBucket } from "../ledger";

const concurrency = 20;
const parallelBuckets = 4;

/** Sends identical calls concurrently, then once more if any got a transient error. */
async function sendConcurrently<Reply>(
  call: () => Promise<Exchange<Reply>>,
  idOf: (reply: Reply) => string,
): Promise<{ readonly problems: Problem[]; readonly replies: Reply[] }> {
  const exchanges = await Promise.all(Array.from({ length: concurrency }, call));
  const wrong = exchanges.filter((exchange) => !isTransient(exchange) && exchange.reply === undefined);
  const [example] = wrong;
  if (example !== undefined) throwIfUnanswered(example);
  const problems =
    example === undefined
      ? []
      : [
          problem(
            example,
            `OK (0) or ABORTED (10); ${wrong.length} of ${concurrency} concurrent identical calls returned something else`,
          ),
        ];
  const later = exchanges.some(isTransient) ? [await call()] : [];
  problems.push(
    ...later.flatMap((exchange) => expectOk(exchange, "a rejected call succeeds when sent again") ?? []),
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

/** Counts the valid credentials, waiting for the count to reach one. */
async function countValid(probes: readonly CredentialProbe[], timeoutMs: number): Promise<number> {
  let valid = 0;
  await pollUntil(async () => {
    valid = 0;
    for (const probe of probes) if ((await probe.attempt()) === "allowed") valid++;
    return valid === 1;
  }, timeoutMs);
  return valid;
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
      const created = await sendConcurrently(
        () => context.create(fields),
        ({ bucketId }) => bucketId,
      );
      const problems: (Problem | undefined)[] = [...created.problems];
      const bucketId = created.replies[0]?.bucketId ?? "";
      if (bucketId === "") return verdict(problems, `concurrent grants: no ${context.contract.objectId}`);
      const access = context.accessFields(bucketId);
      if (context.isUnimplemented(await context.grant(access))) {
        return verdict(problems, "concurrent grants: the driver grants no access");
      }
      const granted = await sendConcurrently(
        () => context.grant(access),
        ({ accountId }) => accountId,
      );
      problems.push(...granted.problems, expectOk(await context.getInfo(), "the driver still answers"));
      const { createProbe } = context.backend;
      const skipReason = unverified(
        context,
        "whether concurrent identical grants leave one working credential",
      );
      if (createProbe === undefined) return verdict(problems, skipReason);
      const credentials = new Map(granted.replies.map((reply) => [credentialOf(reply) ?? "", reply]));
      const probes = [...credentials.values()].map((reply) =>
        createProbe({ ...access, accountId: reply.accountId, reply }, { ...fields, bucketId }),
      );
      const valid = await countValid(probes, context.timeoutMs);
      if (valid !== 1) {
        problems.push({
          sent: `${concurrency} concurrent identical grants`,
          answered: `${credentials.size} credentials, of which ${valid} work`,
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
      const buckets: CreatedBucket[] = [];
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
            ? [expectOk(exchange, why)]
            : await verifyAccess(context, bucket, [
                { granted: { ...fields, accountId: reply.accountId, reply }, answer: "allowed", why },
              ]);
        const option = "maxConcurrentCalls: 1 on the Driver (parallel grants failed)";
        if (found !== undefined) return verdict([{ ...found, recommendation: true, option }]);
      }
      return verdict([]);
    },
  },
];
