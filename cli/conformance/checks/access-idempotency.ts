import { status } from "@grpc/grpc-js";
import type { Check, Problem, Verdict } from "../check";
import { testConflict } from "../conflict";
import { unverified, verifyAccess } from "../credential-probe";
import { credentialOf } from "../credentials";
import type { Exchange } from "../exchange";
import { expectCode, expectOk, problem, recommended, skipUnimplemented, verdict } from "../expectations";
import type { Granted } from "../ledger";

const repeats = 9;

function withReply(
  fields: Omit<Granted, "reply" | "accountId">,
  { reply }: Exchange<Granted["reply"]>,
): Granted[] {
  return reply === undefined ? [] : [{ ...fields, accountId: reply.accountId, reply }];
}

/** True if repeated grants returned different credentials. */
function isRenewed(grants: readonly Granted[]): boolean {
  return new Set(grants.map(({ reply }) => credentialOf(reply))).size > 1;
}

export const accessIdempotencyChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-018", deployment: "DEP-020" },
    needs: ["access"],
    run: async (context) => {
      const bucket = await context.bucket();
      const old = await context.account(bucket.bucketId);
      await context.revoked(old);
      const fields = context.accessFields(bucket.bucketId, old.name);
      const same = await context.grant(fields);
      const other = await context.grant(context.accessFields(bucket.bucketId));
      const problems = [
        expectOk(same, "the access of this name was revoked before"),
        expectOk(other, `another access of this ${context.contract.object} was revoked before`),
      ];
      const store = await verifyAccess(context, bucket, [
        ...withReply(fields, same).map((granted) => ({
          granted,
          answer: "allowed" as const,
          why: "the last credential works",
        })),
        ...(credentialOf(old.reply) === (same.reply && credentialOf(same.reply))
          ? []
          : [
              {
                granted: old,
                answer: "refused" as const,
                why: "only the last credential works",
                recommendation: true as const,
              },
            ]),
      ]);
      return verdict([...problems, ...store], unverified(context, "whether only the last credential works"));
    },
  },
  {
    ids: { cosi: "GRPC-024", deployment: "DEP-025" },
    needs: ["access"],
    run: async (context) => {
      const bucket = await context.bucket();
      const elsewhere = await context.bucket();
      const a = await context.account(bucket.bucketId);
      const b = await context.account(bucket.bucketId);
      const problems: (Problem | undefined)[] = [];
      const { object } = context.contract;
      if (a.accountId === b.accountId) {
        problems.push({
          sent: `grants ${a.name} and ${b.name} on one ${object}`,
          answered: `account_id ${a.accountId} twice`,
          wanted: "two account_id values",
        });
      }
      const moved = await context.grant(context.accessFields(elsewhere.bucketId, a.name));
      problems.push(
        recommended(expectCode(moved, status.ALREADY_EXISTS, `the name is in use for another ${object}`)),
      );
      const { problem: conflict, note } = await testConflict(context, {
        usual: a.parameters,
        given: context.options.otherAccessParameters,
        option: "--other-access-parameter",
        withNewName: (parameters) => context.grant({ ...context.accessFields(bucket.bucketId), parameters }),
        withSameName: (parameters) =>
          context.grant({ ...context.accessFields(bucket.bucketId, a.name), parameters }),
      });
      problems.push(recommended(conflict));
      if (problems.some((found) => found !== undefined)) return verdict(problems);
      await context.revoked(a);
      const why = "the revoke was for another account";
      const unverifiedNote = unverified(context, "whether a revoke affects other accounts");
      const notes = [note, unverifiedNote].filter((text) => text !== undefined);
      return verdict(
        await verifyAccess(context, bucket, [{ granted: b, answer: "allowed", why }]),
        notes.length === 0 ? undefined : notes.join("; "),
      );
    },
  },
  {
    ids: { cosi: "GRPC-025", deployment: "DEP-025" },
    needs: ["access"],
    run: async (context): Promise<Verdict> => {
      const bucket = await context.bucket();
      const first = await context.account(bucket.bucketId);
      const grants = [first];
      let last: Exchange | undefined;
      for (let count = 0; count < repeats; count++) {
        const fields = context.accessFields(bucket.bucketId, first.name);
        const repeat = await context.grant(fields);
        const wrong = expectOk(repeat, "grant is idempotent");
        if (wrong !== undefined) return verdict([wrong]);
        if (repeat.reply?.accountId !== first.accountId) {
          return verdict([problem(repeat, `account_id ${first.accountId}, as in the first response`)]);
        }
        grants.push(...withReply(fields, repeat));
        last = repeat;
      }
      const renewed = isRenewed(grants);
      if (context.backend.createProbe === undefined) {
        if (!renewed || last === undefined) {
          return verdict([], unverified(context, "whether exactly one credential works"));
        }
        const wanted = `the same credential, or revocation of the earlier ones: ${context.unverifiedReason}`;
        return {
          is: "suspect",
          problems: [
            { ...problem(last, wanted), answered: "a new credential each time", recommendation: true },
          ],
        };
      }
      const [latest = first, ...earlier] = [...grants].reverse();
      const current = credentialOf(latest.reply);
      return verdict(
        await verifyAccess(context, bucket, [
          { granted: latest, answer: "allowed", why: "the credential of the last reply works" },
          ...earlier
            .filter(({ reply }) => credentialOf(reply) !== current)
            .map((granted) => ({
              granted,
              answer: "refused" as const,
              why: "a repeated grant returned a new credential, which replaces this one",
              recommendation: true as const,
            })),
        ]),
      );
    },
  },
  {
    ids: { cosi: "GRPC-026", deployment: "DEP-027" },
    needs: ["access"],
    run: async (context) => {
      const bucket = await context.bucket();
      const elsewhere = await context.bucket();
      const a = await context.account(bucket.bucketId);
      const b = await context.account(bucket.bucketId);
      const c = await context.account(elsewhere.bucketId);
      const fields = {
        bucketId: a.bucketId,
        accountId: a.accountId,
        revokeAccessContext: new Map(a.parameters),
      };
      const revoke = await context.revoke(fields);
      if (context.isUnimplemented(revoke)) return skipUnimplemented(revoke);
      const { object } = context.contract;
      const rejected = expectOk(revoke, "the access is revoked");
      if (rejected !== undefined) return verdict([rejected]);
      const store = [
        ...(await verifyAccess(context, bucket, [
          { granted: a, answer: "refused", why: "the access was revoked" },
          { granted: b, answer: "allowed", why: "the revoke was for another account" },
        ])),
        ...(await verifyAccess(context, elsewhere, [
          { granted: c, answer: "allowed", why: `the revoke was for another ${object}` },
        ])),
      ];
      if (store.length > 0) return verdict(store);
      // Granting the name again reveals a surviving account without access to the store.
      const note = unverified(context, "whether the credential of a revoked access is rejected");
      const regranted = await context.grant(context.accessFields(bucket.bucketId, a.name));
      if (regranted.reply === undefined) return verdict([], note);
      const old = credentialOf(a.reply);
      const isOldCredential = old !== undefined && credentialOf(regranted.reply) === old;
      await context.revoked({ ...a, accountId: regranted.reply.accountId });
      const moved = await context.grant(context.accessFields(elsewhere.bucketId, a.name));
      const conflict = expectOk(moved, `the name is free: its access to the other ${object} was revoked`);
      // Credentials derived from the name may legitimately reappear after a revoke.
      if (conflict !== undefined || context.backend.createProbe !== undefined || !isOldCredential) {
        return verdict([conflict], note);
      }
      const wanted = `another credential, or the same one if it was disabled until the new grant: ${context.unverifiedReason}`;
      const sent = `${revoke.sent}, then ${regranted.sent}`;
      return {
        is: "suspect",
        problems: [{ sent, answered: "the credential that was revoked", wanted }],
      };
    },
  },
  {
    ids: { cosi: "GRPC-027", deployment: "DEP-027" },
    needs: ["access"],
    run: async (context) => {
      const bucket = await context.bucket();
      const account = await context.account(bucket.bucketId);
      const { bucketId, accountId } = account;
      const fields = { bucketId, accountId, revokeAccessContext: new Map(account.parameters) };
      await context.revoked(account);
      const repeated = await context.revoke(fields);
      const rejected = recommended(expectOk(repeated, "the access is already revoked"));
      if (rejected !== undefined) {
        const option = 'revokeNotFound: "ignore" on an access whose account was removed outside Pulumi';
        return verdict([repeated.code === status.NOT_FOUND ? { ...rejected, option } : rejected]);
      }
      await context.deleted(bucket);
      const late = await context.revoke(fields);
      return verdict([
        recommended(expectOk(late, `the access and the ${context.contract.object} are already deleted`)),
      ]);
    },
  },
];
