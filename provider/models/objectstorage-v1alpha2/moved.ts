import type { KubernetesObject } from "../../kubernetes/object";

/** `import-claims --to v1alpha2` gives each claim and access the UID of the v1alpha1 object that it continues. */
export const movedFromAnnotation = "pulumi-cosi/moved-from";

/** The page with the steps of the move. */
export const moveSteps = "docs/cosi-upgrade.md";

export function movedFrom(object: KubernetesObject | undefined): string | undefined {
  return object?.metadata.annotations?.[movedFromAnnotation];
}

export const refreshAfterMove = `Run \`pulumi up --refresh\`, or \`pulumi refresh\` before a destroy (${moveSteps}).`;
