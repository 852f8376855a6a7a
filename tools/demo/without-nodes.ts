/** Code to put before a program on a cluster without nodes, where Pulumi would wait for a Deployment's Pods in vain. */
export const withoutNodes = `require("@pulumi/pulumi").runtime.registerStackTransformation(({ type, props, opts }: any) => {
  if (type !== "kubernetes:apps/v1:Deployment") return undefined;
  const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };
  return { props: { ...props, metadata: { ...props.metadata, annotations } }, opts };
});
`;
