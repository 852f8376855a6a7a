import { status } from "@grpc/grpc-js";
import type { Check, Problem, Verdict } from "../check";
import { expectCode, expectOk, problem, verdict } from "../expectations";

/** Checks of the optional status RPC. */
export const deploymentStatusChecks: readonly Check[] = [
  {
    ids: { deployment: "DEP-014" },
    needs: ["bucket"],
    run: async (context): Promise<Verdict> => {
      const { objectId, rpcs } = context.contract;
      const deployment = await context.bucket();
      const response = await context.status(deployment.bucketId);
      if (context.isUnimplemented(response)) {
        return {
          is: "skipped",
          reason: `the driver does not have ${rpcs.status.name}, which is optional`,
        };
      }
      const problems: (Problem | undefined)[] = [expectOk(response, "the driver has issued this id")];
      const { reply } = response;
      if (reply !== undefined && reply.deploymentId !== deployment.bucketId) {
        problems.push(problem(response, `${objectId} ${deployment.bucketId}, as requested`));
      }
      if (reply !== undefined && reply.deploymentStatus?.type?.value !== true) {
        problems.push(problem(response, "exactly one of ready, pending and error, and it is true"));
      }
      await context.deleted(deployment);
      const gone = await context.status(deployment.bucketId);
      return verdict([...problems, expectCode(gone, status.NOT_FOUND, "the deployment was deleted")]);
    },
  },
];
