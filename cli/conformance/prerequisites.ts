import { status } from "@grpc/grpc-js";
import type { Need } from "./check";
import type { Context } from "./context";
import type { BackendInfo } from "./credential-probe";
import type { Exchange } from "./exchange";
import { InconclusiveError } from "./inconclusive";
import type { CreatedBucket, Granted } from "./ledger";
import { hasProc } from "./proc";
import { ProgramProbe } from "./program-probe";
import { StoreAccount } from "./store-account";
import { findOperation, StoreProbe } from "./store-probe";

/** Why a prerequisite is missing. */
export interface MissingPrerequisite {
  readonly reason: string;
  /** True if neither the driver nor the user chose this. The run is then incomplete. */
  readonly isGap: boolean;
}

export interface Prerequisites {
  readonly unavailable: ReadonlyMap<Need, MissingPrerequisite>;
  /** Why the run cannot reach a verdict. */
  readonly incomplete: string | null;
}

/** Probes the prerequisites once, so that later checks do not each wait for the same failure. */
export async function probePrerequisites(context: Context): Promise<Prerequisites> {
  const unavailable = new Map<Need, MissingPrerequisite>();
  const byChoice = (need: Need, reason: string): void => {
    unavailable.set(need, { reason, isGap: false });
  };
  if (context.control === undefined) {
    byChoice("command", "needs --command");
  }
  if (!hasProc()) byChoice("proc", "needs Linux's /proc");
  byChoice(
    "store",
    context.options.checkCredentials ? "no access could be granted" : "needs --check-credentials",
  );
  const failure = await probeLifecycle(context, unavailable);
  return { unavailable, incomplete: failure ?? credentialFailure(context) };
}

/** Creates a bucket and an account. @returns the driver's error, if any. */
async function probeLifecycle(
  context: Context,
  unavailable: Map<Need, MissingPrerequisite>,
): Promise<string | null> {
  const markMissing = (needs: readonly Need[], exchange: Exchange): string | null => {
    const isGap = !context.isUnimplemented(exchange);
    for (const need of needs)
      unavailable.set(need, { reason: `${exchange.rpc} returned ${exchange.answered}`, isGap });
    // An invalid OK response is reported by the checks.
    if (!isGap || exchange.code === undefined || exchange.code === status.OK) return null;
    return `${exchange.sent} returned ${exchange.answered}`;
  };
  try {
    await context.getInfo();
    const bucket = context.bucketFields();
    const created = await context.create(bucket);
    const bucketId = created.reply?.bucketId ?? "";
    if (bucketId === "") return markMissing(["bucket", "access"], created);
    const fields = context.accessFields(bucketId);
    const granted = await context.grant(fields);
    const { reply } = granted;
    if (reply === undefined || reply.accountId === "") return markMissing(["access"], granted);
    await tryCredentials(context, { ...fields, accountId: reply.accountId, reply }, { ...bucket, bucketId });
    if (context.backend.isStore) unavailable.delete("store");
    else if (context.backend.failure !== undefined) {
      unavailable.set("store", { reason: context.backend.failure, isGap: true });
    }
  } catch (error) {
    if (!(error instanceof InconclusiveError)) throw error;
    for (const need of ["bucket", "access"] as const)
      unavailable.set(need, { reason: error.message, isGap: true });
  }
  return null;
}

function credentialFailure({ backend: { failure }, contract: { probeFlag } }: Context): string | null {
  return failure === undefined
    ? null
    : `the granted credentials could not be tested with ${probeFlag}: ${failure}`;
}

async function tryCredentials(context: Context, granted: Granted, bucket: CreatedBucket): Promise<void> {
  try {
    context.backend.createProbe = await createProbeFactory(context, granted, bucket);
    context.backend.isStore = context.options.checkCredentials;
  } catch (error) {
    if (!(error instanceof InconclusiveError)) throw error;
    context.backend.failure = context.mask.apply(error.message);
  }
}

/** @throws InconclusiveError if the first account's credentials cannot be tested. */
async function createProbeFactory(
  context: Context,
  first: Granted,
  firstBucket: CreatedBucket,
): Promise<BackendInfo["createProbe"]> {
  const { contract, timeoutMs } = context;
  const { checkCredentials, tryCredentials: program } = context.options;
  if (checkCredentials) {
    const use = await findOperation(new StoreAccount(first, firstBucket.name, context), timeoutMs);
    context.backend.storeOperation = use;
    return (granted, { name }) => new StoreProbe(new StoreAccount(granted, name, context), use);
  }
  if (program === undefined) return undefined;
  const createProbe = (granted: Granted, bucket: CreatedBucket): ProgramProbe =>
    new ProgramProbe(program, contract, granted, bucket, timeoutMs, context.interrupt);
  await createProbe(first, firstBucket).attempt();
  return createProbe;
}
