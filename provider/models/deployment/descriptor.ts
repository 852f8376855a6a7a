import type { ModelDescriptor } from "../descriptor";

export const descriptor: ModelDescriptor = {
  module: "deployment",
  folder: "deployment",
  storedName: "deployment-v1alpha1:",
  group: "platform.plural.sh",
  components: {
    DeploymentClass: { role: "class" },
    DeploymentAccessClass: { role: "class" },
    Deployment: { role: "static", repeatsChild: true },
    DeploymentRequest: { role: "claim" },
    DeploymentAccess: { role: "access" },
  },
  resources: { "cosi/deployment:RequestBinding": {} },
  kinds: {
    DeploymentClass: { deletionPolicy: ["deletionPolicy"], driver: ["driverName"] },
    DeploymentAccessClass: { driver: ["driverName"] },
    Deployment: {
      deletionPolicy: ["spec.deletionPolicy"],
      existing: ["spec.existingDeploymentID"],
      driver: ["spec.driverName"],
    },
    DeploymentRequest: { className: ["spec.deploymentClassName"] },
    DeploymentAccess: {
      className: ["spec.deploymentAccessClassName"],
      secretNamespace: ["metadata.namespace"],
      secretRequires: ["spec.credentialsSecretName"],
    },
  },
};
