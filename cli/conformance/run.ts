import { parseSocketEndpoint } from "../../provider/driver/connect/endpoint";
import { givenSecrets } from "../../provider/util/secrets/given-secrets";
import { errorText } from "../../provider/util/error-text";
import { abilitiesOf, type Lack } from "./abilities";
import type { Check, Finding, Need, Verdict } from "./check";
import { checks } from "./checks";
import { Context } from "./context";
import { duties } from "./duties";
import type { Duty, DutyList } from "./duty";
import { DriverControl, DriverStartError, isServed } from "./driver-control";
import type { Exchange } from "./exchange";
import { maskVerdict } from "./mask-verdict";
import type { ConformanceOptions } from "./options";
import { NotJudgedError } from "./not-judged-error";
import { lineOf, statusOf, type Report } from "./report";
import { summaryOf } from "./summary";
import { testedContract } from "./tested-contract";
import { leftIn, tidy, type Leftover } from "./tidy";

/** How a run can be followed and ended. */
export interface RunHooks {
  /** Ends the run early; what it has made is removed all the same. */
  readonly signal?: AbortSignal;
  /** Called before each check. */
  readonly onCheck?: (id: string, title: string) => void;
  /** Called if the process exits before the run has removed what it made. */
  readonly onExit?: (left: readonly Leftover[]) => void;
}

/** Nothing can be said of the driver: it could not be reached or started. */
export class CannotRunError extends Error {
  override readonly name = "CannotRunError";
}

const lookInterval = 100;
const firstAttempts = 3;
const lastAttempts = 4;
/** A driver whose removals fail only sometimes gets no new resources once this many are left. */
const maximumLeftovers = 5;

/**
 * Judges a driver by what it answers, with buckets and accounts that the run makes and removes itself.
 *
 * @throws CannotRunError if nobody answers at the endpoint, or the command does not serve; NotJudgedError if the run was
 * interrupted before.
 */
export async function runConformance(options: ConformanceOptions, hooks: RunHooks = {}): Promise<Report> {
  const signal = hooks.signal ?? new AbortController().signal;
  const { command, timeoutSeconds } = options;
  const { endpointVariable } = testedContract(options.contract);
  const control =
    command === undefined
      ? undefined
      : new DriverControl(command, timeoutSeconds * 1000, endpointVariable, signal);
  try {
    const socket = control?.socket ?? socketOf(options);
    const context = new Context(options, socket, control, signal);
    if (command !== undefined) {
      for (const secret of givenSecrets(process.env, command)) context.mask.rememberParameter(secret);
    }
    const onExit = (): void => {
      hooks.onExit?.(leftIn(context, "the command exited before its cleanup"));
    };
    process.once("exit", onExit);
    try {
      await reach(context, socket);
      return await judged(context, hooks);
    } finally {
      process.removeListener("exit", onExit);
      context.disconnect();
    }
  } finally {
    await control?.dispose();
  }
}

function socketOf({ endpoint = "" }: ConformanceOptions): string {
  return parseSocketEndpoint(endpoint).path;
}

async function reach(context: Context, socket: string): Promise<void> {
  const { control, patience, options } = context;
  try {
    if (control !== undefined) await control.start();
  } catch (error) {
    if (error instanceof NotJudgedError) throw error;
    throw new CannotRunError(
      `the driver ${JSON.stringify(options.command?.[0])} failed to start: ${context.mask.applyToDriverText(errorText(error))}`,
    );
  }
  const end = Date.now() + patience;
  while (!(await isServed(socket))) {
    if (Date.now() >= end) {
      throw new CannotRunError(`no connection was accepted at ${socket} within ${patience / 1000} s`);
    }
    await context.pause(lookInterval);
  }
}

async function judged(context: Context, hooks: RunHooks): Promise<Report> {
  const { lacks, incomplete: limits } = await abilitiesOf(context);
  const stuck = new Set<string>();
  const cleanUp = async (attempts: number): Promise<void> => {
    for (const { id, name } of await tidy(context, { attempts, skip: stuck })) stuck.add(id ?? name);
  };
  await cleanUp(firstAttempts).catch((error: unknown) => {
    // Interrupted between two attempts: the final cleanup takes over.
    if (!(error instanceof NotJudgedError)) throw error;
  });
  const findings = new Map<string, Finding[]>();
  for (const { check, duty } of inOrder(tasksOf(context.contract.list))) {
    hooks.onCheck?.(duty.id, duty.title);
    const verdict = await verdictOf(check, context, lacks);
    if (verdict === undefined) continue;
    const finding = { level: check.level ?? duty.level, verdict: maskVerdict(verdict, context.mask) };
    findings.set(duty.id, [...(findings.get(duty.id) ?? []), finding]);
    if (statusOf(finding) === "fail") context.failedIds.add(duty.id);
    await cleanUp(1);
  }
  const lines = duties[context.contract.list].map((duty) => lineOf(duty, findings.get(duty.id) ?? []));
  const leftovers = await removeAll(context);
  const interrupted = hooks.signal?.aborted === true ? "the run was interrupted" : null;
  const incomplete = interrupted ?? limits ?? gaps(findings);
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

function targetOf({ endpoint, command }: ConformanceOptions): string {
  return command === undefined ? (endpoint ?? "") : (command[0] ?? "");
}

/** A check, and the duty that it judges in this run. */
interface Task {
  readonly check: Check;
  readonly duty: Duty;
}

/** The checks of a list's duties, by the order of these. */
function tasksOf(list: DutyList): Task[] {
  return duties[list].flatMap((duty) =>
    checks.flatMap((check) => (check.ids[list] === duty.id ? [{ check, duty }] : [])),
  );
}

function inOrder(all: readonly Task[]): Task[] {
  const isLast = ({ check }: Task): boolean => check.last === true;
  return [...all.filter((task) => !isLast(task)), ...all.filter(isLast)];
}

async function removeAll(context: Context): Promise<readonly Leftover[]> {
  context.ignoreInterrupt();
  context.forgetLostCalls();
  return tidy(context, { attempts: lastAttempts, last: true });
}

async function verdictOf(
  check: Check,
  context: Context,
  lacks: ReadonlyMap<Need, Lack>,
): Promise<Verdict | undefined> {
  try {
    context.throwIfInterrupted();
    const [missing] = (check.needs ?? []).flatMap((need) => lacks.get(need) ?? []);
    if (missing !== undefined) return missing.isGap ? unfinished(missing.reason) : skipped(missing.reason);
    if (check.recordsOnly === true) return await check.run(context);
    await context.revive();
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
      return { is: "broken", problems: [{ sent: "a restart of the driver", answered, wanted }] };
    }
    const text = context.mask.apply(errorText(error));
    if (error instanceof NotJudgedError) return error.byChoice ? skipped(text) : unfinished(text);
    // What a foreign driver may do to a check has no bounds; the run goes on to its end.
    return unfinished(`the check could not be finished: ${text}`);
  }
}

async function reasonNotToRun(check: Check, context: Context): Promise<Verdict | undefined> {
  const { contract, control, exchanges, ledger, options } = context;
  if (control === undefined && exchanges.some(isDropped) && !(await isServed(context.socketPath))) {
    return unfinished("not run: the driver crashed or stopped listening");
  }
  const cause = check.dependsOn?.find((ids) => context.hasFailed(ids))?.[contract.list];
  if (cause !== undefined) return skipped(`not run: it depends on ${cause}, which failed`);
  if (!createsResources(check)) return undefined;
  const leftovers = ledger.buckets.length + ledger.accounts.length;
  for (const [verb, failure] of context.removalFailures) {
    if (context.hasSucceeded(verb) && leftovers < maximumLeftovers) continue;
    if (!context.leavesOut(failure)) {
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
  return { is: "not-judged", reason };
}

function unfinished(reason: string): Verdict {
  return { is: "not-judged", reason, unfinished: true };
}

/** What of the duties that bind was to be judged and was not: without it nobody can call a driver compliant. */
function gaps(findings: ReadonlyMap<string, readonly Finding[]>): string | null {
  const all = [...findings].flatMap(([id, found]) =>
    found.flatMap(({ level, verdict }) =>
      level === "MUST" && verdict.is === "not-judged" && verdict.unfinished === true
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
