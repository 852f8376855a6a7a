/**
 * The parts of our errors which say that credentials or a kubeconfig are absent. `pulumi-cosi status` looks for them,
 * because the cause may be an ESC environment, whose variables it does not receive.
 */
export const environmentTexts = {
  noCredentials: "missing from the environment",
  noCluster: "No cluster is configured",
  noKubeconfigFile: "does not exist on this machine",
} as const;
