/*
 * Pulumi tells a dynamic provider neither which resource a call is about, nor why it deletes one. This file is the only
 * place that infers both from the order of the calls. For one resource, the engine makes these:
 *
 *   create                  check without state, create
 *   update                  check with state, diff, update
 *   replacement             check with state, diff, check without state, then create and delete in either order
 *   ... by an option        the same, but `diff` is skipped or plans no replacement
 *   ... by --replace        check without state, then create and delete in either order
 *   ... with a dependency   diff with unknown inputs, delete, check without state, create
 *   removal                 delete, after all creates
 *   refresh                 read, diff
 *
 * A *state entry* is one record in Pulumi's state. A resource has two while it is being replaced, or after that has
 * failed.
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
  /** The project, stack and name of the resource, which the store's ownership record shows to people. */
  readonly origin?: Origin;
  /** The program marked the name as secret. */
  readonly nameIsSecret?: boolean;
  /** The cluster and the namespace of an app component's Secret. */
  readonly __secretTarget?: SecretTarget;
  /** The Secret of an app component. */
  readonly workloadSecret?: WorkloadSecret;
  /** Present if the component of a claim writes the key to a Secret whose workloads a rotation restarts. */
  readonly __claimSecret?: Pick<WorkloadSecret, "restartWorkloads">;
  /** The class of an AppBucket's access in controller mode, which the replacement of its claim checks beforehand. */
  readonly __accessClassName?: string;
  /** Where to read an access's class in the cluster, if the program has only the name of the class. */
  readonly __liveClass?: LiveClass;
  /**
   * The store and the owners of an access's bucket. The program passes them, because `--target` may skip the bucket.
   */
  readonly bucketRecord?: BucketRecordInput;
  /** The settings that another resource of the program may declare for the same bucket. */
  readonly sharedSettings?: readonly string[];
  /** `ignoreChanges` covers a bucket's lifecycle filters, so they can come from a refresh instead of the program. */
  readonly __ignoresFilters?: boolean;
  readonly __unsetFilters?: readonly UnsetFilter[];
}

/** A filter of `settings.lifecycleRules` that the program has written, but whose value is `undefined`. */
export interface UnsetFilter {
  /** The index of its rule. */
  readonly rule: number;
  readonly path: string;
  /** Its value for "none" as JSON, if it has one. */
  readonly none?: string;
}

/** What the calls of this run have shown about one resource. */
export type History<Inputs = unknown, Outputs = Inputs> = Readonly<MutableHistory<Inputs, Outputs>>;

interface MutableHistory<Inputs = unknown, Outputs = Inputs> {
  readonly type: string;
  /** The resource's ID in the program. Until a `check` has shown that, it is the ID in the state. */
  id: ResourceId;
  /** False for a resource of the plugin. Absent until a `check` has seen the resource. */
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
  /**
   * The state entry that was checked or condemned. Absent under `--replace`, which never passes the entry to `check`.
   */
  entry?: Identity | undefined;
  /** The inputs that the program declares, as the last `check` received them. */
  inputs?: Inputs;
  /**
   * `stored` has the inputs in the state, and `checked` the result of the `check` that received them. Both are kept for
   * the second `check` of a replacement, to which the engine passes neither.
   */
  stored?: Inputs;
  checked?: Inputs | undefined;
  /** The replacement that `diff` has planned, with the outputs of the old entry. */
  plan?: { readonly order: "createFirst" | "deleteFirst"; readonly olds: Outputs } | undefined;
}

/** The properties that a call receives or returns, and the resource that they describe. */
type Call<Properties = unknown> = readonly [Identity, Properties];

export interface DiffStep<Inputs = unknown, Outputs = Inputs> {
  readonly history: History<Inputs, Outputs>;
  /**
   * Why the engine calls `diff`:
   * - `program`: to compare the program's checked inputs with the state.
   * - `refresh`: to compare the refreshed resource with the state.
   * - `dependency`: to ask whether the resource must be deleted along with a dependency that is being replaced.
   */
  readonly reason: "program" | "refresh" | "dependency";
}

export interface DeleteStep<Inputs = unknown, Outputs = Inputs> {
  /** If the entry is being replaced, this history also describes the resource that replaces it. */
  readonly history: History<Inputs, Outputs>;
  /**
   * Why the engine deletes the state entry:
   * - `removed`: the resource has left the program, or the stack is being destroyed.
   * - `deleteFirst`: the resource is being replaced, and its successor is created next.
   * - `superseded`: the resource's successor was already created, in this run or in one that failed.
   * - `unknown`: either `removed`, or a forced replacement whose successor has another name and cannot be matched.
   */
  readonly removal: "removed" | "deleteFirst" | "superseded" | "unknown";
  /** The order that `diff` has planned for this entry. The option `deleteBeforeReplace` can override it. */
  readonly planned: "createFirst" | "deleteFirst" | undefined;
  /**
   * A flag or an option replaces the entry, although `diff` has planned nothing. Under `--replace`, this is also true
   * for an entry that an earlier, failed update has left behind.
   */
  readonly isForced: boolean;
}

/** True once `check` has seen the resource. */
export function isDeclared({ phase }: History): boolean {
  return phase !== "undeclared" && phase !== "condemned";
}

/** True if the last `check` had no state, so this run creates or replaces the resource. */
export function isNew({ phase }: History): boolean {
  return phase === "new" || phase === "created";
}

/**
 * Tracks the provider calls of one run, and infers for each call which resource it is about and why the engine makes
 * it.
 */
export class Steps {
  /**
   * The histories of all resources. Each is stored under several keys: the resource's ID in the program, its state
   * entries, and for an access its `lineage`, the values that survive a rename or a key rotation.
   */
  readonly #histories = new Map<string, MutableHistory>();
  /**
   * The histories that `check` has seen, under the same keys as in `#histories`, but with one map for dynamic resources
   * and one for the plugin's resources. A program can have a resource of each kind with the same key, and they would
   * overwrite each other in `#histories`.
   */
  readonly #declared = new Map(
    [true, false].map((isDynamic) => [isDynamic, new Map<string, MutableHistory>()]),
  );

  /** The stored IDs of the entries that this run has checked or deleted. */
  readonly #seen = new Set<ResourceId>();

  /** Call before a `check`. @param stored The inputs in the state, if the engine has passed any. */
  check<Inputs, Outputs>(
    [identity, inputs]: Call<Inputs>,
    stored: Call<Inputs> | undefined,
    options: Options = {},
  ): History<Inputs, Outputs> {
    const { id, isDynamic } = identity;
    const found = stored === undefined ? this.#get(identity, id) : this.#find(stored[0]);
    // A renamed resource keeps its old name in the state, and a new resource can take that name. So a history that
    // another resource of the program has already declared is not reused.
    const isOwn = found?.id === id && found.isDynamic === isDynamic;
    const history = found !== undefined && (!isDeclared(found) || isOwn) ? found : start(identity);
    Object.assign(history, { id, isDynamic, inputs, options, phase: stored === undefined ? "new" : "kept" });
    this.#set(id, history);
    if (stored !== undefined) {
      [history.entry, history.stored] = stored;
      this.#seen.add(stored[0].id);
      this.#index(stored[0], history);
    }
    return history as History<Inputs, Outputs>;
  }

  /** Call with the result of a `check`. Later calls receive those inputs, so the history is also indexed by them. */
  checked(history: History, [identity, inputs]: Call): void {
    if (history.phase === "kept") Object.assign(history, { checked: inputs });
    this.#index(identity, history);
  }

  /** Call before a `diff`. */
  diff<Inputs, Outputs>(entry: Identity, [identity, news]: Call<Inputs>): DiffStep<Inputs, Outputs> {
    // If a `check` of this run has returned the new inputs, the engine is comparing the program with the state.
    const checked = this.#get(identity, entryKey(identity));
    if (checked !== undefined && isDeclared(checked))
      return { history: this.#index(entry, checked) as History<Inputs, Outputs>, reason: "program" };
    const history = this.of<Inputs, Outputs>(entry);
    // Without a `check`, the caller is a refresh or the replacement of a dependency. Only the latter passes unknown
    // inputs.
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
    // `found` was looked up by the ID and name in the checked inputs. After a rename, another resource can have both at
    // a different driver. If `found` is not waiting for a create, it belongs to that resource, so the ID in the program
    // is used instead.
    const history = found.phase === "new" ? found : (this.#get(identity, identity.id) ?? found);
    return Object.assign(history, { phase: "created" }) as History<Inputs, Outputs>;
  }

  /** Call before a `delete`. */
  delete<Inputs, Outputs>(identity: Identity): DeleteStep<Inputs, Outputs> {
    const history = this.of<Inputs, Outputs>(identity);
    this.#seen.add(identity.id);
    const { phase, plan, entry = identity } = history;
    const isEarly = phase === "condemned" || phase === "new";
    // A failed update can leave a replaced entry beside its successor, and both share this history. The plan of this
    // run's `diff` is about the successor, so it does not apply to the older entry.
    const isPlanned = isEarly || entryKey(entry) === entryKey(identity);
    const planned = isPlanned ? plan?.order : undefined;
    const isForced = isPlanned && plan === undefined && isNew(history);
    if (phase !== "undeclared")
      return { history, removal: isEarly ? "deleteFirst" : "superseded", planned, isForced };
    return { history, removal: this.#mayBeReplaced(identity) ? "unknown" : "removed", planned, isForced };
  }

  /**
   * For a state entry that no `check` has matched: true if its delete may be part of a forced replacement, such as
   * `--replace`, instead of a removal.
   */
  #mayBeReplaced(identity: Identity): boolean {
    // The engine deletes removed resources only after all creates. So a delete that arrives while a create is pending
    // may be the first half of a replacement: for a renamed resource, `--replace` checks the new name and deletes the
    // old name's entry.
    if (this.all(identity.type).some((other) => other.phase === "new")) return true;
    // `--replace` can also give an access a new `lineage`. The old entry and the new resource then share only their
    // resource ID.
    const sameName = this.#get(identity, identity.id);
    return sameName !== undefined && isNew(sameName) && sameName.entry === undefined;
  }

  /** The history of the resource with these checked inputs or this state entry. Starts one if the run has none. */
  of<Inputs = unknown, Outputs = Inputs>(identity: Identity): History<Inputs, Outputs> {
    const history = this.#find(identity) ?? this.#index(identity, start(identity));
    return history as History<Inputs, Outputs>;
  }

  /** True if this run has checked or deleted the state entry with this ID. */
  hasSeen(entry: ResourceId): boolean {
    return this.#seen.has(entry);
  }

  /** The histories of all resources, or of those of one type. A history can appear several times. */
  all<Inputs = unknown>(type?: string): History<Inputs>[] {
    const maps = [this.#histories, ...this.#declared.values()];
    const all = maps.flatMap((map) => [...map.values()]) as History<Inputs>[];
    return type === undefined ? all : all.filter((history) => history.type === type);
  }

  /**
   * Connects a state entry to the ID that it has in the program. Only the plugin can call this, because it receives
   * URNs.
   */
  followAlias(identity: Identity, id: ResourceId): void {
    const history = this.#get(identity, id);
    if (history !== undefined && isNew(history) && history.entry === undefined)
      this.#index(identity, history);
  }

  /**
   * Looks up the history under each key of `identity`, most specific first. Prefers a history that is not `undeclared`.
   */
  #find(identity: Identity): MutableHistory | undefined {
    const found = keysOf(identity).map((key) => this.#get(identity, key));
    // A resource without a `lineage` is also looked up by its resource ID alone. That match is ignored if it was
    // checked against a state entry with another ID, because it is then a renamed resource that has taken over this ID.
    const named = identity.lineage === undefined ? this.#get(identity, identity.id) : undefined;
    if ((named?.entry ?? identity).id === identity.id) found.push(named);
    return (
      found.find((history) => history !== undefined && history.phase !== "undeclared") ?? found.find(Boolean)
    );
  }

  #index(identity: Identity, history: MutableHistory): MutableHistory {
    for (const key of keysOf(identity)) this.#set(key, history);
    return history;
  }

  /**
   * Looks up a key, first among the resources of the same kind as the caller: dynamic, or of the plugin. It then tries
   * all resources, because an alias can move a state entry from one kind to the other.
   */
  #get({ isDynamic }: Identity, key: string): MutableHistory | undefined {
    return this.#declared.get(isDynamic)?.get(key) ?? this.#histories.get(key);
  }

  #set(key: string, history: MutableHistory): void {
    this.#histories.set(key, history);
    if (history.isDynamic !== undefined) this.#declared.get(history.isDynamic)?.set(key, history);
  }
}

function start({ type, id }: Identity): MutableHistory {
  return { type, id, phase: "undeclared", options: {} };
}

function entryKey({ id, name }: Identity): string {
  return canonical([id, name]);
}

/**
 * The keys under which a call's history is stored, most specific first. A lineage that is unknown in a preview is left
 * out, because it would be equal for different accesses.
 */
function keysOf(identity: Identity): string[] {
  const { type, lineage = [] } = identity;
  return [
    entryKey(identity),
    ...lineage.filter((key) => !containsUnknown(key)).map((key) => canonical([type, key])),
  ];
}
