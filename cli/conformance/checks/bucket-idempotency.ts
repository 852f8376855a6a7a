import { status } from "@grpc/grpc-js";
import type { Check } from "../check";
import { testConflict, type ConflictResult } from "../conflict";
import type { Context } from "../context";
import { expectOk, problem, skipUnimplemented, verdict } from "../expectations";

const repeats = 9;
const again = "create is idempotent";

/** A create of a known name with other parameters. */
function otherCreate(context: Context, name: string): Promise<ConflictResult> {
  return testConflict(context, {
    usual: context.options.parameters,
    given: context.options.otherParameters,
    option: "--other-parameter",
    withNewName: (parameters) => context.create({ ...context.bucketFields(), parameters }),
    withSameName: (parameters) => context.create({ name, parameters }),
  });
}

export const bucketIdempotencyChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-019", deployment: "DEP-021" },
    needs: ["bucket"],
    run: async (context) => {
      const fields = context.bucketFields();
      const first = await context.create(fields);
      const problems = [expectOk(first, `the ${context.contract.object} is created`)];
      const reordered = { ...fields, parameters: new Map([...fields.parameters].reverse()) };
      for (let count = 0; count < repeats && first.reply !== undefined; count++) {
        const repeat = await context.create(count % 2 === 0 ? reordered : fields);
        const wrong = expectOk(repeat, again);
        if (wrong !== undefined) return verdict([wrong]);
        if (JSON.stringify(repeat.reply) !== JSON.stringify(first.reply)) {
          return verdict([problem(repeat, `the reply of the first call, ${first.answered}`)]);
        }
      }
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-020", deployment: "DEP-022" },
    dependsOn: [{ cosi: "GRPC-019", deployment: "DEP-021" }],
    needs: ["bucket"],
    run: async (context) => {
      const { name } = await context.bucket();
      const { problem: conflict, note } = await otherCreate(context, name);
      if (note !== undefined) return { is: "skipped", reason: note };
      const intact = await context.create(context.bucketFields(name));
      return verdict([conflict, expectOk(intact, "a rejected create changes nothing")]);
    },
  },
  {
    ids: { cosi: "GRPC-021", deployment: "DEP-021" },
    dependsOn: [{ cosi: "GRPC-019", deployment: "DEP-021" }],
    needs: ["bucket", "command"],
    run: async (context) => {
      const { control } = context;
      const { object, objectId } = context.contract;
      if (control === undefined) return { is: "skipped", reason: "the driver is not started by the check" };
      const { name, bucketId } = await context.bucket();
      const access = context.accessFields(bucketId);
      const before = await context.grant(access);
      // A repeat that already fails without a restart is reported under its own requirement.
      const repeated = await context.grant(access);
      const { problem: undistinguished } = await otherCreate(context, name);
      context.disconnect();
      await control.restart();
      // Send the conflicting call first: an identical one would recreate state that the driver has lost.
      const { problem: forgotten, note } = await otherCreate(context, name);
      const problems = [undistinguished === undefined ? forgotten : undefined];
      if (before.reply !== undefined && repeated.reply?.accountId === before.reply.accountId) {
        const regranted = await context.grant(access);
        problems.push(expectOk(regranted, `${object} and account are known after SIGKILL and a restart`));
        if (regranted.reply !== undefined && regranted.reply.accountId !== before.reply.accountId) {
          problems.push(problem(regranted, `account_id ${before.reply.accountId} as before the restart`));
        }
      }
      const equal = await context.create(context.bucketFields(name));
      problems.push(expectOk(equal, "a repeated create after SIGKILL and a restart"));
      if (equal.reply !== undefined && equal.reply.bucketId !== bucketId) {
        problems.push(problem(equal, `${objectId} ${bucketId} as before the restart`));
      }
      return verdict(problems, note);
    },
  },
  {
    ids: { cosi: "GRPC-023", deployment: "DEP-024" },
    needs: ["bucket"],
    run: async (context) => {
      const { bucketId, parameters } = await context.bucket();
      const fields = { bucketId, deleteContext: new Map(parameters) };
      const { object, unused } = context.contract;
      const first = await context.delete(fields);
      if (context.isUnimplemented(first)) return skipUnimplemented(first);
      if (first.code !== status.OK) return verdict([expectOk(first, `${unused} is deleted`)]);
      // The specification says "should" for the repeat.
      const repeat = expectOk(await context.delete(fields), `the ${object} is already deleted`);
      return repeat === undefined ? verdict([]) : { is: "suspect", problems: [repeat] };
    },
  },
];
