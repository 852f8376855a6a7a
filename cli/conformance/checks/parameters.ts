import { status } from "@grpc/grpc-js";
import type { Check } from "../check";
import { expectInvalid, expectOk, verdict } from "../expectations";

const unknownKey = "the parameter is unknown";

export const parameterChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-033", deployment: "DEP-032" },
    needs: ["bucket"],
    run: async (context) => {
      const fields = context.bucketFields();
      const key = context.unknownParameter();
      const rejected = await context.create({ ...fields, parameters: new Map([...fields.parameters, key]) });
      const problems = [expectInvalid(rejected, [key[0]], unknownKey)];
      const created = await context.create(fields);
      const bucketId = created.reply?.bucketId ?? "";
      if (rejected.code !== status.OK)
        problems.push(expectOk(created, "a rejected create leaves nothing behind"));
      if (bucketId === "") return verdict(problems);
      const access = context.accessFields(bucketId);
      const unknown = await context.grant({ ...access, parameters: new Map([...access.parameters, key]) });
      if (!context.isUnimplemented(unknown)) {
        problems.push(expectInvalid(unknown, [key[0]], unknownKey));
        const granted = await context.grant(access);
        const accountId = granted.reply?.accountId ?? "";
        if (accountId !== "") {
          const revokeAccessContext = new Map(access.parameters);
          const revoked = await context.revoke({ bucketId, accountId, revokeAccessContext });
          if (!context.isUnimplemented(revoked)) {
            problems.push(expectOk(revoked, "the context holds the parameters of the grant"));
          }
          // A later revoke may need the bucket.
          if (context.failed(revoked)) return verdict(problems);
        }
      }
      const deleted = await context.delete({ bucketId, deleteContext: new Map(fields.parameters) });
      if (!context.isUnimplemented(deleted)) {
        problems.push(expectOk(deleted, "the context holds the parameters of the create"));
      }
      return verdict(problems);
    },
  },
];
