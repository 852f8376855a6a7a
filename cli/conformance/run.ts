import { parseSocketEndpoint } from "../../provider/driver/connect/endpoint";
import { errorText } from "../../provider/util/error-text";
import { givenSecrets } from "../../provider/util/secrets/given-secrets";
import type { Check, Finding, Need, Verdict } from "./check";
import { checks, requirements } from "./checks";
import { missingBucketObject } from "./checks/removal";
import { cleanUpResources, listLeftovers, type Leftover } from "./cleanup";
import { Context } from "./context";
import { DriverControl, DriverStartError, isServed } from "./driver-control";
import type { Exchange } from "./exchange";
import { InconclusiveError } from "./inconclusive";
import type { ConformanceOptions } from "./options";
import { probePrerequisites, type MissingPrerequisite } from "./prerequisites";
import { describePod } from "../../provider/driver/pod/settings";
import { openPodTarget } from "./pod-target";
import { lineOf, statusOf, type Report } from "./report";
import { maskVerdict } from "./report-mask";
import type { Requirement, Specification } from "./requirements/requirement";
import { summaryOf } from "./summary";
import { testedContract } from "./tested-contract";

export interface RunHooks {
  /** Stops the run early. Cleanup still happens. */
  readonly signal?: AbortSignal;
  /** Called before each check. */
  readonly onCheck?: (id: string, title: string) => void;
  /** Called if the process exits before the cleanup finishes. */
  readonly onExit?: (left: readonly Leftover[]) => void;
}

/** The driver could not be reached or started. */
export class CannotRunError extends Error {
  override readonly name = "CannotRunError";
}

const pollIntervalMs = 100;
const podPollIntervalMs = 500;
const firstAttempts = 3;
const lastAttempts = 4;
/** A driver whose removals fail only sometimes gets no new resources once this many are left. */
const maximumLeftovers = 5;

/**
 * Runs all checks with temporary buckets and accounts.
 *
 * @throws CannotRunError if the driver is unreachable.
 * @throws InconclusiveError if the run is interrupted before it connects.
 */
export async function runConformance(options: ConformanceOptions, hooks: RunHooks = {}): Promise<Report> {
  const signal = hooks.signal ?? new AbortController().signal;
  const { command, timeoutSeconds } = options;
  const { endpointVariable } = testedContract(options.contract);
  const control =
    command === undefined
      ? undefined
      : new DriverControl(command, timeoutSeconds * 1000, endpointVariable, signal);
  const pod = options.pod && (await openPodTarget(options.pod, timeoutSeconds * 1000));
  try {
    const socket = control?.socket ?? pod?.path ?? socketOf(options);
    const context = new Context(options, socket, control, signal);
    context.pod = pod;
    if (command !== undefined) {
      for (const secret of givenSecrets(process.env, command)) context.mask.rememberParameter(secret);
    }
    const onExit = (): void => {
      hooks.onExit?.(listLeftovers(context, "the command exited before its cleanup"));
    };
    process.once("exit", onExit);
    try {
      await connect(context, socket);
      return await runChecks(context, hooks);
    } finally {
      process.removeListener("exit", onExit);
      context.disconnect();
    }
  } finally {
    pod?.close();
    await control?.dispose();
  }
}

function socketOf({ endpoint = "" }: ConformanceOptions): string {
  return parseSocketEndpoint(endpoint).path;
}

async function connect(context: Context, socket: string): Promise<void> {
  const { control, timeoutMs, options } = context;
  try {
    if (control !== undefined) await control.start();
  } catch (error) {
    if (error instanceof InconclusiveError) throw error;
    throw new CannotRunError(
      `the driver ${JSON.stringify(options.command?.[0])} failed to start: ${context.mask.applyToDriverText(errorText(error))}`,
    );
  }
  const end = Date.now() + timeoutMs;
  while (context.pod !== undefined) {
    const failure = await context.pod.probe();
    if (failure === undefined) return;
    if (failure.permanent || Date.now() >= end) throw new CannotRunError(failure.message);
    await context.pause(podPollIntervalMs);
  }
  while (!(await isServed(socket))) {
    if (Date.now() >= end) {
      throw new CannotRunError(`no connection was accepted at ${socket} within ${timeoutMs / 1000} s`);
    }
    await context.pause(pollIntervalMs);
  }
}

async function runChecks(context: Context, hooks: RunHooks): Promise<Report> {
  const { unavailable, incomplete: limits } = await probePrerequisites(context);
  const stuck = new Set<string>();
  const cleanUp = async (attempts: number): Promise<void> => {
    for (const { id, name } of await cleanUpResources(context, { attempts, skip: stuck }))
      stuck.add(id ?? name);
  };
  await cleanUp(firstAttempts).catch((error: unknown) => {
    // Interrupted between two attempts: the final cleanup takes over.
    if (!(error instanceof InconclusiveError)) throw error;
  });
  const findings = new Map<string, Finding[]>();
  for (const { check, requirement } of inOrder(tasksOf(context.contract.list))) {
    hooks.onCheck?.(requirement.id, requirement.title);
    const verdict = await runCheck(check, context, unavailable);
    if (verdict === undefined) continue;
    const finding = { level: check.level ?? requirement.level, verdict: maskVerdict(verdict, context.mask) };
    findings.getOrInsert(requirement.id, []).push(finding);
    if (statusOf(finding) === "fail") context.failedIds.add(requirement.id);
    await cleanUp(1);
  }
  const lines = requirements[context.contract.list].map((requirement) =>
    lineOf(requirement, findings.get(requirement.id) ?? []),
  );
  const leftovers = await removeAll(context);
  const interrupted = hooks.signal?.aborted === true ? "the run was interrupted" : null;
  const incomplete = interrupted ?? limits ?? missingBucketObject(context) ?? gaps(findings);
  return {
    contract: context.contract.name,
    target: targetOf(context.options),
    driver: context.replies.infos[0]?.name ?? null,
    summary: summaryOf(context, lines),
    lines,
    compliant: incomplete === null && lines.every((line) => line.status !== "fail"),
    incomplete,
    leftovers,
  };
}

function targetOf({ endpoint, command, pod }: ConformanceOptions): string {
  if (pod !== undefined) return describePod(pod);
  return command === undefined ? (endpoint ?? "") : (command[0] ?? "");
}

interface Task {
  readonly check: Check;
  readonly requirement: Requirement;
}

function tasksOf(list: Specification): Task[] {
  return requirements[list].flatMap((requirement) =>
    checks.flatMap((check) => (check.ids[list] === requirement.id ? [{ check, requirement }] : [])),
  );
}

function inOrder(all: readonly Task[]): Task[] {
  const isLast = ({ check }: Task): boolean => check.last === true;
  return [...all.filter((task) => !isLast(task)), ...all.filter(isLast)];
}

async function removeAll(context: Context): Promise<readonly Leftover[]> {
  context.ignoreInterrupt();
  context.forgetLostCalls();
  return cleanUpResources(context, { attempts: lastAttempts, last: true });
}

async function runCheck(
  check: Check,
  context: Context,
  unavailable: ReadonlyMap<Need, MissingPrerequisite>,
): Promise<Verdict | undefined> {
  try {
    context.throwIfInterrupted();
    const [unmet] = (check.needs ?? []).flatMap((need) => unavailable.get(need) ?? []);
    if (unmet !== undefined) return unmet.isGap ? unfinished(unmet.reason) : skipped(unmet.reason);
    if (check.recordsOnly === true) return await check.run(context);
    await context.ensureRunning();
    const notRun = await reasonNotToRun(check, context);
    if (notRun !== undefined) return notRun;
    const start = context.exchanges.length;
    const verdict = await check.run(context);
    // A crash has a requirement of its own. Only a check of the process draws conclusions from it.
    const dropped = context.exchanges.slice(start).find(isDropped);
    const checksProcess = check.needs?.includes("command") === true && !createsResources(check);
    return dropped === undefined || checksProcess
      ? verdict
      : unfinished(`the connection was lost during ${dropped.rpc}`);
  } catch (error) {
    if (error instanceof DriverStartError) {
      const answered = context.noteStartFailure(error);
      const wanted = "a successful restart";
      return { is: "violated", problems: [{ sent: "a restart of the driver", answered, wanted }] };
    }
    const text = context.mask.apply(errorText(error));
    if (error instanceof InconclusiveError) return error.byChoice ? skipped(text) : unfinished(text);
    // A faulty driver can break a check in any way. Continue with the others.
    return unfinished(`the check could not be finished: ${text}`);
  }
}

async function reasonNotToRun(check: Check, context: Context): Promise<Verdict | undefined> {
  const { contract, control, exchanges, ledger, options } = context;
  if (control === undefined && exchanges.some(isDropped) && !(await context.isReachable())) {
    return unfinished("not run: the driver crashed or stopped listening");
  }
  const cause = check.dependsOn?.find((ids) => context.hasFailed(ids))?.[contract.list];
  if (cause !== undefined) return skipped(`not run: it depends on ${cause}, which failed`);
  if (!createsResources(check)) return undefined;
  const leftovers = ledger.buckets.length + ledger.accounts.length;
  for (const [verb, failure] of context.removalFailures) {
    if (context.hasSucceeded(verb) && leftovers < maximumLeftovers) continue;
    if (!context.isUnimplemented(failure)) {
      return unfinished(`not run: ${failure.rpc} fails, so no more resources are created`);
    }
    if (options.disposableStore !== true) {
      return skipped(
        `not run: ${failure.rpc} is not implemented, so creating more resources needs --disposable-store`,
      );
    }
  }
  return undefined;
}

function createsResources({ needs = [] }: Check): boolean {
  return needs.includes("bucket") || needs.includes("access");
}

/** The call ended without a status, and neither a timeout nor the check itself caused that. */
function isDropped({ lost, late, deliberate }: Exchange): boolean {
  return lost !== undefined && !late && !deliberate;
}

function skipped(reason: string): Verdict {
  return { is: "skipped", reason };
}

function unfinished(reason: string): Verdict {
  return { is: "skipped", reason, unfinished: true };
}

/** Describes the MUST requirements whose checks did not finish. */
function gaps(findings: ReadonlyMap<string, readonly Finding[]>): string | null {
  const all = [...findings].flatMap(([id, found]) =>
    found.flatMap(({ level, verdict }) =>
      level === "MUST" && verdict.is === "skipped" && verdict.unfinished === true
        ? [{ id, reason: verdict.reason }]
        : [],
    ),
  );
  const [first] = all;
  if (first === undefined) return null;
  const others = [...new Set(all.map(({ id }) => id))].filter((id) => id !== first.id);
  const more = others.length === 0 ? "" : `. Also incomplete: ${others.sort().join(", ")}`;
  return `${first.id} is incomplete: ${first.reason}${more}`;
}
