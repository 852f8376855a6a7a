import { valueAt } from "../../policy/resources/properties";
import { contractNames } from "../../provider/contracts/contract";
import { traitsOf } from "../../provider/contracts/traits";
import type { Role } from "../../provider/models/descriptor";
import { plannedOutcome, retainingOption, storedOutcome } from "../review/deletion";
import type { PlannedState } from "../review/preview";
import { isAdopted, isGuestAccess } from "../review/resources";
import type { GraphResource } from "./resources";

/** The effect of deleting a resource. */
export interface Deletion {
  readonly effect: "deletes-data" | "revokes" | "removes" | "keeps" | "nothing";
  /** For example `DELETES the bucket (deletionPolicy Delete)`. */
  readonly text: string;
}

export interface DeletedResource {
  readonly state: PlannedState;
  /** True for new inputs, in which an omitted policy has its default value. */
  readonly isPlanned: boolean;
  /** URNs deleted in the same operation. */
  readonly deleted: ReadonlySet<string>;
}

/** @param noun `bucket`, `database` or `deployment`. */
export function describeDeletion(role: Role, resource: DeletedResource, noun: string): Deletion {
  const option = retainingOption(resource.state, resource.deleted);
  if (option !== undefined) return { effect: "keeps", text: `retained (option ${option})` };
  switch (role) {
    case "bucket":
      return bucketDeletion(resource, noun);
    case "access":
      return accountDeletion(resource.state);
    case "driver":
      return { effect: "nothing", text: "removed from state" };
    default:
      return { effect: "removes", text: "deleted" };
  }
}

function bucketDeletion({ state, isPlanned }: DeletedResource, noun: string): Deletion {
  const contract = contractNames.find((name) => name === valueAt(state.inputs, "driver.contract"));
  const prefix = traitsOf(contract)?.grantsAtCreate === true ? "revokes its account, " : "";
  const contents = valueAt(state.inputs, "settings.emptyOnDelete") === true ? " and its objects" : "";
  const keeps = (why: string): Deletion => ({ effect: "keeps", text: `${prefix}keeps the ${noun} (${why})` });
  switch (isPlanned ? plannedOutcome(state) : storedOutcome(state)) {
    case "deleted":
      return {
        effect: "deletes-data",
        text: `DELETES the ${noun}${contents} (deletionPolicy Delete)`,
      };
    case "unreadable":
      return {
        effect: "deletes-data",
        text: `MAY DELETE the ${noun} (deletionPolicy is not shown)`,
      };
    case "adopted":
      return keeps("it existed before");
    case "kept":
      return keeps("deletionPolicy Retain");
  }
}

function accountDeletion(state: PlannedState): Deletion {
  if (isAdopted(state)) return { effect: "keeps", text: "keeps the account (it existed before)" };
  if (isGuestAccess(state)) {
    const text = "revokes the account, MAY DELETE the bucket (if last binding)";
    return { effect: "deletes-data", text };
  }
  return { effect: "revokes", text: "revokes the account" };
}

/**
 * Returns the destroy step of each URN, starting at 1.
 *
 * Pulumi's `ScheduleDeletes` deletes each resource as late as possible, so the step follows from its longest
 * dependency chain. Resources of one step are deleted in parallel, after the previous step has finished.
 */
export function deleteSteps(resources: readonly GraphResource[]): ReadonlyMap<string, number> {
  const byUrn = new Map(resources.map((resource) => [resource.urn, resource]));
  const children = Map.groupBy(resources, ({ parent }) => parent);
  const positions = new Map(resources.map(({ urn }, index) => [urn, index]));
  /** A dependency on a component, other than the parent, includes the children that precede the dependent. */
  const dependenciesOf = ({ urn, parent, dependsOn }: GraphResource): string[] =>
    dependsOn.flatMap((other) => {
      const inside = other !== parent && byUrn.get(other)?.isComponent ? (children.get(other) ?? []) : [];
      const earlier = inside.filter((child) => (positions.get(child.urn) ?? 0) < (positions.get(urn) ?? 0));
      return [other, ...earlier.map((child) => child.urn)];
    });
  const depths = new Map<string, number>();
  const depthOf = (urn: string): number => {
    const known = depths.get(urn);
    if (known !== undefined) return known;
    // Guards against cycles in a hand-edited state.
    depths.set(urn, 0);
    const resource = byUrn.get(urn);
    const dependsOn = (resource === undefined ? [] : dependenciesOf(resource)).filter((other) =>
      byUrn.has(other),
    );
    const depth = Math.max(-1, ...dependsOn.map(depthOf)) + 1;
    depths.set(urn, depth);
    return depth;
  };
  const all = resources.map(({ urn }) => [urn, depthOf(urn)] as const);
  const deepest = all.reduce((most, [, depth]) => Math.max(most, depth), 0);
  return new Map(all.map(([urn, depth]) => [urn, deepest - depth + 1]));
}
