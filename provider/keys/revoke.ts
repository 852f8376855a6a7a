// The only place that acts on decision.ts: it waits, explains the result, and permits the revoke.
import { setTimeout as pause } from "node:timers/promises";
import { Progress, wholeSeconds } from "../driver/progress";
import { RejectedError } from "../kubernetes/kubernetes-error";
import { describe, secretKind } from "../kubernetes/object";
import { rollingKinds } from "../kubernetes/workloads";
import type { Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import {
  gatherReissueFacts,
  gatherRevertFacts,
  gatherRevokeFacts,
  type GatheredFacts,
  type Observations,
  type OldKey,
} from "./facts";
import { errorDetail, withCode, type ErrorCode } from "../util/errors";
import {
  decideByEvidence,
  decideRevoke,
  staysForPods,
  type Holders,
  type KeyEvidence,
  type RevokeDecision,
} from "./decision";
import { markLeftBehind } from "./replaced-entries";
import { awaitRestart, isOutage, pendingRestartOf } from "./pending-restart";
import { restartOldPods, workloadName } from "./restart";
import { isRunning, type SecretUser } from "./secret-users";
import { listingOf, waitVariable } from "./situation";
import { isTriggered, type WaitingKey } from "./waiting-key";

const pollMs = 1000;
const maxNamedWorkloads = 20;
const revokeNow = `To revoke it now, run \`pulumi up\` with ${waitVariable}=0.`;
const lateAdvice = " If they still use it then, that update keeps it as a waiting key and succeeds.";

/** Proves that the decision allows a revoke. The functions that send one require it. */
const permit = Symbol("revoke");
export type RevokePermit = typeof permit;

type Send = (permit: RevokePermit) => Promise<void>;
type Settled = Exclude<RevokeDecision, { action: "wait" }>;

/**
 * Revokes a key that workloads may hold, if the decision allows it.
 *
 * @throws RejectedError if the key has to stay and no account lists it, or if its Pods do not leave in time.
 */
export async function revokeKey(
  ctx: RunContext,
  old: OldKey,
  observed: Observations,
  send: Send,
): Promise<Settled> {
  const { account, key, successor } = old;
  const [decision, facts] = await settle(ctx, account.label, async () =>
    withRestarts(ctx, old, await gatherRevokeFacts(ctx, old, observed)),
  );
  ctx.log.secrets.forget(key.accountId);
  if (decision.action !== "revoke") await markLeftBehind(ctx, old, facts);
  if (decision.action === "reject") {
    const [code, reason] = explain(decision.reason, facts, successor?.name);
    throw new RejectedError(
      code,
      `Account ${key.accountId} of access ${account.label} was not revoked, ${reason}`,
    );
  }
  // A retry has yet to write the Secret. The delete of the key's own entry follows, and gives the one warning.
  const isEarly = old.method === "update" && account.record.earlierUpdate === "unfinished";
  if (
    decision.action === "keep" &&
    decision.reason !== "overlap" &&
    !(isEarly && decision.reason === "notInSecret")
  ) {
    const isLast = successor?.rotation?.overlapHours === 0;
    const deadline = isLast ? " The next update revokes it, because rotation.overlapHours is 0." : "";
    const listed = listingOf(old) ?? key;
    const doubt = isProvenByPods(old, listed, facts) ? "" : doubtOf(listed);
    // The update succeeds and the warning repeats, so it names only the usual remedy. Its error code lists the others.
    const reason = decision.reason === "staying" ? stillInUse(facts) : explain(decision.reason, facts)[1];
    warnOfValidKey(ctx, account.label, key, `${doubt}, ${reason}${deadline}`);
  }
  if (decision.action !== "revoke") return decision;
  if (!mayHaveLeaked(old, facts)) await requireAvailable(ctx, old);
  warnOfHolders(ctx, account.label, facts);
  await send(permit);
  const wasWaiting = facts.listed === true || account.waitingKeys.includes(key);
  // After a wait, `settle` has reported it.
  if (wasWaiting && !facts.hasWaited)
    ctx.log.info(`The old account ${key.accountId} of access ${account.label} is revoked.`);
  return decision;
}

/** Warns once per key and run. @param detail Continues the sentence. */
export function warnOfValidKey(
  ctx: RunContext,
  access: string,
  { name, accountId }: WaitingKey,
  detail: string,
): void {
  const text = withCode("OldKeyValid", `The old account ${accountId} stays valid${detail}`);
  ctx.log.warn("access", access, text, `OldKeyValid ${access} ${name}`);
}

/** Qualifies the statement that a key stays valid, where no Pod shows that it still is. */
export function doubtOf({ mayBeRevoked }: WaitingKey): string {
  return mayBeRevoked === true ? ", unless an earlier update has revoked it" : "";
}

/** Whether its Pods show that a listed key is still valid. */
function isProvenByPods({ method }: OldKey, key: WaitingKey, { holders }: GatheredFacts): boolean {
  if (typeof holders !== "object" || key.wasDueDespitePods === true) return false;
  // Another write of the Secret makes its Pods look old, so those that started after the replacement prove nothing.
  const pods = [...holders.upcoming, ...holders.staying];
  return method !== "update" || pods.some(({ readAt }) => readAt <= Date.parse(key.since));
}

function mayHaveLeaked({ account, successor }: OldKey, { cause }: GatheredFacts): boolean {
  return cause === "trigger" || isTriggered(account.rotation, successor?.rotation);
}

/** Starts or repeats the restarts of `restartWorkloads`. The Pods that they replace are leaving. */
async function withRestarts(ctx: RunContext, old: OldKey, facts: GatheredFacts): Promise<GatheredFacts> {
  const { method, account, successor } = old;
  const { holders } = facts;
  // An `update` precedes the workloads, which may bring a fix, so it restarts them only before it would cut them off.
  if (
    typeof holders !== "object" ||
    successor === undefined ||
    (method !== "delete" && facts.cause !== "trigger")
  )
    return facts;
  try {
    const restart = await pendingRestartOf(ctx, account.record.secret, method !== "delete");
    if (restart === undefined) return facts;
    const { moving } = await restartOldPods(ctx, restart);
    const isMoving = ({ name, terminatesAt }: SecretUser) =>
      terminatesAt === undefined && moving.some((pod) => pod.name === name);
    const leaving = [...holders.leaving, ...holders.staying.filter(isMoving)];
    return {
      ...facts,
      holders: { ...holders, leaving, staying: holders.staying.filter((pod) => !isMoving(pod)) },
    };
  } catch (error) {
    if (!isOutage(error)) throw error;
    return { ...facts, holders: "unknown", error };
  }
}

/** A change that fails leaves the old key working, so the restarted workloads must be available first. */
async function requireAvailable(ctx: RunContext, { method, account, key, successor, startedAt }: OldKey) {
  if (method !== "delete" || successor === undefined) return;
  const restart = await pendingRestartOf(ctx, account.record.secret, false);
  const consequence = `The old account ${key.accountId} stays valid. `;
  if (restart) await awaitRestart(ctx, restart, { rotation: successor.rotation, startedAt, consequence });
}

/** Revokes a key if the evidence allows it. A caller that cannot keep a valid key must say so with `losesRecord`. */
export async function revokeByEvidence(evidence: KeyEvidence, send: Send) {
  const decision = decideByEvidence(evidence, Date.now());
  if (decision.action === "revoke") await send(permit);
  return decision;
}

/** A grant for an account that exists can end its key, so call this first. See {@link gatherReissueFacts}. */
export async function permitReissue(
  ctx: RunContext,
  account: Account,
  heldSince: Parameters<typeof gatherReissueFacts>[2],
  earlier?: Account,
): Promise<void> {
  const facts = await gatherReissueFacts(ctx, account, heldSince, earlier);
  const decision = decideRevoke(facts);
  if (decision.action === "reject") {
    const [code, reason] = explain(decision.reason, facts);
    throw facts.error ?? new RejectedError(code, `Access ${account.label} was not granted, ${reason}`);
  }
  if (facts.error === undefined) warnOfHolders(ctx, account.label, facts);
}

/**
 * After a revert has restored a Secret, the key that it had `since` then is revoked. This waits for that key's Pods.
 *
 * @param advice How to move the Pods, if the caller writes the key back after a failure.
 */
export async function requireNoReadersSince(
  ctx: RunContext,
  secret: WorkloadSecret,
  since: number,
  advice?: string,
): Promise<void> {
  const startedAt = Date.now();
  const [decision, facts] = await settle(ctx, secret.name, () =>
    gatherRevertFacts(ctx, secret, since, startedAt),
  );
  if (decision.action === "reject") {
    const outcome =
      advice === undefined
        ? "is restored. The key of the reverted update"
        : "keeps the component's key, which";
    const reason =
      advice !== undefined && decision.reason === "staying"
        ? `because these workloads still use it: ${workloadsOf(facts, "staying")}. ${advice} ${revokeNow}`
        : explain(decision.reason, facts)[1];
    throw new RejectedError(
      "RevertedKeyInUse",
      `${describe(secretKind, secret)} ${outcome} stays valid, ${reason}`,
    );
  }
  warnOfHolders(ctx, secret.name, facts);
}

/** Reports why a replacement interrupts the workloads. Call it from `diff`, so that previews show it. */
export function warnOfGap(ctx: RunContext, name: string): void {
  const text =
    "This change revokes the key before it grants a new one, so workloads have no access until they restart with " +
    "the new key. To avoid the gap, declare a second access, move the workloads to it, then remove this one.";
  ctx.log.warn("access", name, withCode("AccessInterrupted", text));
}

/** Names the workloads of the holders. Empty if there are none. */
export function workloadsOf({ holders }: GatheredFacts, group?: keyof Holders): string {
  if (typeof holders !== "object") return "";
  const pods = group ? holders[group] : [...holders.leaving, ...holders.upcoming, ...holders.staying];
  const all = [...new Set(pods.map(workloadName))];
  const others = all.length - maxNamedWorkloads;
  return all.slice(0, maxNamedWorkloads).join(", ") + (others > 0 ? ` and ${others} more` : "");
}

async function settle(
  ctx: RunContext,
  access: string,
  gather: () => Promise<GatheredFacts>,
): Promise<[Settled, GatheredFacts & { readonly hasWaited: boolean }]> {
  const start = Date.now();
  const progress = new Progress(ctx.log);
  for (let isFirst = true; ; isFirst = false) {
    const facts = await gather();
    const decision = decideRevoke(facts);
    const elapsed = Date.now() - start;
    if (decision.action === "revoke" && !isFirst)
      ctx.log.info(`Revoking the old key of access ${access} after ${wholeSeconds(elapsed)}.`);
    if (decision.action !== "wait") return [decision, { ...facts, hasWaited: !isFirst }];
    // Terminals cut the line, so it starts with what matters most.
    const key = `the old key of access ${access} (${wholeSeconds(elapsed)})`;
    const line = {
      leaving: `${workloadsOf(facts, "leaving")}: waiting for the old Pods to exit before revoking ${key}${cutOffNotice(facts)}`,
      catchUp:
        `${workloadsOf(facts, "staying")}: will lose access within two minutes, unless the Pods restart or reload ` +
        `the Secret. Waiting before revoking ${key}.${isFirst ? preventionAdvice(facts) : ""}`,
      unknown: `Waiting for the API server before revoking ${key}`,
    }[decision.reason];
    progress[isFirst ? "reportNow" : "report"](elapsed, line);
    await pause(pollMs);
  }
}

/** Pods that only seem to be leaving, as when another stack deploys their `podAnnotations`, have two minutes. */
function cutOffNotice(facts: GatheredFacts): string {
  const { holders, secret } = facts;
  if (typeof holders !== "object" || secret?.restartWorkloads === true || staysForPods(facts)) return "";
  const isIdle = (pod: SecretUser) =>
    isRunning(pod) && pod.terminatesAt === undefined && !pod.workload.isReplacingPod;
  return holders.leaving.some(isIdle) ? ". They lose access unless a rollout starts within two minutes." : "";
}

/** Why a key stays valid, and what to do. */
function explain(
  reason: Extract<RevokeDecision, { action: "reject" }>["reason"] | "upcoming",
  facts: GatheredFacts,
  successor = "",
): [ErrorCode, string] {
  switch (reason) {
    case "notGranted":
      return [
        "RotationIncomplete",
        `because its replacement ${successor} was not granted. Run pulumi up to complete the rotation.`,
      ];
    case "notInSecret":
      return [
        "SecretNotRotated",
        `because ${secretOf(facts)} does not have the new key yet. Run \`pulumi up --refresh\` without --target ` +
          "to update the Secret and revoke the key.",
      ];
    case "unknown":
      return [
        "OldKeyHeld",
        `because Pods may still use it, and they could not be listed. ${errorDetail(facts.error)} ${revokeNow}`,
      ];
    case "upcoming":
    case "leaving": {
      const slow = reason === "leaving" ? " If it is only slow, raise rotation.waitSeconds." : "";
      const postpone =
        reason === "leaving" && facts.listed === true
          ? " If this program contains the fix, raise rotation.overlapHours until it is applied."
          : "";
      return [
        "OldKeyHeld",
        `because the old Pods of these workloads have not exited: ${workloadsOf(facts, reason)}. Fix their ` +
          `rollout or let it finish, then run \`pulumi up\` again.${slow}${postpone} ${revokeNow}`,
      ];
    }
    case "staying":
      return [
        "OldKeyHeld",
        `${stillInUse(facts)}${facts.listed === true || successor === "" ? "" : lateAdvice}` +
          `${preventionAdvice(facts)} ${revokeNow}` +
          (facts.listed === true ? ' If they reload the Secret, set rotation.whenInUse to "revoke".' : ""),
      ];
    case "reissue":
      return [
        "OldKeyHeld",
        `because granting the same account again can end the key that these workloads use: ` +
          `${workloadsOf(facts)}. Instead of --replace, change rotation.trigger. If the state is older than ` +
          `${secretOf(facts)}, import the newer one. To reissue the key anyway, repeat the command with ` +
          `${waitVariable}=0, then restart the workloads.`,
      ];
  }
}

function stillInUse(facts: GatheredFacts): string {
  return (
    `because these workloads still use it: ${workloadsOf(facts, "staying")}. Restart them or let them finish, ` +
    "then run `pulumi up` again."
  );
}

/** How later rotations can move the Pods that nothing restarts, as sentences with a leading space. */
function preventionAdvice({ holders, secret }: GatheredFacts): string {
  const workloads = typeof holders === "object" ? holders.staying.map(({ workload }) => workload) : [];
  const canRollOut = workloads.some(
    ({ kind, obstacle }) => obstacle === undefined && rollingKinds.some((known) => known.kind === kind),
  );
  const restart =
    canRollOut && secret?.restartWorkloads !== true
      ? " To restart them in later rotations, put podAnnotations in their Pod template, or set restartWorkloads on " +
        "the AppBucket or AppDatabase."
      : "";
  const hasJob = workloads.some(({ obstacle }) => obstacle === "Job");
  return restart + (hasJob ? " To let Jobs finish during later rotations, set rotation.overlapHours." : "");
}

function warnOfHolders(ctx: RunContext, access: string, facts: GatheredFacts): void {
  const { holders, cause, error, secret } = facts;
  if (workloadsOf(facts) !== "") {
    const advice =
      cause === "removal"
        ? "They have no access until they restart with another key."
        : `Restart them, unless they reload the Secret.${preventionAdvice(facts)}`;
    const text = `These workloads started with the old key, which is revoked now: ${workloadsOf(facts)}. ${advice}`;
    ctx.log.warn("access", access, withCode("OldKeyInUse", text));
  }
  for (const former of facts.deniedSecrets ?? []) {
    const text =
      `Could not check whether Pods still use the old key in the former ${describe(secretKind, former)}. ` +
      `If any may, allow getting that Secret and listing Pods in ${former.namespace}.`;
    ctx.log.warn("access", access, withCode("PodsUnchecked", text));
  }
  if (error === undefined || (holders === "forbidden" && cause === "removal")) return;
  const advice =
    holders === "forbidden"
      ? ` To wait for them, allow listing Pods in ${secret?.namespace ?? ""}, or set rotation.overlapHours.`
      : "";
  const text = `Could not check whether Pods still use the old key in ${secretOf(facts)}.${advice}`;
  ctx.log.warn("access", access, withCode("PodsUnchecked", `${text} ${errorDetail(error)}`));
}

function secretOf({ secret }: GatheredFacts): string {
  return secret === undefined ? "its Secret" : describe(secretKind, secret);
}
