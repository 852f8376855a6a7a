// Proves that a Secret belongs to this stack. Stacks in two backends can have the same name, so the Secret's
// annotations have a stack ID besides the stack's name. That ID derives from the random seed of the component's Driver,
// so a stack with several Drivers has several IDs.
import { isAdopted } from "../../kubernetes/adoption";
import type { DataObjectContent } from "../../kubernetes/data-object-format";
import { formerSecretsAnnotation } from "../../kubernetes/names";
import { pathOf, type KubernetesObject } from "../../kubernetes/object";
import {
  belongsToStack,
  componentAnnotations,
  hasOwnerAnnotation,
  stackIdOf,
  stackIdOfSeed,
} from "../../kubernetes/ownership";
import type { KubernetesTarget } from "../../kubernetes/target";
import type { RunContext } from "../../run/context";
import type { AppSecretInputs } from "./app-secret";

interface SecretResource {
  readonly stack: string;
  readonly kubernetes: KubernetesTarget | null;
  readonly uid?: string | null;
  readonly adopted?: boolean;
}

/** The content to write, with the annotations that prove its owner. */
export function contentOf({ stack, kubernetes, resource, ...content }: AppSecretInputs): DataObjectContent {
  const ownership = componentAnnotations({ owner: stack, kubernetes, resource });
  // A rotation needs the list before Pulumi has passed the Secret's state to the provider, so the Secret carries it too.
  const { __formerSecrets: former } = content;
  const annotations = {
    ...content.annotations,
    ...ownership,
    ...(former && { [formerSecretsAnnotation]: former }),
  };
  return { ...content, annotations };
}

/**
 * True if this stack wrote the Secret. The component may have used another of the stack's Drivers then.
 *
 * @param resources The Secret's inputs, its stored outputs, or both.
 */
export async function isOwnSecret(
  ctx: RunContext,
  found: KubernetesObject,
  ...resources: readonly (SecretResource | undefined)[]
): Promise<boolean> {
  const known = resources.filter((resource) => resource !== undefined);
  // A matching UID normally proves ownership. But a Secret that the component adopted and has since released keeps its
  // UID, so an older state would still claim it. Its missing adoption record shows that it is no longer ours.
  if (!isAdopted(found) && known.some(({ adopted, uid }) => adopted === true && uid === found.metadata.uid))
    return false;
  if (known.some(({ stack, kubernetes, uid }) => belongsToStack(found, { owner: stack, kubernetes }, uid)))
    return true;
  if (!known.some(({ stack }) => hasOwnerAnnotation(found, stack))) return false;
  const isWriter = (seed: string) => stackIdOfSeed(seed) === stackIdOf(found);
  if (ctx.drivers.seedsWith("settings").some(isWriter)) return true;
  // The Secret has this stack's name, but the ID of no Driver in the program. Its Driver may be one that this update
  // removes, or no program is running, so look in the state. That may be another stack's state, but a matching random
  // seed rules this out.
  const state = await ctx.state.readUnconfirmed();
  if (state === undefined) {
    const text =
      `another Driver of this stack may have written it. That could not be checked, because ${ctx.state.failure}. ` +
      "If you removed that Driver, declare it again until the update has succeeded.";
    ctx.log.warn("Secret", pathOf(found.metadata), text);
  }
  return state?.driverSeeds().some(isWriter) ?? false;
}
