import { isDeepStrictEqual } from "node:util";
import type { StateResource } from "../executors/executor";
import {
  accessAt,
  bucketIn,
  continues,
  driverOf,
  placesOf,
  type AccessSpec,
  type Place,
  type Program,
} from "../model/program";
import { isNarrower } from "../model/rights";
import type { Login } from "../model/secret-entries";
import {
  addressOf,
  isFullUpdate,
  isLeftInGoneStore,
  listedAccounts,
  waitingAccounts,
  type Command,
  type Run,
  type StackModel,
} from "../model/world";
import { loginsOf, type FakeApplication, type Holder } from "./fake-application";
import { accountOf, type Ending, type Timeline } from "./timeline";

/** What the programs have asked for since a key reached its Secret. A failed update may or may not have applied it. */
export interface KeyRecord {
  readonly stack: StackModel;
  readonly login: Login;
  readonly place: Place;
  readonly grantedTo: AccessSpec;
  /** The start of the first update that can have replaced it. */
  replacedAfter?: number | undefined;
  /** The start of the last run that added it to the waiting keys. */
  listedAt?: number;
  /** The same, if that run began with an imported state. */
  relistedAt?: number;
  triggerChanged?: boolean;
  rightsLost?: boolean;
  bucketChanged?: boolean;
  /** Its bucket was lost, and an update has created it again. */
  bucketRecreated?: boolean;
  accessRemoved?: boolean;
  shortestOverlapHours?: number;
  longestOverlapHours: number;
}

/** The keys and their holders during one run. */
export interface KeyEvents {
  readonly startedAt: number;
  readonly holdersBefore: readonly Holder[];
  readonly holdersAfter: readonly Holder[];
  /** The applications that the package has restarted in this run, and that were available before it. */
  readonly restarted: readonly { readonly name: string; readonly isAvailable: boolean }[];
  readonly hasUnfinishedRollout: boolean;
  readonly ended: readonly (OldKey & Ending)[];
  /** Still valid, but no longer in a Secret. */
  readonly kept: readonly OldKey[];
  /** The keys of any stack that are valid, but in no Secret. */
  readonly replaced: readonly Login[];
  readonly validBefore: readonly string[];
  /** Without those that an imported state cannot know. */
  readonly validAccounts: readonly string[];
}

export interface OldKey extends Readonly<KeyRecord> {
  readonly lastPublished: number;
}

type EndedRun = Pick<Run, "stack" | "command" | "result" | "stateAfter" | "before">;

/** The Secret of an access in the state. */
export function secretOf(
  state: readonly StateResource[],
  place: Place,
  { name }: AccessSpec,
): StateResource | undefined {
  return state.find(
    ({ urn }) => urn.endsWith(`:Secret::${name}`) && urn.includes(":AppDatabase$") === (place === "database"),
  );
}

/** Relates the keys of a timeline to the programs. It reads none of the causes or times that the package records. */
export class KeyHistory {
  readonly #records = new Map<Login, KeyRecord>();
  /** `undefined` after the import of a state that lacks the account, and in a store that is gone. */
  readonly #stackOf = new Map<Login, StackModel | undefined>();
  #start = { startedAt: 0, holdersBefore: [] as Holder[], validBefore: [] as string[] };
  /** The last restart of each application that was available at the start of the run. */
  #restarts = new Map<FakeApplication, unknown>();

  constructor(readonly timeline: Timeline) {}

  beginRun({ failsPodLists = false }: Command): void {
    const { timeline } = this;
    // The package may count a Pod that started shortly before a grant as a holder, because clocks differ.
    timeline.advance(20 * 60_000);
    timeline.endings.length = 0;
    timeline.server.failsPodLists = failsPodLists;
    this.#start = {
      startedAt: Date.now(),
      holdersBefore: timeline.holders,
      validBefore: timeline.valid.map(accountOf),
    };
    const available = timeline.applications.filter(({ isAvailable }) => isAvailable);
    this.#restarts = new Map(available.map((application) => [application, application.restartedAt]));
  }

  endRun(run: EndedRun): KeyEvents {
    const { timeline } = this;
    const { stack, stateAfter } = run;
    timeline.observe();
    for (const login of timeline.valid) if (!this.#stackOf.has(login)) this.#stackOf.set(login, stack);
    for (const login of timeline.valid)
      if (isLeftInGoneStore(run, accountOf(login))) this.#stackOf.set(login, undefined);
    const records = [...this.#records.values()].filter((record) => record.stack === stack);
    for (const record of records) this.#noteRequest(record, run);
    const keys = records.map((record) => ({
      ...record,
      lastPublished: timeline.lastPublished.get(record.login) ?? 0,
    }));
    // The user has given up these keys. The fake store still has them, and a later grant may reissue one.
    for (const { login } of records)
      if (isLeftInGoneStore(run, accountOf(login))) this.#records.delete(login);
    for (const [place, grantedTo] of placesOf(stack.program)) {
      const { namespace, name } = secretOf(stateAfter, place, grantedTo)?.outputs ?? {};
      const logins = loginsOf(timeline.server.get("secrets", String(namespace), String(name)));
      const login = typeof place === "string" ? logins.database : logins.bucket;
      if (login === undefined || (this.#records.has(login) && !isFullUpdate(run))) continue;
      this.#records.set(login, {
        stack,
        login,
        place,
        grantedTo,
        longestOverlapHours: grantedTo.rotation?.overlapHours ?? 0,
      });
    }
    const valid = timeline.valid.filter((login) => this.#stackOf.get(login) === stack);
    return {
      ...this.#start,
      holdersAfter: timeline.holders,
      restarted: [...this.#restarts].flatMap(([{ name, isAvailable, restartedAt }, before]) =>
        restartedAt === before ? [] : { name, isAvailable },
      ),
      hasUnfinishedRollout: timeline.applications.some(({ isRollingOut }) => isRollingOut),
      ended: keys.flatMap((key) =>
        timeline.endings.filter(({ login }) => login === key.login).map((ending) => ({ ...key, ...ending })),
      ),
      kept: keys.filter(({ login }) => valid.includes(login) && !timeline.isPublished(login)),
      replaced: timeline.valid.filter((login) => !timeline.isPublished(login)),
      validAccounts: valid.map(accountOf),
    };
  }

  recordImport(stack: StackModel): void {
    const listed = listedAccounts(stack.state);
    for (const [login, owner] of this.#stackOf)
      if (owner === stack && !listed.includes(accountOf(login))) this.#stackOf.set(login, undefined);
  }

  #noteRequest(record: KeyRecord, { stack, command, result, stateAfter, before }: EndedRun): void {
    if (command.command === "refresh") return;
    const { place, grantedTo } = record;
    const access = accessAt(stack.program, place);
    record.replacedAfter ??= this.#start.startedAt;
    const isListed = (state: readonly StateResource[]) =>
      waitingAccounts(state).includes(accountOf(record.login));
    if (!isListed(stack.state) && isListed(stateAfter)) {
      record.listedAt = this.#start.startedAt;
      if (stack.hasImported) record.relistedAt = record.listedAt;
    }
    if (command.command === "destroy" || access === undefined || !continues(access, grantedTo)) {
      record.accessRemoved = true;
      return;
    }
    record.triggerChanged ||= access.rotations > 0 && grantedTo.rotations !== access.rotations;
    record.rightsLost ||= isNarrower(access, grantedTo);
    // An absent input does not end the overlap of a key that already waits.
    const { shortestOverlapHours: shortest = Infinity } = record;
    const isWaiting = isListed(stack.state) && !stack.hasImported;
    record.shortestOverlapHours = Math.min(
      shortest,
      access.rotation?.overlapHours ?? (isWaiting ? shortest : 0),
    );
    record.longestOverlapHours = Math.max(record.longestOverlapHours, access.rotation?.overlapHours ?? 0);
    if (typeof place === "string") return;
    const addresses = (program: Program, state: readonly StateResource[]) =>
      [place.slot, access.alsoReads].map((slot) => {
        const bucket = bucketIn(program, slot);
        return bucket && [driverOf(bucket), addressOf(program, bucket, state)];
      });
    const bucket = bucketIn(stack.program, place.slot);
    const address = bucket && addressOf(stack.program, bucket, stack.state);
    const isLost = address !== undefined && !before.buckets.has(address);
    const isReplaced = command.replace !== undefined && command.role === undefined;
    record.bucketChanged ||= isLost && isReplaced;
    record.bucketRecreated ||=
      isLost && isReplaced && command.replace === place.slot && result.status === "succeeded";
    record.bucketChanged ||= stack.inForce.some(
      (each) => !isDeepStrictEqual(addresses(each, stack.state), addresses(stack.program, stateAfter)),
    );
  }
}
