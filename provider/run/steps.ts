/*
 * The only place that interprets the order of Pulumi's calls. For one resource, the engine makes these:
 *
 *   create                  check without state, create
 *   update                  check with state, diff, update
 *   replacement             check with state, diff, check without state, then create and delete in either order
 *   ... by an option        the same, but `diff` is skipped or plans no replacement
 *   ... by --replace        check without state, then create and delete in either order
 *   ... with a dependency   diff with unknown inputs, delete, check without state, create
 *   removal                 delete, after all creates
 *   refresh                 read, diff
 */
import type { Origin } from "../contracts/origin";
import type { SecretTarget } from "../kubernetes/target";
import { canonical, containsUnknown } from "../util/values";
import type { WorkloadSecret } from "./access-records";
import type { LiveClass } from "./current-classes";
import type { Identity, ResourceId } from "./resource-id";
import type { BucketRecordInput } from "./store-records";

/** The inputs that only `check` receives. They are never stored, so changing them causes no diff. */
export interface Options {
  /** Names the resource in the store's record. */
  readonly origin?: Origin;
  /** The program marked the name as secret. */
  readonly nameIsSecret?: boolean;
  /** The cluster and the namespace of an app component's Secret. */
  readonly __secretTarget?: SecretTarget;
  /** The Secret of an app component. */
  readonly workloadSecret?: WorkloadSecret;
  /** The class of an access, if the program has only its name. */
  readonly __liveClass?: LiveClass;
  /** The store and the owners of an access's bucket, which `--target` may skip. */
  readonly bucketRecord?: BucketRecordInput;
  /** The settings that another resource of the program may declare for the same bucket. */
  readonly sharedSettings?: readonly string[];
}

/** What the calls of this run have shown about one resource. */
export type History<Inputs = unknown, Outputs = Inputs> = Readonly<Entry<Inputs, Outputs>>;

interface Entry<Inputs = unknown, Outputs = Inputs> {
  readonly type: string;
  /** In the program, once it is declared. */
  id: ResourceId;
  /** Known once it is declared. */
  isDynamic?: boolean;
  /**
   * - `undeclared`: no call has shown it in the program.
   * - `kept`: it was checked with its state.
   * - `condemned`: the engine will delete it along with a dependency, before it checks the program's inputs.
   * - `new`: it was checked without a state, so its create follows.
   * - `created`: that create has begun.
   */
  phase: "undeclared" | "kept" | "condemned" | "new" | "created";
  options: Options;
  /** The state entry that was checked or condemned. `--replace` hides it. */
  entry?: Identity | undefined;
  /** The program's inputs. */
  inputs?: Inputs;
  /** The inputs in the state, and the result of their `check`. The second `check` of a replacement receives neither. */
  stored?: Inputs;
  checked?: Inputs | undefined;
  /** The replacement that `diff` has planned, with the outputs of the old entry. */
  plan?: { readonly order: "createFirst" | "deleteFirst"; readonly olds: Outputs } | undefined;
}

/** The properties that a call receives or returns, and the resource that they describe. */
type Call<Properties = unknown> = readonly [Identity, Properties];

export interface DiffStep<Inputs = unknown, Outputs = Inputs> {
  readonly history: History<Inputs, Outputs>;
  /** `dependency`: the engine asks whether to delete the resource along with one that it replaces. */
  readonly reason: "program" | "refresh" | "dependency";
}

export interface DeleteStep<Inputs = unknown, Outputs = Inputs> {
  /** Unless the entry is removed or unknown, this is the history of its successor. */
  readonly history: History<Inputs, Outputs>;
  /**
   * - `removed`: nothing takes its place.
   * - `deleteFirst`: its successor is created next.
   * - `superseded`: its successor was created, in this run or in one that failed.
   * - `unknown`: it is either removed, or replaced by force under a name that the calls do not connect to it.
   */
  readonly removal: "removed" | "deleteFirst" | "superseded" | "unknown";
  /** The order that `diff` has planned for this entry. The option `deleteBeforeReplace` can override it. */
  readonly planned: "createFirst" | "deleteFirst" | undefined;
  /** A flag or an option replaces it, although `diff` has planned nothing. `--replace` covers all entries of a resource. */
  readonly isForced: boolean;
}

/** True once `check` has seen the resource. */
export function isDeclared({ phase }: History): boolean {
  return phase !== "undeclared" && phase !== "condemned";
}

/** True if the last `check` had no state. */
export function isNew({ phase }: History): boolean {
  return phase === "new" || phase === "created";
}

/** Receives the calls of one run, and tells each what step it is in. */
export class Steps {
  /** By the ID in the program, by state entry and by lineage. */
  readonly #histories = new Map<string, Entry>();
  /** The declared ones again, by `isDynamic` and the same keys, because the plugin and the package can both use a key. */
  readonly #declared = new Map([true, false].map((isDynamic) => [isDynamic, new Map<string, Entry>()]));

  /** Call before a `check`. @param stored Absent if it has no state. */
  check<Inputs, Outputs>(
    [identity, inputs]: Call<Inputs>,
    stored: Call<Inputs> | undefined,
    options: Options = {},
  ): History<Inputs, Outputs> {
    const { id, isDynamic } = identity;
    const found = stored === undefined ? this.#get(identity, id) : this.#find(stored[0]);
    // After a rename, another resource of the program can have the same stored name.
    const isOwn = found?.id === id && found.isDynamic === isDynamic;
    const history = found !== undefined && (!isDeclared(found) || isOwn) ? found : start(identity);
    Object.assign(history, { id, isDynamic, inputs, options, phase: stored === undefined ? "new" : "kept" });
    this.#set(id, history);
    if (stored !== undefined) {
      [history.entry, history.stored] = stored;
      this.#index(stored[0], history);
    }
    return history as History<Inputs, Outputs>;
  }

  /** Call with the result of a `check`, which the later calls receive. */
  checked(history: History, [identity, inputs]: Call): void {
    if (history.phase === "kept") Object.assign(history, { checked: inputs });
    this.#index(identity, history);
  }

  /** Call before a `diff`. */
  diff<Inputs, Outputs>(entry: Identity, [identity, news]: Call<Inputs>): DiffStep<Inputs, Outputs> {
    // Only the program's resource is diffed with the result of a `check`.
    const checked = this.#get(identity, entryKey(identity));
    if (checked !== undefined && isDeclared(checked))
      return { history: this.#index(entry, checked) as History<Inputs, Outputs>, reason: "program" };
    const history = this.of<Inputs, Outputs>(entry);
    // A refresh passes the stored inputs, which are never unknown.
    if (!containsUnknown(news)) return { history, reason: "refresh" };
    if (!this.#histories.has(entry.id)) this.#histories.set(entry.id, history);
    return { history, reason: "dependency" };
  }

  /** Call with the result of a `diff`. */
  diffed(
    { history, reason }: DiffStep,
    [entry, olds]: Call,
    { replaces = [], deleteBeforeReplace = false }: { replaces?: string[]; deleteBeforeReplace?: boolean },
  ): void {
    if (reason === "program") {
      const order = deleteBeforeReplace ? "deleteFirst" : "createFirst";
      Object.assign(history, { plan: replaces.length === 0 ? undefined : { order, olds } });
    } else if (reason === "dependency" && replaces.length > 0 && history.phase === "undeclared") {
      Object.assign(history, { phase: "condemned", entry, plan: { order: "deleteFirst", olds } });
    }
  }

  /** Call before a `create`. */
  create<Inputs, Outputs>(identity: Identity): History<Inputs, Outputs> {
    const found = this.of(identity);
    // After a rename, two resources can have the same stored ID and name at different drivers.
    const history = found.phase === "new" ? found : (this.#get(identity, identity.id) ?? found);
    return Object.assign(history, { phase: "created" }) as History<Inputs, Outputs>;
  }

  /** Call before a `delete`. */
  delete<Inputs, Outputs>(identity: Identity): DeleteStep<Inputs, Outputs> {
    const history = this.of<Inputs, Outputs>(identity);
    const { phase, plan, entry = identity } = history;
    const isEarly = phase === "condemned" || phase === "new";
    // A failed update leaves a replaced entry beside its successor. This run's plan is not about that entry.
    const isPlanned = isEarly || entryKey(entry) === entryKey(identity);
    const planned = isPlanned ? plan?.order : undefined;
    const isForced = isPlanned && plan === undefined && isNew(history);
    if (phase !== "undeclared")
      return { history, removal: isEarly ? "deleteFirst" : "superseded", planned, isForced };
    // Removals follow all creates, so an earlier delete is part of a replacement. After an alias, `--replace` checks
    // the new name and deletes the old one. It can also give an access a new lineage under the same name.
    const sameName = this.#get(identity, identity.id);
    const mayBeReplaced =
      this.all(identity.type).some((other) => other.phase === "new") ||
      (sameName !== undefined && isNew(sameName) && sameName.entry === undefined);
    return { history, removal: mayBeReplaced ? "unknown" : "removed", planned, isForced };
  }

  /** The history of checked inputs or of a state entry. */
  of<Inputs = unknown, Outputs = Inputs>(identity: Identity): History<Inputs, Outputs> {
    const history = this.#find(identity) ?? this.#index(identity, start(identity));
    return history as History<Inputs, Outputs>;
  }

  /** The histories of all resources, or of those of one type. A history can appear several times. */
  all<Inputs = unknown>(type?: string): History<Inputs>[] {
    const maps = [this.#histories, ...this.#declared.values()];
    const all = maps.flatMap((map) => [...map.values()]) as History<Inputs>[];
    return type === undefined ? all : all.filter((history) => history.type === type);
  }

  /** Connects a state entry to the ID that it has in the program. Only the plugin learns that ID, from the URN. */
  followAlias(identity: Identity, id: ResourceId): void {
    const history = this.#get(identity, id);
    if (history !== undefined && isNew(history) && history.entry === undefined)
      this.#index(identity, history);
  }

  #find(identity: Identity): Entry | undefined {
    const found = keysOf(identity).map((key) => this.#get(identity, key));
    // Without a lineage, match by name, unless that resource was checked against a different state entry.
    const named = identity.lineage === undefined ? this.#get(identity, identity.id) : undefined;
    if ((named?.entry ?? identity).id === identity.id) found.push(named);
    return (
      found.find((history) => history !== undefined && history.phase !== "undeclared") ?? found.find(Boolean)
    );
  }

  #index(identity: Identity, history: Entry): Entry {
    for (const key of keysOf(identity)) this.#set(key, history);
    return history;
  }

  /** An alias can move a state entry between the package and the plugin, so the other's history is the fallback. */
  #get({ isDynamic }: Identity, key: string): Entry | undefined {
    return this.#declared.get(isDynamic)?.get(key) ?? this.#histories.get(key);
  }

  #set(key: string, history: Entry): void {
    this.#histories.set(key, history);
    if (history.isDynamic !== undefined) this.#declared.get(history.isDynamic)?.set(key, history);
  }
}

function start({ type, id }: Identity): Entry {
  return { type, id, phase: "undeclared", options: {} };
}

function entryKey({ id, name }: Identity): string {
  return canonical([id, name]);
}

/** Most specific first. In a preview, the unknown lineages of different accesses would be equal. */
function keysOf(identity: Identity): string[] {
  const { type, lineage = [] } = identity;
  return [
    entryKey(identity),
    ...lineage.filter((key) => !containsUnknown(key)).map((key) => canonical([type, key])),
  ];
}
