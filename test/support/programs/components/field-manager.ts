/**
 * A custom resource's server-side apply field manager, or `undefined` if @pulumi/kubernetes picks a random
 * one.
 */
export function fieldManagerOf({ inputs }: { readonly inputs: Record<string, unknown> }): unknown {
  const { annotations } = inputs["metadata"] as { annotations: Record<string, unknown> };
  return annotations["pulumi.com/patchFieldManager"];
}
