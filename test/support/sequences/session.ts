import { isDeepStrictEqual } from "node:util";
import type { Invocation, StackExecutor, StateResource } from "./executors/executor";
import type { ApplicationKind } from "./holders/fake-application";
import { secretOf } from "./holders/key-history";
import type { Timeline } from "./holders/timeline";
import { existingPrefix, pathOf, secretsOf } from "./model/adopted-secrets";
import { declarationsOf, workloadName } from "./model/declarations";
import {
  accessAt,
  accessesOf,
  bucketIn,
  continues,
  hasClaims,
  hasRoles,
  isValid,
  logicalName,
  withoutResources,
  withReverseAliases,
  type Place,
  type Program,
  type Slot,
  type StoreName,
} from "./model/program";
import { intendedMoves, recordBuckets } from "./model/left-data";
import { changesIdentity } from "./model/replacements";
import { existingData, writers } from "./model/secret-entries";
import { actionsIn, shownActions, type ActionOf } from "./model/shown-advice";
import {
  addressOf,
  isFullUpdate,
  partsOf,
  type Address,
  type Command,
  type Key,
  type Observation,
  type Run,
  type StackModel,
  type StackName,
} from "./model/world";
import type { Stop } from "./stops/stop";
import type { DeleteStage } from "./stores/garage-proxy";
import type { MinioAccounts } from "./stores/minio-accounts";
import { recordedOwner, type Documents, type TestStore } from "./stores/test-store";
import type { InvariantChecker } from "./invariant-checker";

/** What follows a failed command. A retry that fails too is followed by a revert. */
export type Reaction = "revert" | "retry" | "edit";

interface Backup extends Pick<
  StackModel,
  "state" | "inForce" | "hasTargeted" | "accepted" | "confirmedNames"
> {
  /** The buckets whose settings the state knows, as they were then. */
  readonly buckets: Observation["buckets"];
  readonly restore: () => Promise<void>;
}

/** What the user of one stack does: edits, commands, and requests to the store's administrator. */
export class Session {
  readonly model: StackModel;
  /** The last {@link deploy} ran a command, so its step counts as performed. */
  hasRun = false;
  /** Something has happened since this stack's last command. */
  #hasNews = true;
  /** The states after the complete updates of this deployment, oldest first. */
  #backups: Backup[] = [];
  /** The state that the last import has overwritten. */
  #beforeImport: Backup | undefined;
  #stopsDeletesAfter: DeleteStage | undefined;
  /** The moves that errors have printed since the last complete update. */
  #leaveData: Record<string, string> = {};
  /** The entries that errors have printed. They stay in the configuration. */
  #resumeData: Record<string, string> = {};
  /** The user is about to return to the data of a destroyed deployment. */
  #isRebuilding = false;

  constructor(
    name: StackName,
    private readonly executor: StackExecutor,
    readonly checker: InvariantChecker,
    /** Sees each stop of the sequence's own commands. It can throw to end the step. */
    private readonly onStop: (stop: Stop) => void,
  ) {
    const program: Program = { store: "first", usesShell: false, buckets: [], renames: 0 };
    const memory = {
      drifted: new Set<Address>(),
      accepted: new Set<Address>(),
      confirmedNames: new Set<Address>(),
      formerBuckets: new Set<string>(),
      namesakes: new Set<Address>(),
      retained: new Set<Address>(),
      overdue: new Set<Address>(),
      forgottenSecrets: new Set<string>(),
      handedOverSecrets: new Set<string>(),
      hasDisabledOldKeys: false,
      disabledBackups: [],
      hasImported: false,
      hasTargeted: false,
    };
    this.model = {
      name,
      program,
      inForce: [],
      state: [],
      ...memory,
      hazards: new Map(),
      addedHazards: new Map(),
    };
    checker.stacks.push(this.model);
  }

  get program(): Program {
    return this.model.program;
  }

  get isDeployed(): boolean {
    return this.model.inForce.length > 0;
  }

  get hasFakePods(): boolean {
    return this.checker.keyHistory !== undefined;
  }

  /** @returns False if the change has no effect or makes the program invalid. It is then discarded. */
  edit(change: (program: Program) => void): boolean {
    const program = structuredClone(this.program);
    change(program);
    const { backend } = this.checker.stores[program.store];
    // Plain S3 has no accounts.
    if (backend === "plain")
      for (const bucket of program.buckets) Object.assign(bucket, { isApp: false, accesses: {} });
    if (JSON.stringify(program) === JSON.stringify(this.program) || !isValid(program)) return false;
    if (hasRoles(program) && this.checker.stores[program.store].oidc === undefined) return false;
    // A transfer is observed through the ownership tag, which only MinIO has.
    if (backend !== "minio" && program.buckets.some(({ takesFrom }) => takesFrom !== undefined)) return false;
    this.model.program = program;
    this.#hasNews = true;
    return true;
  }

  /**
   * Runs a command and recovers as the manual says: a killed command is repeated, a wrong shell is corrected, and a
   * rejected edit is reverted. Every run is checked.
   *
   * @returns False if the command does not apply.
   */
  async run(command: Command, then: Reaction = "revert"): Promise<boolean> {
    if (!this.#applies(command)) return false;
    this.#hasNews = false;
    const { model, checker } = this;
    const start = {
      before: checker.observation,
      state: model.state,
      keyLocations: checker.keyLocations(model, model.state),
    };
    // After an import, a revert returns to the imported program and not to what is deployed.
    const wasComplete = model.inForce.length === 1 && !model.hasImported;
    // Repeating `--replace` would replace the resource twice.
    const repeated = {
      command: command.command,
      runProgram: command.runProgram,
      skipPreview: command.skipPreview,
      confirms: command.confirms,
    };
    const hasFault = [
      command.killAfter,
      command.killsAtSecret,
      command.stepFault,
      command.outage,
      command.failsRollout,
      command.failsPodLists,
    ].some(Boolean);
    const mayRepeat = (then === "retry" || command.killAfter !== undefined) && !command.wrongShell;
    const goBack = hasFault && mayRepeat ? this.#snapshot() : undefined;
    let run = await this.#runOnce(command);
    const failed = [run];
    const [, override] = /PULUMI_COSI_ACCEPT_STORE=([\w,]+)/.exec(run.result.output) ?? [];
    if (command.acceptStore && override !== undefined && run.result.status === "failed") {
      this.checker.acceptStore(this.model);
      run = await this.#runOnce(command, {}, { PULUMI_COSI_ACCEPT_STORE: override });
      failed.push(run);
    }
    const [, variable, value = ""] =
      /(PULUMI_COSI_STORE_GONE|PULUMI_K8S_DELETE_UNREACHABLE)=(\w+)/.exec(run.result.output) ?? [];
    if (command.unreachable !== undefined && variable !== undefined) {
      const unreachable = command.returns ? undefined : command.unreachable;
      run = await this.#runOnce({ ...command, unreachable, confirmsLoss: true }, {}, { [variable]: value });
      // A deleted cluster has no Pods.
      if (unreachable === "cluster")
        this.changeTimeline((timeline) => {
          for (const application of timeline.applications) application.delete();
          timeline.advance(120_000);
        });
      failed.push(run);
    }
    const { status } = run.result;
    const isRepeated = then === "retry" || command.wrongShell === true || (status === "killed" && mayRepeat);
    if (status !== "succeeded" && isRepeated) {
      const rejected = mayRepeat && !hasFault ? { ...run.result, after: run.after } : undefined;
      const first = goBack ? await this.#runWithoutFault(repeated, run.command, goBack) : rejected;
      const retries = first && { ...first, before: start.before };
      run = await this.#runOnce(repeated, { retries });
      failed.push(run);
    }
    if (run.result.status === "succeeded" || command.command === "refresh") return true;
    this.#hasNews = then === "edit";
    if (then === "edit") return true;
    const [applied, ...partial] = model.inForce;
    model.program = { ...(applied ?? withoutResources(this.program)), renames: this.program.renames };
    const reverts = wasComplete && command.command === "up" ? { ...start, failed } : undefined;
    if (partial.length === 0) return true;
    const revert = () => this.#runOnce({ command: "up", skipPreview: true }, { reverts });
    if (shownActions((await revert()).result, "revertRename").length > 0) {
      model.program = withReverseAliases(model.program, partial);
      await revert();
    }
    return true;
  }

  /** Imports the state of an earlier update, and continues as the manual says. @param age 1 is the last but one. */
  async importState(age: number, then: Reaction, destroys = false): Promise<boolean> {
    const backup = this.#backups.slice(0, -1).at(-age);
    const programs = [this.program, ...this.model.inForce, ...(backup?.inForce ?? [])];
    if (backup === undefined || programs.some(({ store }) => store !== this.program.store)) return false;
    this.#beforeImport = this.#backUp();
    await this.#import(backup);
    const command = destroys
      ? ({ command: "destroy" } as const)
      : ({ command: "up", refresh: true } as const);
    return this.run({ ...command, skipPreview: true }, then);
  }

  /** Takes back the last import. @returns False if an update has completed since. */
  async importNewerState(): Promise<boolean> {
    const newer = this.#beforeImport;
    if (newer === undefined || !this.model.hasImported) return false;
    this.#beforeImport = undefined;
    await this.#import(newer);
    return true;
  }

  /**
   * As `pulumi state delete`, which asks for the entry if a replacement has left two with the URN.
   *
   * @returns False if the executor cannot do that.
   */
  async deleteFromState(urn: string, id: string): Promise<boolean> {
    if (this.executor.deleteFromState === undefined) return false;
    this.executor.deleteFromState(urn.replace(/parent\/(?=[^:]+$)/, ""), id);
    this.model.state = (await this.executor.state()).map(withParentInName);
    return true;
  }

  #backUp(): Backup {
    const { state, inForce, hasTargeted, drifted, accepted, confirmedNames } = this.model;
    const known = [...this.checker.observation.buckets].filter(([address]) => !drifted.has(address));
    return {
      state,
      inForce,
      hasTargeted,
      accepted: new Set(accepted),
      confirmedNames: new Set(confirmedNames),
      buckets: new Map(known),
      restore: this.executor.backUp(),
    };
  }

  async #import({ restore, buckets, accepted, confirmedNames, ...imported }: Backup): Promise<void> {
    await restore();
    const { state, forgottenSecrets } = this.model;
    for (const kind of writers) {
      for (const path of secretsOf(kind, state)) forgottenSecrets.add(`${kind} ${path}`);
      for (const path of secretsOf(kind, imported.state)) forgottenSecrets.delete(`${kind} ${path}`);
    }
    const isHandedOver = (entry: StateResource) =>
      imported.state.some((each) => pathOf(each) === pathOf(entry) && each.urn !== entry.urn);
    this.model.handedOverSecrets = new Set(state.filter(isHandedOver).map(pathOf));
    // The state has only the confirmations of its time.
    for (const address of this.model.accepted)
      if (!accepted.has(address)) this.model.accepted.delete(address);
    this.model.confirmedNames.clear();
    for (const address of confirmedNames) this.model.confirmedNames.add(address);
    Object.assign(this.model, imported, { hasImported: true });
    this.checker.recordImport(this.model, buckets);
    this.#hasNews = true;
  }

  /** Returns to the program of the last complete update but one, with the aliases and the store that this needs. */
  revertUpdate(): Promise<boolean> | false {
    const [earlier] = this.#backups.at(-2)?.inForce ?? [];
    if (earlier === undefined || this.model.inForce.length > 1 || this.model.hasImported) return false;
    const { renames } = this.program;
    const isEdited = this.edit((program) => {
      for (const key of Object.keys(program)) Reflect.deleteProperty(program, key);
      Object.assign(program, withReverseAliases(earlier, this.model.inForce), { renames });
    });
    return isEdited && this.run({ command: "up", acceptStore: true, skipPreview: true });
  }

  /** Applies the pending edits. @returns True if the program is then deployed as it was declared. */
  async deploy(): Promise<boolean> {
    const { program } = this;
    const isApplied = () => isDeepStrictEqual(this.model.inForce, [program]) && !this.model.hasImported;
    const runs = this.checker.runs.length;
    if (!isApplied()) await this.run({ command: "up", skipPreview: true });
    this.hasRun = this.checker.runs.length > runs;
    return isApplied();
  }

  /** Deploys the program, and returns the working key of a slot's main access, if that is a user in MinIO. */
  async deployedKey(slot: Slot): Promise<{ key: Key; accounts: MinioAccounts } | undefined> {
    // An update cannot repair a key while it fails for a bucket that is missing, or that may be someone else's.
    const { accepted, namesakes } = this.model;
    const isWhole = () =>
      this.program.buckets.every(
        (bucket) => accepted.size + namesakes.size === 0 && this.#existingBucket(bucket.slot),
      );
    if (!(await this.deploy()) || !isWhole() || this.model.drifted.size > 0) return undefined;
    const key = this.#keyOf(slot);
    const accounts = key && this.checker.stores[partsOf(key.account)[0]].minioAccounts;
    return accounts && !key.role && !key.isDeleted && key.lostBuckets.size === 0
      ? { key, accounts }
      : undefined;
  }

  /** Runs an update in which the user confirms a slot's bucket, whether or not it has lost its record. */
  confirmBucket(slot: Slot, command: Command): Promise<boolean> | false {
    const confirms = this.#existingBucket(slot);
    if (confirms === undefined || this.checker.stores[partsOf(confirms)[0]].backend === "plain") return false;
    this.#hasNews = true;
    return this.run({ ...command, confirms });
  }

  /** Like {@link run}, while the stores return earlier settings to the drivers. */
  async runWithStaleReads(command: Command, seed: number): Promise<boolean> {
    const fronts = Object.values(this.checker.stores).flatMap(({ proxy }) => proxy ?? []);
    for (const proxy of fronts) proxy.startStaleReads(seed);
    return this.run(command).finally(() => {
      for (const proxy of fronts) proxy.settle();
    });
  }

  /** From now on, Garage fails halfway through the first attempt to delete each bucket. */
  interruptDeletes(after: DeleteStage): boolean {
    this.#stopsDeletesAfter = after;
    return Object.values(this.checker.stores).some(({ garageProxy }) => garageProxy !== undefined);
  }

  /** The name of a slot's bucket, if the store has it. */
  bucketName(slot: Slot): string | undefined {
    const address = this.#existingBucket(slot);
    return address && partsOf(address)[1];
  }

  firstBucketName(slot: Slot): string | undefined {
    const { inForce: [program = this.program] = [], state = [] } = this.#backups[0] ?? {};
    const bucket = bucketIn(program, slot);
    const address = bucket && addressOf(program, bucket, state);
    return address && partsOf(address)[1];
  }

  /** The owner of a bucket in the program's store, as the user would look it up. */
  recordedOwner(bucket: string): string | undefined {
    return recordedOwner(this.checker.observation.buckets.get(`${this.program.store}/${bucket}`));
  }

  async createBucket(address: Address, documents: Documents): Promise<boolean> {
    if (this.checker.observation.buckets.has(address)) return false;
    const [store, bucket] = partsOf(address);
    await this.checker.stores[store].createBucket(bucket);
    await this.checker.stores[store].configure(bucket, documents);
    return this.administered();
  }

  /** Creates a Secret in those of the stack's namespaces that lack it. */
  async createSecret(name: string): Promise<boolean> {
    const { cluster, observation } = this.checker;
    for (const namespace of [this.model.name, `${this.model.name}-other`]) {
      if (!observation.secrets.has(`${namespace}/${name}`))
        await cluster?.createSecret(namespace, name, existingData);
    }
    return this.administered();
  }

  /** Writes into the Secret of a deployed component that has `adoptSecret`. */
  async editSecret(place: Place, data: Readonly<Record<string, string>>): Promise<boolean> {
    const access = accessAt(this.program, place);
    const { namespace, name } = (access && secretOf(this.model.state, place, access))?.outputs ?? {};
    const { cluster, observation } = this.checker;
    if (typeof name !== "string" || !name.startsWith(existingPrefix)) return false;
    const found = observation.secrets.get(`${String(namespace)}/${name}`);
    // With a role, a key would take precedence in the workload.
    if (found === undefined || ("AWS_ROLE_ARN" in found && "AWS_ACCESS_KEY_ID" in data)) return false;
    await cluster?.editSecret(String(namespace), name, data);
    return this.administered();
  }

  async changeBucket(
    slot: Slot,
    change: (store: TestStore, bucket: string) => Promise<void>,
  ): Promise<boolean> {
    const address = this.#existingBucket(slot);
    if (address === undefined) return false;
    await change(this.checker.stores[partsOf(address)[0]], partsOf(address)[1]);
    return this.administered();
  }

  /** Copies the stack's buckets to the other store, without their accounts. The tags include MinIO's ownership record. */
  async copyBuckets(withTags: boolean): Promise<void> {
    const { stores, observation, creators } = this.checker;
    const target = otherStore(this.program.store);
    for (const bucket of this.program.buckets) {
      const address = addressOf(this.program, bucket, this.model.state);
      const view = address && observation.buckets.get(address);
      if (address === undefined || view === undefined) continue;
      const copy: Address = `${target}/${partsOf(address)[1]}`;
      const { tagging } = withTags && stores[target].backend === "minio" ? view.documents : {};
      if (!(await this.createBucket(copy, tagging === undefined ? {} : { tagging }))) continue;
      const creator = creators.get(address);
      if (tagging !== undefined && creator !== undefined) creators.set(copy, creator);
    }
  }

  async deleteAccount(slot: Slot): Promise<boolean> {
    const key = this.#keyOf(slot);
    if (key === undefined || !this.checker.observation.accounts.has(key.account)) return false;
    const store = this.checker.stores[partsOf(key.account)[0]];
    await (key.role ? store.deleteRole(key.accessKeyId) : store.deleteAccount(key.accessKeyId));
    key.isDeleted = true;
    return this.administered();
  }

  /** Starts an application with the Secret of a deployed access. */
  startPods(place: Place, kind: ApplicationKind, stalls: boolean): boolean {
    const { state, inForce } = this.model;
    const access = accessAt(this.program, place);
    const secret = access && secretOf(state, place, access);
    if (secret === undefined || (kind === "annotated" && inForce.length > 1)) return false;
    // A `FakeWorkload` has the `podAnnotations` of only one component.
    if (kind === "annotated" && [this.program, ...inForce].some(({ database }) => database?.adoptedSecret))
      return false;
    const workload = state.find(({ urn }) => urn.endsWith(`::${workloadName(place)}`));
    const application = this.checker.keyHistory?.timeline.start(kind, secret, workload);
    if (application !== undefined) application.stalls = stalls;
    return application !== undefined;
  }

  changeTimeline(change: (timeline: Timeline) => void): boolean {
    if (this.checker.keyHistory === undefined) return false;
    change(this.checker.keyHistory.timeline);
    this.#hasNews = true;
    return true;
  }

  #keyOf(slot: Slot): Key | undefined {
    const name = bucketIn(this.program, slot)?.accesses.main?.name;
    return this.checker.keyLocations(this.model, this.model.state).find(({ access }) => access === name)?.key;
  }

  #existingBucket(slot: Slot): Address | undefined {
    const bucket = bucketIn(this.program, slot);
    const address = bucket && addressOf(this.program, bucket, this.model.state);
    return address && this.checker.observation.buckets.has(address) ? address : undefined;
  }

  /** Call after the administrator has changed a store. */
  async administered(): Promise<true> {
    await this.checker.recordAdministration();
    this.#hasNews = true;
    return true;
  }

  #applies({
    command,
    target,
    replace,
    role,
    wrongShell,
    refresh,
    killAfter,
    unreachable,
  }: Command): boolean {
    // Only `declare-drivers` shortens the retry budget. The default one would never end on the fake clock.
    if ((unreachable ?? "cluster") !== "cluster" && !this.program.hasAllDrivers) return false;
    const { program, inForce } = this.model;
    if (!this.isDeployed) return command === "up" && !target && !replace && !wrongShell;
    if (wrongShell) {
      // Nothing says to which store a new bucket belongs.
      return program.usesShell && program.buckets.every(({ slot }) => this.#isDeployedAsDeclared(slot));
    }
    if (replace !== undefined) {
      const bucket = bucketIn(program, replace);
      return bucket !== undefined && (role === undefined || bucket.accesses[role] !== undefined);
    }
    if (target !== undefined) {
      // Otherwise Pulumi rejects the targets, because the other resources or their dependencies are not in the state.
      const others = (each: Program) => [
        each.store,
        hasRoles(each),
        hasClaims(each),
        bucketIn(each, target)?.ownClass !== undefined,
        each.database?.name,
        each.buckets.some(({ usesOtherDriver }) => usesOtherDriver),
        each.buckets.some(({ name }) => name !== logicalName(name)),
        each.buckets
          .filter(({ slot }) => slot !== target)
          .map((bucket) => [
            bucket.name,
            bucket.shares,
            bucket.replaceWith,
            accessesOf(bucket).map(({ name, alsoReads }) => [name, alsoReads]),
          ]),
      ];
      const isKnown = [program, ...inForce].some((each) => bucketIn(each, target));
      return isKnown && inForce.every((each) => isDeepStrictEqual(others(each), others(program)));
    }
    return command !== "up" || this.#hasNews || (refresh === true && killAfter === undefined);
  }

  #isDeployedAsDeclared(slot: Slot): boolean {
    const bucket = bucketIn(this.program, slot);
    return this.model.inForce.every((program) => {
      const earlier = bucketIn(program, slot);
      return (
        bucket &&
        earlier &&
        continues(bucket, earlier) &&
        !changesIdentity(earlier, bucket) &&
        bucket.shares === earlier.shares
      );
    });
  }

  /** Returns a function that restores the state, the stores and the cluster; `undefined` if they are real. */
  #snapshot(): (() => Promise<void>) | undefined {
    const [restoreStores, restoreState] = [this.checker.snapshot(), this.executor.backUp()];
    if (restoreStores === undefined) return undefined;
    return () => {
      restoreStores();
      return restoreState();
    };
  }

  /**
   * Finds out what the last run would have done without its fault, then returns to the present.
   *
   * @param failed That run's command. The moves that it has performed are no longer among the intended ones.
   */
  async #runWithoutFault(command: Command, failed: Command, goBack: () => Promise<void>) {
    const configured = this.#configured(command);
    const leaveData = { ...failed.leaveData, ...configured.leaveData };
    const goForward = this.#snapshot();
    await goBack();
    const result = await this.executor.run(this.#invocation({ ...configured, leaveData }, {}));
    const after = await this.checker.read();
    await goForward?.();
    return { ...result, after };
  }

  async #runOnce(
    command: Command,
    history: Pick<Run, "retries" | "reverts"> = {},
    variables: Record<string, string> = {},
  ): Promise<Run> {
    const { run, stop } = await this.attempt(command, history, variables);
    const entries = actionsIn(stop?.steps ?? [], "resumeData");
    // Of several retained buckets, the user wants the one that the stack had last.
    const lastIds = this.model.destroyed?.state.map(({ outputs }) => outputs["bucketId"]) ?? [];
    const entry = entries.find(({ id }) => id !== undefined && lastIds.includes(id)) ?? entries[0];
    if (this.#isRebuilding && entry !== undefined && this.resumeData(entry))
      return this.#runOnce(command, history, variables);
    // A preview has changed nothing, so the user runs the printed command and goes on.
    const isPreviewed = stop?.code === "DataLeftBehind" && stop.isForeseen && command.skipPreview !== true;
    const [move] = actionsIn(stop?.steps ?? [], "leaveData");
    // A user who reverts an update wants the earlier bucket back.
    const wantsReturn = history.reverts !== undefined && actionsIn(stop?.steps ?? [], "set").length > 0;
    if (isPreviewed && entry === undefined && !wantsReturn && move !== undefined && this.leaveData(move))
      return this.#runOnce(command, history, variables);
    if (stop !== undefined) this.onStop(stop);
    return run;
  }

  /** Runs the `pulumi config set` command of an error. @returns False if the configuration already has that move. */
  leaveData({ old, successor }: ActionOf<"leaveData">): boolean {
    const before = this.#leaveData;
    this.#leaveData = { ...before, [old]: successor };
    return !isDeepStrictEqual(before, this.#leaveData);
  }

  /** Sets or removes an entry, as an error says. @returns False if that changes nothing. */
  resumeData({ urn, id }: ActionOf<"resumeData">): boolean {
    const before = this.#resumeData;
    const { [urn]: _old, ...others } = before;
    this.#resumeData = id === undefined ? others : { ...others, [urn]: id };
    return !isDeepStrictEqual(before, this.#resumeData);
  }

  /**
   * Destroys the stack and deploys its program again, with the entries that the errors print.
   *
   * @param change Edits the program in between. It gets the buckets that the stores have then.
   */
  async rebuild(command: Command, change: (program: Program, retained: Address[]) => void): Promise<boolean> {
    if (!(await this.deploy())) return this.hasRun;
    const { program, state } = this.model;
    await this.run({ command: "destroy", skipPreview: true });
    if (this.isDeployed) return true;
    this.model.program = program;
    this.model.destroyed = { program, state };
    this.edit((edited) => {
      change(edited, [...this.checker.observation.buckets.keys()]);
    });
    this.#isRebuilding = true;
    await this.run(command, "retry").finally(() => {
      this.#isRebuilding = false;
      delete this.model.destroyed;
    });
    return true;
  }

  /** Runs a command once, checks it, and does nothing about a failure. */
  async attempt(
    given: Command,
    history: Pick<Run, "retries" | "reverts">,
    variables: Record<string, string>,
  ): Promise<{ run: Run; stop: Stop | undefined }> {
    const { model, checker } = this;
    const command = this.#configured(given);
    checker.keyHistory?.beginRun(command);
    if (command.confirms !== undefined) checker.confirmBucket(model, command.confirms);
    // A run that is killed before its retry must leave the rest of the bucket, which the invariants cannot describe.
    const garages = Object.values(checker.stores).flatMap(({ garageProxy }) => garageProxy ?? []);
    for (const garage of command.killAfter === undefined ? garages : [])
      garage.stopsDeletesAfter = this.#stopsDeletesAfter;
    const result = await this.executor.run(this.#invocation(command, variables)).finally(() => {
      for (const garage of garages) garage.stopsDeletesAfter = undefined;
    });
    const stateAfter = (await this.executor.state()).map(withParentInName);
    const { run, stop } = await checker.check(model, command, result, stateAfter, history);
    const hadEffect =
      !isDeepStrictEqual(comparable(model.state), comparable(stateAfter)) ||
      !isDeepStrictEqual(run.before, run.after);
    model.state = stateAfter;
    recordBuckets(model);
    model.hasTargeted ||= command.target !== undefined;
    const empty = withoutResources(model.program);
    if (isFullUpdate(run)) {
      Object.assign(model, { inForce: [model.program], hasImported: false, hasTargeted: false });
      this.#leaveData = {};
      this.#backups.push(this.#backUp());
    } else if (command.command === "destroy" && result.status === "succeeded") {
      this.#backups = [];
      Object.assign(model, { inForce: [], program: empty, hasImported: false, hasTargeted: false });
    } else if (command.command !== "refresh" && (hadEffect || result.status !== "failed")) {
      const [applied = empty, ...partial] = model.inForce;
      model.inForce = [applied, ...partial, command.command === "up" ? model.program : applied];
    }
    return { run, stop };
  }

  /** A user who skips the preview has configured the moves beforehand. */
  #configured(command: Command): Command {
    const isPrepared = command.skipPreview === true && command.isCareless !== true;
    // A rebuild intends no move.
    const intended = isPrepared && !this.#isRebuilding && intendedMoves(this.model);
    // Nor does a user leave the bucket that a resource is about to return to.
    const isAwaited = (name: string) =>
      Object.values(this.#resumeData).includes(name) &&
      !this.model.state.some(({ outputs }) => outputs["bucketId"] === name);
    const moves = Object.fromEntries(Object.entries(intended || {}).filter(([name]) => !isAwaited(name)));
    return { ...command, leaveData: { ...moves, ...this.#leaveData }, resumeData: this.#resumeData };
  }

  #invocation(given: Command, variables: Record<string, string>): Invocation {
    const { name, program, inForce } = this.model;
    const { stores, cluster } = this.checker;
    const { command, target, replace, role, killAfter, stepFault, outage } = given;
    const shell = stores[given.wrongShell ? otherStore(program.store) : program.store];
    const targeted = [program, ...inForce].flatMap((each) => bucketIn(each, target) ?? []);
    const replaced = bucketIn(program, replace);
    return {
      command,
      // No number of the driver's changes ends such a run.
      killAfter: given.killsAtSecret === undefined ? killAfter : Infinity,
      startEmpty: given.startsEmpty ? "true" : undefined,
      leaveData: given.leaveData,
      resumeData: given.resumeData,
      ...(stepFault && { stepFault }),
      ...(outage && { outage }),
      skipPreview: given.skipPreview === true,
      refresh: given.refresh === true,
      asksStatus: given.refresh === true && given.wrongShell !== true,
      runProgram: given.runProgram === true,
      program: declarationsOf(program, stores, name),
      variables: {
        AWS_EC2_METADATA_DISABLED: "true",
        ...cluster?.variables,
        ...(program.usesShell ? shell.variables : {}),
        SEQUENCES_ROLLOUT: given.failsRollout ? "fails" : "succeeds",
        ...(given.unreachable && {
          SEQUENCES_UNREACHABLE:
            given.unreachable === "cluster" ? "cluster" : stores[given.unreachable].server.endpoint,
        }),
        ...(given.killsAtSecret && { SEQUENCES_KILL_AT_SECRET: given.killsAtSecret }),
        ...(given.confirms && { PULUMI_COSI_ACCEPT_BUCKET: partsOf(given.confirms)[1] }),
        ...(given.ignoresPods && { PULUMI_COSI_POD_WAIT_SECONDS: "0" }),
        ...variables,
      },
      targets:
        target &&
        targeted
          .flatMap((bucket) => [bucket, ...accessesOf(bucket)])
          .map((each) => `::${logicalName(each.name)}`),
      replace:
        replaced &&
        (role
          ? `cosi:BucketAccess::${logicalName(replaced.accesses[role]?.name ?? "")}`
          : `:Bucket::${logicalName(replaced.name)}`),
    };
  }
}

function otherStore(store: StoreName): StoreName {
  return store === "first" ? "second" : "first";
}

/** Gives a wrapped resource the name that it has in the model. */
function withParentInName(resource: StateResource): StateResource {
  if (!resource.urn.includes(":Parent$")) return resource;
  return { ...resource, urn: resource.urn.replace(/[^:]+$/, "parent/$&") };
}

/** A failed run can reorder the state. */
function comparable(state: readonly StateResource[]): StateResource[] {
  return state.toSorted((one, other) => one.urn.localeCompare(other.urn));
}
