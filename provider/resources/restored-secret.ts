/*
 * A renamed component keeps the default name of its Secret only while the state has that Secret. If the component is
 * removed and declared again, its aliases show which names it may have had, but not whether it had one of them in this
 * stack. So these checks reject only if something is left of the component (DATA-016).
 */
import { computedName } from "../contracts/fields/naming";
import { listUsedSecrets } from "../keys/secret-users";
import { KubernetesError } from "../kubernetes/kubernetes-error";
import { secretKind } from "../kubernetes/object";
import type { SecretTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import { firstAccountOf, type DriverAccess, type DriverResource } from "../run/resource-id";
import type { History } from "../run/steps";
import { CosiError, withCode } from "../util/errors";
import { belowStack, splitUrn } from "../util/type-token";
import { hasStoredSecret } from "./secret-target";

/** Call for a Secret with a default name and no state. Rejects it if the state has another child from before a rename. */
export async function requireSecretName(ctx: RunContext, component: string): Promise<void> {
  const name = ctx.steps
    .all<DriverAccess>()
    .filter(({ inputs }) => belowStack(inputs?.parent ?? "") === component)
    .flatMap(({ stored }) => (stored === undefined ? [] : firstNameOf(ctx, component, stored)))
    .find((first) => first !== splitUrn(component)[1]);
  if (name !== undefined && !(await hasStoredSecret(ctx, component))) throw lostSecretName(component, name);
}

/**
 * Call before a bucket, a database or a key is created.
 *
 * @param isRestored The store shows that the component has existed.
 */
export async function requireRestorableSecret(
  ctx: RunContext,
  { type, stored, inputs, options }: History<DriverResource>,
  isRestored = false,
): Promise<void> {
  const { __secretTarget: target } = options;
  if (target?.hasDefaultName !== true || stored !== undefined || inputs === undefined) return;
  const component = belowStack(inputs.parent ?? "");
  await requireSecretName(ctx, component);
  const names = formerNamesOf(ctx, component);
  const [oldest] = names;
  if (oldest === undefined || ctx.drivers.of(inputs.driver.seed).isNew === true) return;
  if (await hasStoredSecret(ctx, component)) return;
  const name = (await nameInUse(ctx, target, names)) ?? (isRestored ? oldest : undefined);
  if (name !== undefined) throw lostSecretName(component, name);
  if (!type.endsWith("access")) return;
  const text = `If this restores a removed component whose workloads use its earlier Secret, set ${secretNameInput(oldest)}.`;
  ctx.log.warn("Secret", splitUrn(component)[1], withCode("NameRequired", text));
}

export function secretNameInput(name: string): string {
  return `secretName: ${JSON.stringify(name)}`;
}

/** The other names in the component's aliases. */
function formerNamesOf(ctx: RunContext, component: string): string[] {
  const names = (ctx.state.declared.get(component)?.aliases ?? []).map((alias) => splitUrn(alias)[1]);
  return [...new Set(names)].filter((name) => name !== splitUrn(component)[1]);
}

/** A rotation stores the current name of an access, but its accounts still start with the first one. */
function firstNameOf(ctx: RunContext, component: string, stored: DriverAccess): string {
  const prefixOf = (name = "") => name.replace(/-[0-9a-f]+$/, "");
  const isFirst = (name: string) =>
    prefixOf(computedName("", name, null)) === prefixOf(firstAccountOf(stored));
  return [stored.logicalName, ...formerNamesOf(ctx, component)].find(isFirst) ?? stored.logicalName;
}

/** The name of a missing Secret that Pods still refer to, or of one that the component may have adopted. */
async function nameInUse(
  ctx: RunContext,
  { namespace, adoptSecret = false, ...cluster }: SecretTarget,
  names: readonly string[],
): Promise<string | undefined> {
  const client = await ctx.clusters.connect(cluster);
  try {
    const used = await listUsedSecrets(client, namespace);
    for (const name of names) {
      const exists = (await client.get(secretKind, { namespace, name })) !== undefined;
      if (exists ? adoptSecret : used.includes(name)) return name;
    }
  } catch (error) {
    if (!(error instanceof KubernetesError && error.forbidden)) throw error;
  }
  return undefined;
}

function lostSecretName(component: string, former: string): CosiError {
  const [, name] = splitUrn(component);
  return new CosiError(
    "NameRequired",
    `"${component}" was renamed, and the state no longer has the name of its Secret. To restore the Secret under its ` +
      `first name, set ${secretNameInput(former)}. Otherwise set ${secretNameInput(name)}.`,
  );
}
