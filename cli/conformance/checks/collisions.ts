import { status } from "@grpc/grpc-js";
import type { Check, Verdict } from "../check";
import { unverified, verifyAccess } from "../credential-probe";
import type { Exchange } from "../exchange";
import { expectOk, skipUnimplemented, throwIfUnanswered, verdict } from "../expectations";

/** Rejecting the first name is acceptable, because a backend may have a lower length limit. */
function rejectionVerdict(first: Exchange, second: Exchange): Verdict | undefined {
  if (first.reply === undefined) {
    throwIfUnanswered(first);
    const reason = `needs two names of 63 characters, which the driver rejects: ${first.sent}: ${first.answered}`;
    return { is: "skipped", reason };
  }
  if (second.reply !== undefined) return undefined;
  return verdict([expectOk(second, "the name differs from the previous one in its last character")]);
}

function withoutId(id: string): Verdict {
  return { is: "skipped", reason: `needs two names of 63 characters with an ${id} for each` };
}

/**
 * Sends two names of maximum length that differ only in the last character. A driver that truncates them gives two
 * users the same bucket. Any error after the first delete counts, because backends report a missing bucket in many
 * ways.
 */
export const collisionChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-003", deployment: "DEP-001" },
    needs: ["bucket"],
    run: async (context) => {
      const { object, objectId } = context.contract;
      const [one, other] = context.names.longPair();
      const first = await context.create(context.bucketFields(one));
      const second = await context.create(context.bucketFields(other));
      const rejected = rejectionVerdict(first, second);
      if (rejected !== undefined) return rejected;
      const bucketId = first.reply?.bucketId ?? "";
      const otherId = second.reply?.bucketId ?? "";
      if (bucketId === "" || otherId === "") return withoutId(objectId);
      if (bucketId === otherId) {
        const sent = `creates of two ${object}s, ${one} and ${other}`;
        return verdict([
          { sent, answered: `${objectId} ${bucketId} twice`, wanted: `two ${objectId} values` },
        ]);
      }
      const deleted = await context.delete({ bucketId, deleteContext: context.bucketFields(one).parameters });
      if (context.isUnimplemented(deleted)) return skipUnimplemented(deleted);
      if (deleted.code !== status.OK) return verdict([expectOk(deleted, `the ${object} exists`)]);
      const why = `the delete was for ${object} ${bucketId}`;
      const access = context.accessFields(otherId);
      const granted = await context.grant(access);
      if (context.isUnimplemented(granted)) return skipUnimplemented(granted);
      const { reply } = granted;
      if (reply === undefined) return verdict([expectOk(granted, why)]);
      if (reply.accountId === "") return withoutId("account_id");
      const account = { ...access, accountId: reply.accountId, reply };
      const bucket = { ...context.bucketFields(other), bucketId: otherId };
      return verdict(
        await verifyAccess(context, bucket, [{ granted: account, answer: "allowed", why }]),
        unverified(context, `whether a delete leaves the ${object} of another name intact`),
      );
    },
  },
  {
    ids: { cosi: "GRPC-024", deployment: "DEP-025" },
    needs: ["access"],
    run: async (context) => {
      const { object } = context.contract;
      const bucket = await context.bucket();
      const { bucketId } = bucket;
      const [oneName, otherName] = context.names.longPair();
      const one = context.accessFields(bucketId, oneName);
      const other = context.accessFields(bucketId, otherName);
      const first = await context.grant(one);
      const second = await context.grant(other);
      const rejected = rejectionVerdict(first, second);
      if (rejected !== undefined) return rejected;
      const { reply } = second;
      const accountId = first.reply?.accountId ?? "";
      if (reply === undefined || reply.accountId === "" || accountId === "") return withoutId("account_id");
      if (accountId === reply.accountId) {
        const sent = `grants ${oneName} and ${otherName} on one ${object}`;
        return verdict([
          { sent, answered: `account_id ${accountId} twice`, wanted: "two account_id values" },
        ]);
      }
      const revokeAccessContext = new Map(one.parameters);
      const revoked = await context.revoke({ bucketId, accountId, revokeAccessContext });
      if (context.isUnimplemented(revoked)) return skipUnimplemented(revoked);
      if (revoked.code !== status.OK) return verdict([expectOk(revoked, "the account was granted before")]);
      const granted = { ...other, accountId: reply.accountId, reply };
      const why = "the revoke was for another account";
      return verdict(
        await verifyAccess(context, bucket, [{ granted, answer: "allowed", why }]),
        unverified(context, "whether a revoke affects other accounts"),
      );
    },
  },
];
