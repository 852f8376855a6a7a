// DATA-016: an alias renames a resource in the state even if the update fails. The revert is then a rename without an
// alias: Pulumi creates the resource and deletes the renamed one. Only the state shows this before anything changes.
import { fieldAt, stringAt } from "../kubernetes/fields";
import { RejectedError } from "../kubernetes/kubernetes-error";
import { describe, type KubernetesKind, type ObjectReference } from "../kubernetes/object";
import type { RunContext } from "../run/context";
import { aliasInError } from "../util/alias-option";
import { CosiError } from "../util/errors";
import { belowStack, childUrn, isOwnComponentUrn, isOwnDynamicType, splitUrn } from "../util/type-token";
import { readRecord } from "../util/values";
import type { Aliased } from "./aliased";
import { decodeState } from "./state-properties";

/** A resource as the user declares it: a component, or else a core resource. */
interface Rename {
  /** Its first URN, below the stack. */
  readonly createdAs: string;
  /** Its complete URN in the state. */
  readonly current: string;
  /** The name of its object. */
  readonly name: string | null;
}

/**
 * Call before a new resource resumes an object that has its component's annotation. An alias leaves that annotation
 * unchanged, so the return to the first name looks like the rerun of an interrupted create.
 */
export async function rejectRevertedRename(
  ctx: RunContext,
  kind: KubernetesKind,
  object: ObjectReference & { readonly owner: string; readonly resource: string },
): Promise<void> {
  const { owner, resource } = object;
  const renamed = (await renamesIn(ctx, owner, resource)).find(
    ({ createdAs, name }) => createdAs === resource && name === object.name,
  );
  if (renamed === undefined) return;
  throw new RejectedError(
    "ForeignObject",
    `${describe(kind, object)} was not changed. ${explain(renamed, resource)}`,
  );
}

/** Call for a resource without a state. After the return to a later name, it would get a new, empty bucket. */
export async function rejectMissingAlias(
  ctx: RunContext,
  { stack, urn, aliases, namesNewData }: Aliased,
): Promise<void> {
  for (const alias of aliases) ctx.state.aliases.add(alias);
  if (!namesNewData) return;
  const renamed = (await renamesIn(ctx, stack, urn)).find(
    ({ createdAs, current }) => aliases.includes(createdAs) && belowStack(current) !== urn,
  );
  if (renamed === undefined) return;
  throw new CosiError(
    "DataProtected",
    `${explain(renamed, urn)} To start without its data, remove the existing aliases instead.`,
  );
}

function explain({ createdAs, current }: Rename, urn: string): string {
  const [type, name] = splitUrn(belowStack(current));
  // The reverted program may not have the parent any more.
  const option = type === splitUrn(urn)[0] ? aliasInError({ name }) : `aliases: [${JSON.stringify(current)}]`;
  return (
    `An earlier update renamed "${createdAs}" to "${belowStack(current)}", which Pulumi would now delete. ` +
    `To revert the rename, add ${option} to "${urn}".`
  );
}

async function renamesIn(ctx: RunContext, stack: string, subject: string): Promise<Rename[]> {
  const entries = await ctx.state.resources(stack);
  if (entries === undefined)
    ctx.log.warn(
      "resource",
      subject,
      "skipped the check for a reverted rename, because `pulumi stack export` failed.",
    );
  return (entries ?? []).flatMap((entry) => {
    const [type, parent] = [stringAt(entry, "type") ?? "", stringAt(entry, "parent") ?? ""];
    if (!isOwnDynamicType(type)) return [];
    const inputs = decodeState(readRecord(fieldAt(entry, "inputs")));
    const [firstParent, firstName] = [stringAt(inputs, "parent"), stringAt(inputs, "logicalName")];
    const isChild = isOwnComponentUrn(parent);
    const first = isChild
      ? (stringAt(inputs, "resource") ?? firstParent)
      : firstName && childUrn(firstParent ?? "", type, firstName);
    const current = isChild ? parent : (stringAt(entry, "urn") ?? "");
    const createdAs = belowStack(first ?? current);
    const isContinued = ctx.state.aliases.has(belowStack(current));
    return isContinued || createdAs === belowStack(current)
      ? []
      : [{ createdAs, current, name: stringAt(inputs, "name") }];
  });
}
