// Connects the key of a claim's access to the Secret that its component writes, in both modes.
import type { CheckFailures } from "../pulumi/check-failures";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import type { History } from "../run/steps";

/**
 * Call from the `check` of an access. A rotation then treats the Secret's workloads as it does those of an app component.
 *
 * @param written The Secret that this package writes, with the UID of the object that owns it.
 * @param accountOf Converts the state entry that the update replaces.
 */
export function declareClaimSecret<Outputs>(
  ctx: RunContext,
  failures: CheckFailures,
  history: History<unknown, Outputs>,
  written: { readonly secret: WorkloadSecret; readonly ownerUid: string } | undefined,
  accountOf: (olds: Outputs) => Account,
): void {
  const { options, plan } = history;
  if (options.__claimSecret === undefined) return;
  const { restartWorkloads } = options.__claimSecret;
  failures.validate<unknown>("restartWorkloads", restartWorkloads, (value) => {
    if (typeof value !== "boolean") return "must be true or false.";
    return value && written === undefined
      ? "is true, but workloads use the controller's Secret, whose changes restart nothing. Set secretName to get a " +
          "second Secret for them, or remove restartWorkloads."
      : undefined;
  });
  if (written === undefined) return;
  const record = ctx.accesses.at(history);
  ctx.accesses.declareClaimSecret(record, { ...written.secret, restartWorkloads }, written.ownerUid);
  if (plan?.order === "deleteFirst") record.expect({ deletedFirst: accountOf(plan.olds) });
}
