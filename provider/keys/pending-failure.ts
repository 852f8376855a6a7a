/*
 * Keeps the reasons for which an update fails at its end (see last-delete.ts). The delete that finds such a reason succeeds,
 * so its entry leaves the state. If the run is then killed, or another step fails, only a note on the Secret can tell the
 * retry that a Pod has a dead key (DATA-016).
 */
import { fieldAt, stringAt } from "../kubernetes/fields";
import { pathOf } from "../kubernetes/object";
import { readWorkload, replicasOf } from "../kubernetes/workloads";
import type { KubernetesClient } from "../kubernetes/client";
import type { AccessRecord, Account, WorkloadSecret } from "../run/access-records";
import type { RunContext } from "../run/context";
import type { DeferredFailure } from "../run/old-keys";
import { CosiError, withCode } from "../util/errors";
import { pick } from "../util/select";
import { isRecord } from "../util/values";
import { annotationOf, readSecret, type LiveSecret } from "./live-secret";
import { workloadName } from "./restart";
import { annotateSecret, idOf, secretForNotes } from "./revoked-keys";
import { isInRollout, listSecretUsers, type SecretUser } from "./secret-users";
import type { WaitingKey } from "./waiting-key";

const failureAnnotation = "pulumi-cosi/pending-failure";
/** All annotations of an object share 256 KiB. */
const maxNotes = 100;
const codes: readonly unknown[] = [
  "KeyStillValid",
  "OldKeyInUse",
  "RoleCanLogIn",
  "WorkloadUnavailable",
] satisfies DeferredFailure["code"][];

/** One failure for each workload of the Pods that hold a key. */
export function failuresForPods(
  key: WaitingKey,
  pods: readonly SecretUser[],
  secrets: readonly WorkloadSecret[],
): DeferredFailure[] {
  const paths = secrets.map((secret) => pick(secret, ["namespace", "name"]));
  return [...new Set(pods.map(workloadName))].map((subject) => {
    const own = pods.filter((pod) => workloadName(pod) === subject);
    const held = { key: idOf(key), secrets: paths, readBy: Math.max(...own.map(({ readAt }) => readAt)) };
    return { code: "OldKeyInUse", subject, isRollingOut: own.every(isInRollout), held };
  });
}

/** Call before the revoke that causes the failures. If the note cannot be written, the key ends all the same. */
export async function noteFailures(
  ctx: RunContext,
  account: Account,
  failures: readonly DeferredFailure[],
): Promise<void> {
  const secret = secretForNotes(account.record);
  if (secret === undefined || failures.length === 0) return;
  ctx.accesses.oldKeys.noted.add(account.record);
  // Pulumi deletes the old entries of one access concurrently.
  await ctx.objectLocks.run(`${failureAnnotation} ${pathOf(secret)}`, () =>
    annotateSecret(ctx, account, secret, (live) => ({
      [failureAnnotation]: JSON.stringify([...notesIn(live), ...failures.map(withoutSql)].slice(-maxNotes)),
    })),
  );
}

/** For failures that have already happened. */
export async function deferFailures(
  ctx: RunContext,
  account: Account,
  failures: readonly DeferredFailure[],
): Promise<void> {
  ctx.accesses.oldKeys.failures.push(...failures);
  await noteFailures(ctx, account, failures);
}

/** Call when this run has decided about a key. A run that noted its holders may have ended before its revoke. */
export function supersedeNotes(ctx: RunContext, key: WaitingKey): void {
  ctx.accesses.oldKeys.decided.add(idOf(key));
}

export function mayHaveFailures(ctx: RunContext): boolean {
  return ctx.accesses.oldKeys.failures.length > 0 || mayBeRetry(ctx);
}

function mayBeRetry(ctx: RunContext): boolean {
  return ctx.accesses.all().some(({ followsReplacement }) => followsReplacement);
}

/** The failures of this run, and those of earlier runs that still apply. Clears them all, so the caller has to fail. */
export function takeFailures(ctx: RunContext): Promise<DeferredFailure[]> {
  const { oldKeys } = ctx.accesses;
  return ctx.objectLocks.run(failureAnnotation, async () => {
    const failures = oldKeys.failures.splice(0);
    const records = ctx.accesses.all().filter((record) => mayBeRetry(ctx) || oldKeys.noted.has(record));
    const noted = await Promise.all(records.map((record) => readNotes(ctx, record)));
    for (const { account, secret, notes } of noted.flat()) {
      const isKnown = (note: DeferredFailure) => failures.some((one) => subjectOf(one) === subjectOf(note));
      failures.push(...notes.filter((note) => !isKnown(note)));
      await annotateSecret(ctx, account, secret, () => ({ [failureAnnotation]: null }));
    }
    return failures;
  });
}

function subjectOf({ code, subject, expected }: DeferredFailure): string {
  return `${code} ${expected?.workload ?? subject}`;
}

/** @returns Nothing for a Secret without the annotation. Otherwise its notes that still apply. */
async function readNotes(ctx: RunContext, record: AccessRecord) {
  const [account, secret] = [record.current, secretForNotes(record)];
  if (account === undefined || secret === undefined) return [];
  try {
    const client = await ctx.clusters.connect(secret.kubernetes ?? {});
    const live = await readSecret(client, secret);
    if (annotationOf(live, failureAnnotation) === undefined) return [];
    const notes: DeferredFailure[] = [];
    for (const note of notesIn(live)) {
      if (ctx.accesses.oldKeys.decided.has(note.held?.key ?? "")) continue;
      if (await stillApplies(client, secret, note).catch(inDoubt)) notes.push(note);
    }
    return [{ account, secret, notes }];
  } catch (error) {
    if (!(error instanceof CosiError)) throw error;
    const text = `Could not check whether an interrupted update has left Pods with a revoked key. ${error.detail}`;
    ctx.log.warn("Secret", pathOf(secret), withCode("PodsUnchecked", text));
    return [];
  }
}

/** False if the user has restarted or fixed the workload since. */
async function stillApplies(
  client: KubernetesClient,
  { namespace }: WorkloadSecret,
  { subject, held, expected }: DeferredFailure,
): Promise<boolean> {
  if (held !== undefined) {
    const pods = await Promise.all(held.secrets.map((secret) => listSecretUsers(client, secret)));
    return pods.flat().some((pod) => workloadName(pod) === subject && pod.readAt <= held.readBy);
  }
  if (expected === undefined) return true;
  const found = await readWorkload(client, namespace, expected.workload);
  if (found === undefined) return false;
  const { wanted, rolledOut } = replicasOf(found.kind, found.object);
  return rolledOut < Math.min(expected.replicas, wanted);
}

function inDoubt(error: unknown): true {
  if (!(error instanceof CosiError)) throw error;
  return true;
}

/** Anyone who may edit the Secret can damage the annotation, and that must not block a rotation. */
function notesIn(live: LiveSecret | undefined): DeferredFailure[] {
  try {
    const notes: unknown = JSON.parse(annotationOf(live, failureAnnotation) ?? "[]");
    return Array.isArray(notes) ? notes.filter(isNote).map(withoutSql) : [];
  } catch {
    return [];
  }
}

function withoutSql(failure: DeferredFailure): DeferredFailure {
  return failure.sql === undefined ? failure : { ...failure, sql: undefined };
}

function isNote(note: unknown): note is DeferredFailure {
  if (!isRecord(note)) return false;
  const { code, subject, held, expected } = note;
  const isPath = (path: unknown) => stringAt(path, "namespace") !== null && stringAt(path, "name") !== null;
  const secrets = fieldAt(held, "secrets");
  return (
    codes.includes(code) &&
    typeof subject === "string" &&
    (held === undefined || (Array.isArray(secrets) && secrets.every(isPath))) &&
    (expected === undefined || stringAt(expected, "workload") !== null)
  );
}
