// DATA-019: no update moves an application to an empty bucket or database, unless `cosi:leaveData` has that move.
import { decideDeletion } from "../deletion/decision";
import { gatherFacts } from "../deletion/facts";
import { pathOf } from "../kubernetes/object";
import { settingsOf, storedCluster, type KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import type { EmptyData, MoveNotes, NewData, Outline, SecretName } from "../run/data-moves";
import type { DataGraph, SecretUse, StoredData } from "../run/stored-data";
import { aliasInError, type FormerName } from "../util/alias-option";
import { CosiError, revert, step } from "../util/errors";
import { select } from "../util/select";
import { childUrn, describeUrn, splitUrn } from "../util/type-token";
import { containsUnknown, isUnknown, readRecord, sameValue } from "../util/values";

/** What shows that an application would move to new data. */
export interface Evidence extends Partial<Pick<Outline, "consumers" | "packages" | "secrets">> {
  /** Accesses that the consumers still use, and whose own `check` stops a move. The consumers do not leave their data. */
  readonly checkedAccesses?: readonly string[];
}

/**
 * Call after the `check` of a resource with data. Only a new resource reads the state.
 *
 * @param empty `undefined` if the resource adopts its data.
 * @param stored The notes in its state. `undefined` if the `check` had no state.
 * @returns The notes to store.
 * @throws CosiError if the resource takes the place of data that the program no longer declares.
 */
export async function checkData(
  ctx: RunContext,
  outline: Outline,
  empty: EmptyData | undefined,
  stored: MoveNotes | undefined,
): Promise<MoveNotes> {
  const [urn = ""] = outline.urns;
  const isNew = stored === undefined;
  const accepted = isNew ? ctx.moves.leaveData.predecessorsOf([empty?.name, splitUrn(urn)[1]]) : [];
  const left = [...new Set([...ctx.moves.leftFor(urn), ...accepted])];
  const isUnchecked =
    empty !== undefined &&
    (isNew || stored.isUnchecked === true) &&
    (await checkNewData(ctx, { ...empty, outline, exists: !isNew }));
  return {
    ...(outline.isLate === true && { isLate: true }),
    ...(isUnchecked && { isUnchecked }),
    ...(left.length > 0 && { left }),
  };
}

/** @returns True if the plugin has to check the resource's consumers when they are registered. */
async function checkNewData(ctx: RunContext, data: NewData): Promise<boolean> {
  const { urns, consumers, packages = [], secrets, withUnknownAlias = [], isInPlugin = false } = data.outline;
  const own = data.secretName === undefined ? [] : [{ name: data.secretName }];
  if (consumers.length + secrets.length + own.length === 0 && !isInPlugin) return false;
  const skip = (cause: string | undefined) => {
    const text = `skipped the check that no application moves to this new, empty ${data.noun}, because ${cause}.`;
    ctx.log.warn("resource", describeUrn(urns[0] ?? ""), text);
    return data.exists;
  };
  const graph = (await ctx.state.read())?.data();
  if (graph === undefined) return skip(ctx.state.failure);
  // It is being replaced, which `diff` has decided, or the user has asked for that with a flag.
  if (!data.exists && urns.some((urn) => graph.hasData(urn))) return false;
  // An alias has no effect once its resource is in the state, and Pulumi has already resolved this resource's own.
  const mayBeRenamed = withUnknownAlias.some((urn) => urn !== urns[0] && !graph.hasData(urn));
  if (mayBeRenamed && graph.all().some((old) => wouldLeave(ctx, graph, data, old)))
    return skip("another new resource has an alias that is secret or not known yet");
  rejectMove(ctx, graph, data, { consumers, packages, secrets: [...secrets, ...own] });
  const isUnchecked = isInPlugin && graph.all().some((old) => wouldLeave(ctx, graph, data, old));
  if (isUnchecked) ctx.moves.recordUnchecked(data);
  return isUnchecked;
}

/** @throws CosiError if the state connects one of these Secrets or consumers with data that would be left behind. */
export function rejectMove(
  ctx: RunContext,
  graph: DataGraph,
  data: NewData,
  { consumers = [], packages = [], secrets = [], checkedAccesses = [] }: Evidence,
): void {
  const kept = graph.usedBy(checkedAccesses);
  const mayLeave = (old: StoredData) => !kept.includes(old) && !graph.isWithin(old, packages);
  const moves = [
    ...secrets.flatMap((secret) => movesOfSecret(graph, data, secret)),
    ...consumers.flatMap((urns) =>
      graph
        .usedBy(urns)
        .filter(mayLeave)
        .map((old) => ({ old, user: describeUrn(urns[0] ?? "") })),
    ),
  ].filter(({ old }) => wouldLeave(ctx, graph, data, old));
  // If a component moves with several buckets, each keeps its name.
  const move = moves.find(({ old }) => nameOf(old) === resourceName(data)) ?? moves[0];
  if (move !== undefined) throw moveError(ctx, data, move.old, move.user);
}

function movesOfSecret(graph: DataGraph, data: NewData, { namespace = data.namespace, name }: SecretName) {
  if (namespace === undefined) return [];
  return graph
    .secretsAt(namespace, name)
    .filter((use) => !isOtherCluster(use, data.cluster))
    .flatMap((use) => use.data.map((old) => ({ old, user: `Secret ${pathOf({ namespace, name })}` })));
}

function isOtherCluster(
  { outputs }: Pick<SecretUse, "outputs">,
  cluster: KubernetesTarget | null | undefined,
): boolean {
  if (!cluster) return false;
  const { clusterUid, settings } = storedCluster(outputs);
  if (clusterUid !== null && typeof cluster.clusterUid === "string" && !isUnknown(cluster.clusterUid))
    return clusterUid !== cluster.clusterUid;
  // A preview leaves the decision about an unknown cluster to the update.
  if (containsUnknown([cluster.kubeconfig, cluster.context]) || isUnknown(cluster)) return true;
  return settings !== undefined && settings !== settingsOf(cluster);
}

/** True if `old` leaves the program, and a move from it to the new data has to stop. */
function wouldLeave(ctx: RunContext, graph: DataGraph, data: NewData, old: StoredData): boolean {
  const { moves } = ctx;
  if (old.id === null || old.noun !== data.noun) return false;
  if (moves.isDeclared("urn", old.urn) || moves.isDeclared("id", old.id)) return false;
  // The program may still declare it, later in this run.
  if (old.notes.isLate === true && data.outline.isLate !== true) return false;
  const { name, seed = old.seed } = data;
  const isSameData = (name === old.name && seed === old.seed) || isSameClaim(data, old);
  if (isSameData || isUnknown(name) || (typeof name === "string" && old.notes.left?.includes(name)))
    return false;
  const action = removalOf(ctx, old);
  return action === "reject" || (action === "retain" && !isAccepted(ctx, graph, data, old));
}

/** An alias leaves a claim's first component in its annotation, so the revert of that rename gets the same claim again. */
function isSameClaim({ claim, namespace, cluster }: NewData, { stored }: StoredData): boolean {
  const outputs = readRecord(stored);
  const place = select(outputs, ["name", "resource", "namespace"]);
  return (
    claim !== undefined && sameValue(place, { ...claim, namespace }) && !isOtherCluster({ outputs }, cluster)
  );
}

/** A move is a replacement that the program has not declared as one, so `protectData` applies. */
function removalOf(ctx: RunContext, old: StoredData) {
  return decideDeletion(gatherFacts(ctx, old, { isReplaced: true })).action;
}

/** If an application moves to several new buckets at once, the configuration needs to name only one of them. */
function isAccepted({ moves }: RunContext, graph: DataGraph, data: NewData, old: StoredData): boolean {
  const isNewResource = (name: string) =>
    moves.isDeclared("name", name) &&
    !graph.all().some((other) => nameOf(other) === name && moves.isDeclared("urn", other.urn));
  return moves.leaveData
    .successorsOf([old.id, old.name])
    .some((name) => name === data.name || name === resourceName(data) || isNewResource(name));
}

function moveError(ctx: RunContext, data: NewData, old: StoredData, user: string): CosiError {
  const { noun, outline, exists } = data;
  const [urn = ""] = outline.urns;
  const [id, former, subject] = [old.id ?? "", describeUrn(old.urn), describeUrn(urn)];
  const isDeleted = removalOf(ctx, old) === "reject";
  const alias = aliasFor(old, urn);
  // Pulumi ignores an alias once the new name is in the state.
  const isLate = exists || (ctx.moves.hasCreated && ctx.moves.unchecked.has(urn));
  const when = isLate ? "revert the change and run pulumi up. Then repeat the change, and " : "";
  const sentences = [
    `${user} would move from the ${noun} ${id} to a new, empty one. The program no longer declares ` +
      `${former}${former === subject ? " under its former parent" : ""}, which has the data, and ${subject} takes its place.`,
    isDeleted ? `The deletion policy may then delete ${id}.` : "",
    alias
      ? step(`If you renamed or moved the resource, ${when}add ${aliasInError(alias)} to ${subject}.`, {
          do: "addAlias",
          urn,
          former: old.urn,
          alias,
        })
      : "",
    `To adopt the ${noun}${alias ? " instead" : ""}, ${data.adoption(id, old.name ?? id)}.`,
    isDeleted
      ? step(
          `To start empty, first apply the policy Retain or protectData: false to ${former}, in a separate update.`,
          { do: "unprotectFirst", urn: old.urn },
        )
      : ctx.moves.leaveData.advice(id, resourceName(data)),
  ];
  return new CosiError(isDeleted ? "DataProtected" : "DataLeftBehind", sentences);
}

/** The option that makes the resource with this URN the owner of the old data. An alias cannot change the type. */
function aliasFor(old: StoredData, urn: string): FormerName | undefined {
  const [[oldTypes, oldName], [types, name]] = [splitUrn(old.urn), splitUrn(urn)];
  const type = types.split("$").at(-1) ?? "";
  if (childUrn(old.parent, type, oldName) !== old.urn) return undefined;
  const isTopLevel = oldTypes === type;
  return {
    ...(oldName !== name && { name: oldName }),
    ...(oldTypes !== types && { parent: isTopLevel ? null : old.parent }),
  };
}

function nameOf({ urn }: StoredData): string {
  return splitUrn(urn)[1];
}

function resourceName({ outline }: NewData): string {
  return splitUrn(outline.urns[0] ?? "::")[1];
}

/** A replacement that would give a resource a new, empty bucket or database. */
export interface EmptyReplacement {
  /** Names the resource, such as `AppBucket photos`. */
  readonly subject: string;
  readonly noun: string;
  /** The inputs or options that cause the replacement. */
  readonly causes: readonly string[];
  /** The ID of the old data, followed by its other names. */
  readonly old: readonly [string, ...unknown[]];
  /** The name of the new data, if it is known in advance. */
  readonly name: string | null | undefined;
  /** The resource's name in the program, followed by its name in the state. */
  readonly resourceNames: readonly [string, ...string[]];
  /** The edit with which the resource keeps its data through the change, as an instruction. */
  readonly adoption: string | undefined;
}

/** Call from `diff`, if the old data is retained. @throws CosiError unless the move is a return or is configured. */
export function rejectEmptyReplacement({ moves }: RunContext, replacement: EmptyReplacement): void {
  const { subject, noun, causes, old, name, resourceNames, adoption } = replacement;
  if (moves.wasLeft(name) || moves.leaveData.accepts(old, [name, ...resourceNames])) return;
  const isDistinct = typeof name === "string" && !isUnknown(name) && !old.includes(name);
  throw new CosiError("DataLeftBehind", [
    `The change to ${causes.join(", ")} would move ${subject} from the ${noun} ${old[0]} to a new, empty one. No data is copied.`,
    revert(`To keep using the data, revert the change${adoption === undefined ? "" : `, or ${adoption}`}.`),
    moves.leaveData.advice(old[0], isDistinct ? name : resourceNames[0]),
  ]);
}
