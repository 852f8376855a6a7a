import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { select } from "../../../../provider/util/select";
import { readRecord } from "../../../../provider/util/values";
import { wire, type Lifecycle, type Properties } from "../../lifecycle";
import type { Invocation } from "./executor";
import type { Goal, ProgramRun, Registration } from "./program-run";
import type { EngineCall } from "./step-check";

/** A resource in the state. */
export interface Entry extends Goal {
  readonly id: string;
  readonly outputs: Properties;
  /** Its URN before any rename. */
  readonly createdAs?: string | undefined;
  readonly hasInitErrors?: boolean;
  /** Deleted, but not created again yet. */
  readonly isPendingReplacement?: boolean;
  /** Replaced, but not deleted yet. */
  readonly isPendingDelete?: boolean;
}

/** The provider that the properties name. `create` and `update` do not call `check`. */
export type ProviderOf = (properties: Properties) => Pick<Lifecycle, "check" | "diff" | "delete"> & {
  create(inputs: Properties): Promise<{ id: string; outputs: Properties }>;
  update(id: string, olds: Properties, news: Properties): Promise<Properties>;
  read(id: string, olds: Properties): Promise<Pick<Entry, "id" | "inputs" | "outputs"> | undefined>;
};

type Step = () => Promise<void>;

/**
 * A fake of one preview or update of Pulumi's engine, for dynamic resources and components. It makes the provider calls
 * of the engine's step generator in one of the orders that the engine allows: every resource that the program can
 * register is planned before the next step runs, and steps run one at a time.
 */
export class Deployment {
  /** Entries that this run wrote, in dependency order. */
  readonly #news: Entry[] = [];
  #olds: Entry[];
  readonly #registered = new Set<string>();
  /** With the inputs that cause each replacement. */
  readonly #replaced = new Map<string, readonly string[]>();
  readonly #forced = new Map<Entry, EngineCall["forcedBy"]>();
  readonly #deletedEarly = new Set<string>();
  readonly #targeted = new Set<string>();
  #renamed = new Map<string, string>();
  /** The links of the old entries before any alias, which a preview shows. */
  readonly #storedLinks: ReadonlyMap<Entry, ReturnType<typeof linksOf>>;
  readonly #skippedCreates = new Set<string>();
  /** The steps so far, as `pulumi preview --json --show-replacement-steps --show-sames` lists them. */
  readonly steps: object[] = [];
  /** Why the engine makes its current `diff` or `delete`. */
  call: EngineCall = { entry: { urn: "" }, step: "program" };

  constructor(
    state: readonly Entry[],
    private readonly providerOf: ProviderOf,
    private readonly options: Pick<Invocation, "targets" | "replace" | "onStep"> & {
      readonly isPreview: boolean;
    },
  ) {
    this.#olds = [...state];
    this.#storedLinks = new Map(state.map((entry) => [entry, linksOf(entry)]));
  }

  /** The checkpoint, also after a failure. */
  get state(): Entry[] {
    return [...this.#news, ...this.#olds];
  }

  async refresh(): Promise<void> {
    for (const old of this.#olds.filter((entry) => entry.isCustom && !entry.isPendingReplacement)) {
      const provider = this.providerOf(old.outputs);
      this.options.onStep?.(old.urn);
      const read = await provider.read(old.id, old.outputs);
      this.call = { entry: old, step: "refresh" };
      if (read !== undefined) await provider.diff(read.outputs, old.inputs, old.id);
      const inputs = read !== undefined && Object.keys(read.inputs).length > 0 ? read.inputs : old.inputs;
      this.#change(old, read && { id: read.id, inputs, outputs: read.outputs, hasInitErrors: false });
    }
  }

  async update(program: ProgramRun): Promise<void> {
    await this.#serve(program, (registration) => this.#plan(registration));
    await this.#deleteRemaining();
  }

  /** @param program For `--run-program`. It gets the stored outputs, and no provider sees its inputs. */
  async destroy(program: ProgramRun | undefined): Promise<void> {
    if (program !== undefined) {
      await this.#serve(program, ({ goal, respond }) => {
        const old = this.#findOld(goal);
        const isSkipped = (goal.isCustom && old === undefined) || this.#skippedDependency(goal) !== undefined;
        if (isSkipped) this.#skippedCreates.add(goal.urn);
        respond(old?.id ?? "", isSkipped ? undefined : (old?.outputs ?? {}));
        return Promise.resolve(() => Promise.resolve());
      });
    }
    // The engine asks which dependents a replacement of each target would delete. They are all targets already.
    if (this.options.targets !== undefined && program === undefined)
      for (const urn of this.#withDependents()) await this.#replacedWith(urn);
    await this.#deleteRemaining();
  }

  async #serve(program: ProgramRun, plan: (registration: Registration) => Promise<Step>): Promise<void> {
    this.#renamed = program.renamed;
    const steps: Step[] = [];
    for (let idleTurns = 0, idleSince = 0; !program.hasFinished; idleTurns += 1) {
      // Reading a kubeconfig can take any number of turns.
      if (idleTurns <= 100) idleSince = process.uptime();
      if (process.uptime() - idleSince > 30)
        throw new Error("The program waits for something other than the engine.");
      const registration = await program.next();
      if (registration !== undefined || steps.length > 0) idleTurns = 0;
      if (registration === undefined) await steps.shift()?.();
      else if (registration.readId === undefined) steps.push(await plan(registration));
      else {
        const { readId, goal, respond } = registration;
        this.options.onStep?.(goal.urn);
        respond(readId, (await this.providerOf(goal.inputs).read(readId, goal.inputs))?.outputs ?? {});
      }
    }
  }

  /** The URNs of the targets and of everything that depends on them. */
  #withDependents(): Set<string> {
    const targeted = new Set<string>();
    for (const { urn, dependencies } of this.state) {
      if (this.#isTarget(urn) || dependencies.some((each) => targeted.has(each))) targeted.add(urn);
    }
    return targeted;
  }

  /** Deletes the old entries that the program did not register, dependents first. */
  async #deleteRemaining(): Promise<void> {
    const targeted = this.#withDependents();
    for (const old of inDeleteOrder(this.#olds.filter(({ urn }) => targeted.has(urn)))) {
      const isSuperseded = this.#news.some(({ urn }) => urn === old.urn);
      this.#show(old.isPendingDelete ? "delete-replaced" : "delete", old);
      await this.#delete(old, isSuperseded ? "superseded" : "removed");
      this.#change(old, undefined);
    }
  }

  async #plan({ goal, respond }: Registration): Promise<Step> {
    const { urn } = goal;
    const wasDeleted = this.#deletedEarly.has(urn);
    const old = this.#findOld(goal);
    this.#registered.add(urn);
    const save = (entry: Entry, op = old === undefined ? "create" : "same"): Promise<void> => {
      this.#show(op, old, entry);
      this.#olds = this.#olds.filter((each) => each.urn !== urn || each.isPendingDelete);
      this.#news.push({
        ...entry,
        createdAs: old === undefined || this.#replaced.has(urn) ? urn : old.createdAs,
      });
      if (!entry.hasInitErrors || !this.#targeted.has(urn)) respond(entry.id, entry.outputs);
      return Promise.resolve();
    };
    if (this.#isTarget(urn) || goal.dependencies.some((each) => this.#targeted.has(each))) {
      this.#targeted.add(urn);
    }
    if (!goal.isCustom) return () => save({ ...goal, id: "", outputs: {} });
    if (!this.#targeted.has(urn)) {
      if (old !== undefined) return () => save(old);
      this.#skippedCreates.add(urn);
      return () => {
        respond("");
        return Promise.resolve();
      };
    }
    const skipped = this.#skippedDependency(goal);
    if (skipped !== undefined) throw new Error(`${urn} depends on ${skipped}, which is not targeted.`);

    const provider = this.providerOf(goal.inputs);
    const { replace, isPreview, onStep } = this.options;
    onStep?.(urn);
    const isForced = replace !== undefined && urn.endsWith(replace);
    const check = async (olds: Properties): Promise<Properties> => {
      const { inputs, failures } = await provider.check(olds, withIgnored(goal, olds));
      if (failures.length > 0) throw new Error(`${urn} has a problem: ${failures.join("\n")}`);
      return { ...inputs, ...select(goal.inputs, ["__provider"]) };
    };
    let inputs = await check(old === undefined || wasDeleted || isForced ? {} : old.inputs);
    const write = async (id: string, call: () => Promise<Pick<Entry, "id" | "outputs">>): Promise<void> => {
      const finish = (written: Pick<Entry, "id" | "outputs" | "hasInitErrors">): Promise<void> => {
        // An old entry that is still alive after a create was replaced, and is deleted at the end.
        const alive = this.#olds.find((each) => each === old && !each.isPendingReplacement);
        if (id === "" && alive !== undefined) this.#change(alive, { isPendingDelete: true });
        const op = id !== "" ? "update" : old === undefined ? "create" : "replace";
        return save({ ...goal, inputs, ...written }, op);
      };
      onStep?.(urn);
      try {
        await finish(isPreview ? { id, outputs: inputs } : await call());
      } catch (error) {
        const partial = error as { id?: string; properties?: Properties };
        if (partial.id) {
          await finish({ id: partial.id, outputs: wire(partial.properties), hasInitErrors: true });
        }
        throw error;
      }
    };
    const create = () => write("", () => provider.create(inputs));
    if (old === undefined) return create;

    const isImplied =
      wasDeleted ||
      isForced ||
      isTriggered(old, goal) ||
      goal.replaceWith.some((each) => this.#replaced.has(each));
    this.call = { entry: old, step: "program" };
    const diff = isImplied ? {} : await provider.diff(old.outputs, inputs, old.id);
    if (!isImplied && !old.isPendingReplacement && !(diff.changes && diff.replaces?.length)) {
      const { id, outputs } = old;
      if (!diff.changes && !old.hasInitErrors) return () => save({ ...goal, inputs, id, outputs });
      return () => write(id, async () => ({ id, outputs: await provider.update(id, outputs, inputs) }));
    }
    this.#replaced.set(urn, diff.replaces ?? []);
    if (!wasDeleted && !diff.replaces?.length) this.#forced.set(old, isForced ? "flag" : "option");
    if (wasDeleted) return create;
    if (!isForced) inputs = await check({});
    if (!(goal.deleteBeforeReplace ?? diff.deleteBeforeReplace)) return create;
    const condemned = [old, ...(await this.#replacedWith(urn))].reverse();
    for (const each of condemned) this.#deletedEarly.add(each.urn);
    return async () => {
      for (const each of condemned) {
        this.#show("delete-replaced", each);
        await this.#delete(each, "deleteFirst");
        this.#change(each, each.isPendingDelete ? undefined : { isPendingReplacement: true });
      }
      await create();
    };
  }

  /** Finds a resource's entry, and renames it in the state if an alias matched. */
  #findOld({ urn, aliases }: Goal): Entry | undefined {
    const find = (wanted: string) => this.#olds.find((each) => each.urn === wanted && !each.isPendingDelete);
    const former = [urn, ...aliases].find(find);
    if (former === undefined || former === urn) return find(urn);
    this.#renamed.set(urn, former);
    for (const entry of this.#olds) {
      const links = JSON.stringify(linksOf(entry));
      // In place, because planned steps refer to the entries.
      Object.assign(entry, JSON.parse(links.replaceAll(`"${former}"`, () => `"${urn}"`)));
    }
    return find(urn);
  }

  /** The entries that must be deleted before a resource is: the engine diffs its dependents with unknown inputs. */
  async #replacedWith(root: string): Promise<Entry[]> {
    const found: Entry[] = [];
    const isReplaced = (urn: string) => urn === root || found.some((each) => each.urn === urn);
    const open = this.#olds.filter(({ urn }) => !this.#registered.has(urn) && !this.#deletedEarly.has(urn));
    for (const old of open.filter(({ isCustom }) => isCustom)) {
      const unknown = Object.keys(old.inputs).filter((key) =>
        old.propertyDependencies[key]?.some(isReplaced),
      );
      if (unknown.length === 0) continue;
      const inputs = { ...old.inputs };
      for (const key of unknown) inputs[key] = pulumi.runtime.unknownValue;
      this.call = { entry: old, step: "dependency" };
      const { replaces = [] } = await this.providerOf(old.outputs).diff(old.outputs, inputs, old.id);
      if (replaces.length > 0) found.push(old);
    }
    const following = open.filter((old) => old.replaceWith.includes(root) && !found.includes(old));
    for (const old of following) this.#forced.set(old, "replaceWith");
    return [...found, ...following].filter(({ isPendingReplacement }) => !isPendingReplacement);
  }

  async #delete(entry: Entry, step: EngineCall["step"]): Promise<void> {
    const { isCustom, isPendingReplacement, retainOnDelete, id, outputs } = entry;
    if (!isCustom || isPendingReplacement || retainOnDelete || this.options.isPreview) return;
    this.call = { entry, step, forcedBy: this.#forced.get(entry) };
    this.options.onStep?.(entry.urn);
    await this.providerOf(outputs).delete(outputs, id);
  }

  #show(op: string, old: Entry | undefined, now?: Entry): void {
    const [oldState, newState] = [old, now].map(
      (entry) =>
        entry && {
          ...entry,
          ...(entry === old && this.#storedLinks.get(entry)),
          custom: entry.isCustom,
          delete: entry.isPendingDelete === true && !this.#replaced.has(entry.urn),
          ...(entry === now && { id: "", outputs: {} }),
        },
    );
    const urn = (newState ?? oldState)?.urn ?? "";
    if (op === "replace") this.steps.push({ op: "create-replacement", urn, oldState, newState });
    this.steps.push({ op, urn, oldState, newState, replaceReasons: this.#replaced.get(urn) });
  }

  /** @param changes `undefined` removes the entry. */
  #change(old: Entry, changes: Partial<Entry> | undefined): void {
    if (changes === undefined) this.#olds = this.#olds.filter((each) => each !== old);
    else Object.assign(old, changes);
  }

  #skippedDependency({ dependencies }: Goal): string | undefined {
    return dependencies.find((each) => this.#skippedCreates.has(each));
  }

  #isTarget(urn: string): boolean {
    return this.options.targets?.some((end) => urn.endsWith(end)) ?? true;
  }
}

/** Applies the dotted paths of `ignoreChanges`. A `check` without a state gets the program's inputs. */
function withIgnored({ inputs, ignoreChanges = [] }: Goal, olds: Properties): Properties {
  const reset = (now: Properties, old: Properties, [key = "", ...rest]: string[]): Properties => ({
    ...now,
    [key]: rest.length === 0 ? old[key] : reset(readRecord(now[key]), readRecord(old[key]), rest),
  });
  if (Object.keys(olds).length === 0) return inputs;
  return ignoreChanges.reduce((now, path) => reset(now, olds, path.split(".")), inputs);
}

function linksOf({ urn, parent, dependencies, propertyDependencies, replaceWith }: Entry) {
  return { urn, parent, dependencies, propertyDependencies, replaceWith };
}

/** Pulumi deletes in layers, starting with the entries that have the longest chain of deleted dependencies. */
function inDeleteOrder(entries: readonly Entry[]): Entry[] {
  const depths = new Map<string | undefined, number>();
  const layered = entries.map((entry) => {
    const depth = 1 + Math.max(...[entry.parent, ...entry.dependencies].map((urn) => depths.get(urn) ?? 0));
    depths.set(entry.urn, depth);
    return { entry, depth };
  });
  return layered
    .reverse()
    .sort((one, other) => other.depth - one.depth)
    .map(({ entry }) => entry);
}

/** Adding or removing a trigger replaces nothing. An unknown value differs from every stored one. */
function isTriggered(
  { replacementTrigger: old = null }: Goal,
  { replacementTrigger: now = null }: Goal,
): boolean {
  return old !== null && now !== null && !isDeepStrictEqual(old, now);
}
