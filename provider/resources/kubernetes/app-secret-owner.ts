// The stack id of an app component's Secret derives from its Driver, so a stack has one for each of its Drivers.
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

/** True if the stack wrote the Secret, with any of its Drivers. @param resources The inputs, the state, or both. */
export async function isOwnSecret(
  ctx: RunContext,
  found: KubernetesObject,
  ...resources: readonly (SecretResource | undefined)[]
): Promise<boolean> {
  const known = resources.filter((resource) => resource !== undefined);
  // An adopted Secret keeps its UID when it is released, so the UID in an older state does not prove ownership.
  if (!isAdopted(found) && known.some(({ adopted, uid }) => adopted === true && uid === found.metadata.uid))
    return false;
  if (known.some(({ stack, kubernetes, uid }) => belongsToStack(found, { owner: stack, kubernetes }, uid)))
    return true;
  if (!known.some(({ stack }) => hasOwnerAnnotation(found, stack))) return false;
  const isWriter = (seed: string) => stackIdOfSeed(seed) === stackIdOf(found);
  if (ctx.drivers.seedsWith("settings").some(isWriter)) return true;
  // The Driver is being removed, or no program runs. Its random seed also confirms that the state is the writer's.
  const state = await ctx.state.readUnconfirmed();
  if (state === undefined) {
    const text =
      `another Driver of this stack may have written it. That could not be checked, because ${ctx.state.failure}. ` +
      "If you removed that Driver, declare it again until the update has succeeded.";
    ctx.log.warn("Secret", pathOf(found.metadata), text);
  }
  return state?.driverSeeds().some(isWriter) ?? false;
}
