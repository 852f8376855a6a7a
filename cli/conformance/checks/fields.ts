import { status } from "@grpc/grpc-js";
import { AuthenticationType } from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { isSecretName } from "../../../provider/util/secrets/secret-names";
import type { Check, Problem, Verdict } from "../check";
import { accountIdOf, type Context } from "../context";
import type { Exchange } from "../exchange";
import { expectInvalid, expectOk, problem, skipUnimplemented, verdict } from "../expectations";
import type { Parameters } from "../ledger";
import { Probes } from "../unsafe-probes";

/** Long enough to send the request, but too short for most responses. */
const shortTimeoutMs = 10;

const s3Keys = ["accessKeyID", "accessSecretKey", "endpoint", "region"];

/** Omits each REQUIRED field in turn, except authentication_type, which has its own requirement. */
async function withoutRequired(context: Context): Promise<Verdict> {
  const bucket = context.bucketFields();
  const { bucketId } = await context.bucket();
  const access = context.accessFields(bucketId);
  const accountId = await accountIdOf(context, bucketId);
  const { objectId, objectIdNames } = context.contract;
  const calls: readonly [string, () => Promise<Exchange>][] = [
    ["name", () => context.create({ parameters: bucket.parameters })],
    [objectId, () => context.delete({ deleteContext: bucket.parameters })],
    [objectId, () => context.grant({ ...access, bucketId: "" })],
    ["name", () => context.grant({ ...access, name: "" })],
    [objectId, () => context.revoke({ accountId, revokeAccessContext: access.parameters })],
    ["account_id", () => context.revoke({ bucketId, revokeAccessContext: access.parameters })],
  ];
  const probes = new Probes();
  const problems: (Problem | undefined)[] = [];
  for (const [field, call] of calls) {
    const exchange = await probes.send(call);
    if (exchange === undefined || context.isUnimplemented(exchange)) continue;
    problems.push(
      expectInvalid(
        exchange,
        field === objectId ? objectIdNames : [field],
        `the REQUIRED field ${field} is missing`,
      ),
    );
  }
  return probes.verdict(problems);
}

/**
 * The secret parameter that the driver requires on every call, as GRPC-082 allows. INVALID_ARGUMENT only counts if it
 * names a key that looks like a secret.
 */
function wantedKey(exchange: Exchange, given: Parameters): string | undefined {
  if (exchange.code === status.UNAUTHENTICATED) return exchange.mentionedKey(given.keys());
  if (exchange.code !== status.INVALID_ARGUMENT) return undefined;
  return exchange.mentionedKey([...given.keys()].filter(isSecretName));
}

export const fieldChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-046", deployment: "DEP-043" },
    needs: ["bucket"],
    run: withoutRequired,
  },
  {
    ids: { cosi: "GRPC-047", deployment: "DEP-044" },
    last: true,
    recordsOnly: true,
    run: ({ created: { grants } }) => {
      const reason = "no grant returned a valid response";
      if (grants.length === 0) return { is: "skipped", reason };
      const withoutId = grants.find(({ reply }) => reply?.accountId === "");
      const withoutEntry = grants.find(({ reply }) => reply?.credentials.size === 0);
      return verdict([
        withoutId && problem(withoutId, "an account_id that is not empty"),
        withoutEntry && problem(withoutEntry, "credentials with one entry or more"),
      ]);
    },
  },
  {
    ids: { cosi: "GRPC-047" },
    needs: ["access"],
    run: async (context) => {
      if (context.options.authenticationType !== AuthenticationType.Key) return verdict([]);
      const { bucketId } = await context.bucket();
      const granted = await context.grant(context.accessFields(bucketId));
      const secrets = granted.reply?.credentials.get("s3")?.secrets;
      if (secrets === undefined) return verdict([]);
      const missing = s3Keys.filter((key) => (secrets.get(key) ?? "") === "");
      if (missing.length === 0) return verdict([]);
      const sent = problem(granted, "accessKeyID, accessSecretKey, endpoint and region, which callers read");
      const inputs = missing.filter((key) => key === "endpoint" || key === "region").join(" and ");
      const option =
        inputs === ""
          ? {}
          : { option: `${inputs} on each BucketAccess (missing from the driver's credentials)` };
      return verdict([
        { ...sent, answered: `the entry s3 lacks ${missing.join(", ")}`, recommendation: true, ...option },
      ]);
    },
  },
  {
    ids: { cosi: "GRPC-049", deployment: "DEP-046" },
    needs: ["bucket"],
    run: async (context) => {
      const { parameters, accessParameters } = context.options;
      const { bucketId } = await context.bucket();
      const access = context.accessFields(bucketId);
      const granted = await context.grant(access);
      const accountId = granted.reply?.accountId ?? "";
      const revoked = accountId === "" ? undefined : await context.revoke({ bucketId, accountId });
      const idsSuffice = "the context is optional";
      const keyOfRevoke = revoked && wantedKey(revoked, accessParameters);
      if (keyOfRevoke !== undefined) {
        await context.revoked({ ...access, accountId });
      } else if (revoked !== undefined && context.failed(revoked)) {
        // A later revoke may need the bucket.
        return verdict([expectOk(revoked, idsSuffice)]);
      }
      const deleted = await context.delete({ bucketId });
      const wants: readonly (readonly [Exchange | undefined, string | undefined])[] = [
        [revoked, keyOfRevoke],
        [deleted, wantedKey(deleted, parameters)],
      ];
      const offered = wants.flatMap(([exchange, key]) =>
        exchange === undefined || key !== undefined || context.isUnimplemented(exchange) ? [] : [exchange],
      );
      const [skipReason] = wants.flatMap(([exchange, key]) =>
        exchange === undefined || key === undefined
          ? []
          : [`the driver requires the key ${key} with each call: ${exchange.sent}: ${exchange.answered}`],
      );
      if (offered.length === 0) {
        return skipReason === undefined ? skipUnimplemented(deleted) : { is: "skipped", reason: skipReason };
      }
      const problems = offered.map((exchange) => expectOk(exchange, idsSuffice));
      return verdict(problems, skipReason ?? "not verified: the driver's documentation of omitted fields");
    },
  },
  {
    ids: { cosi: "GRPC-057", deployment: "DEP-051" },
    dependsOn: [
      { cosi: "GRPC-019", deployment: "DEP-021" },
      { cosi: "GRPC-025", deployment: "DEP-025" },
    ],
    needs: ["bucket"],
    run: async (context) => {
      const giveUp = { giveUpAfter: shortTimeoutMs };
      const fields = context.bucketFields();
      const left = await context.create(fields, giveUp);
      const finished = await context.create(fields);
      const problems = [expectOk(finished, `a retry after a timeout (${left.answered})`)];
      const bucketId = finished.reply?.bucketId ?? "";
      if (bucketId === "") return verdict(problems);
      const access = context.accessFields(bucketId);
      const leftGrant = await context.grant(access, giveUp);
      const granted = await context.grant(access);
      if (!context.isUnimplemented(granted)) {
        problems.push(expectOk(granted, `a retry after a timeout (${leftGrant.answered})`));
      }
      const accountId = granted.reply?.accountId ?? "";
      const revokeAccessContext = new Map(access.parameters);
      const revoked =
        accountId === "" ? undefined : await context.revoke({ bucketId, accountId, revokeAccessContext });
      const ends = "a resource can be removed after a timeout";
      // A later revoke may need the bucket.
      if (revoked !== undefined && context.failed(revoked)) {
        return verdict([...problems, expectOk(revoked, ends)]);
      }
      const deleted = await context.delete({ bucketId, deleteContext: new Map(fields.parameters) });
      for (const opposite of [revoked, deleted]) {
        if (opposite === undefined || context.isUnimplemented(opposite)) continue;
        problems.push(expectOk(opposite, ends));
      }
      return verdict(problems);
    },
  },
];
