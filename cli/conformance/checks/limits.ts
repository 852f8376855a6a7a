import { status } from "@grpc/grpc-js";
import type {
  DriverCreateBucketResponse,
  DriverGrantBucketAccessResponse,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { mapBytes, maximumMapBytes, maximumStringBytes } from "../../../provider/contracts/fields/limits";
import type { Check, Problem } from "../check";
import { accountIdOf, type Context } from "../context";
import type { Exchange } from "../exchange";
import { expectInvalid, verdict } from "../expectations";
import type { ReportMask } from "../report-mask";
import type { TestedContract } from "../tested-contract";
import { Probes } from "../unsafe-probes";

interface Oversized {
  /** The error message should mention one of these. */
  readonly words: readonly string[];
  /** Older drivers ignore the field. */
  readonly skippable?: boolean;
  readonly size: string;
  readonly call: () => Promise<Exchange>;
}

async function oversizedCalls(context: Context): Promise<Oversized[]> {
  const { objectIdNames } = context.contract;
  const { bucketId } = await context.bucket();
  const unused = await context.bucket();
  const access = context.accessFields(bucketId);
  const bucket = context.bucketFields();
  const long = (): string => context.names.next().padEnd(maximumStringBytes + 1, "x");
  const [key] = context.unknownParameter();
  const large = (map: ReadonlyMap<string, string>) => filledMap(map, key, maximumMapBytes + 1);
  const accountId = await accountIdOf(context, bucketId);
  const deleteContext = new Map(bucket.parameters);
  const revokeAccessContext = new Map(access.parameters);
  const string = `a string of ${maximumStringBytes + 1} bytes, where ${maximumStringBytes} are allowed`;
  const map = `a map of ${maximumMapBytes + 1} bytes, where ${maximumMapBytes} are allowed`;
  return [
    { words: ["name"], size: string, call: () => context.create({ ...bucket, name: long() }) },
    { words: objectIdNames, size: string, call: () => context.delete({ bucketId: long(), deleteContext }) },
    { words: objectIdNames, size: string, call: () => context.grant({ ...access, bucketId: long() }) },
    { words: ["name"], size: string, call: () => context.grant({ ...access, name: long() }) },
    {
      words: objectIdNames,
      size: string,
      call: () => context.revoke({ bucketId: long(), accountId, revokeAccessContext }),
    },
    {
      words: ["account_id"],
      size: string,
      call: () => context.revoke({ bucketId, accountId: long(), revokeAccessContext }),
    },
    {
      words: ["parameters", key],
      size: map,
      call: () => context.create({ ...bucket, parameters: large(bucket.parameters) }),
    },
    {
      words: ["parameters", key],
      size: map,
      call: () => context.grant({ ...access, parameters: large(access.parameters) }),
    },
    {
      words: ["revoke_access_context", key],
      skippable: true,
      size: map,
      call: () => context.revoke({ bucketId, accountId, revokeAccessContext: large(access.parameters) }),
    },
    {
      words: ["delete_context", key],
      skippable: true,
      size: map,
      // Not the first bucket: a driver may accept this, and could then no longer revoke that bucket's accounts.
      call: () => context.delete({ bucketId: unused.bucketId, deleteContext: large(bucket.parameters) }),
    },
  ];
}

function tooLong(where: string, text: string, mask: ReportMask): Problem[] {
  const bytes = Buffer.byteLength(text);
  if (bytes <= maximumStringBytes) return [];
  return [
    {
      sent: where,
      answered: `${mask.applyToDriverText(text).slice(0, 60)}… (${bytes} bytes)`,
      wanted: `at most ${maximumStringBytes} bytes`,
    },
  ];
}

function bucketReplyProblems(
  { bucketId, bucketInfo }: DriverCreateBucketResponse,
  { objectId, objectInfo, rpcs }: TestedContract,
  mask: ReportMask,
): Problem[] {
  const values = Object.entries<string | number>({ ...bucketInfo?.type?.value });
  return [
    ...tooLong(`${objectId} of ${rpcs.create.name}`, bucketId, mask),
    ...values.flatMap(([field, value]) =>
      tooLong(`${objectInfo}.${field} of ${rpcs.create.name}`, String(value), mask),
    ),
  ];
}

function grantReplyProblems(
  { accountId, credentials }: DriverGrantBucketAccessResponse,
  { rpcs: { grant } }: TestedContract,
  mask: ReportMask,
): Problem[] {
  const maps = [...credentials].flatMap(([entry, { secrets }]): Problem[] => {
    const bytes = mapBytes(secrets);
    if (bytes <= maximumMapBytes) return [];
    const sent = `credentials[${mask.applyToDriverText(entry)}].secrets of ${grant.name}`;
    return [
      { sent, answered: `${bytes} bytes`, wanted: `at most ${maximumMapBytes} bytes in keys and values` },
    ];
  });
  return [...tooLong(`account_id of ${grant.name}`, accountId, mask), ...maps];
}

/** Reports each field once. */
function oncePerField(problems: readonly Problem[]): Problem[] {
  return [...new Map(problems.map((problem) => [problem.sent, problem])).values()];
}

export const limitChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-043", deployment: "DEP-041" },
    needs: ["bucket"],
    run: async (context) => {
      if (context.options.largeFields) {
        return { is: "skipped", reason: "the driver documents larger limits (--large-fields)" };
      }
      const probes = new Probes();
      const problems: (Problem | undefined)[] = [];
      let skipped: string | undefined;
      for (const { words, skippable = false, size, call } of await oversizedCalls(context)) {
        const exchange = await probes.send(call);
        if (exchange === undefined || context.isUnimplemented(exchange)) continue;
        if (skippable && exchange.code === status.OK) {
          skipped = "an oversized context was accepted; older drivers ignore this field";
          continue;
        }
        problems.push(expectInvalid(exchange, words, size));
      }
      return probes.verdict(problems, skipped);
    },
  },
  {
    ids: { cosi: "GRPC-044", deployment: "DEP-041" },
    last: true,
    recordsOnly: true,
    run: (context) => {
      if (context.options.largeFields) {
        return {
          is: "skipped",
          reason: "the driver documents larger limits (--large-fields)",
        };
      }
      const { infos, buckets, grants } = context.replies;
      const { mask, contract } = context;
      return verdict(
        oncePerField([
          ...infos.flatMap(({ name }) => tooLong("name of DriverGetInfo", name, mask)),
          ...buckets.flatMap((reply) => bucketReplyProblems(reply, contract, mask)),
          ...grants.flatMap((reply) => grantReplyProblems(reply, contract, mask)),
        ]),
      );
    },
  },
];

/** Pads a map to the given size with one more entry. */
function filledMap(map: ReadonlyMap<string, string>, key: string, bytes: number): Map<string, string> {
  const room = bytes - mapBytes(map) - Buffer.byteLength(key);
  return new Map([...map, [key, "x".repeat(Math.max(0, room))]]);
}
