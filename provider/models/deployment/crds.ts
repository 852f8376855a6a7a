import type { ConflictingCrd, CustomResourceDefinition } from "../../kubernetes/crd";
import {
  notEmpty,
  column,
  defineCrd,
  object,
  oneOf,
  string,
  stringMap,
  flag,
} from "../../kubernetes/crd-schema";
import { kindsOf } from "./kinds";

const driverName = string("Name that the driver reports.", { ...notEmpty, maxLength: 63 });
const deletionPolicy = oneOf(
  "Whether the backend deployment is retained or deleted with this object: Retain or Delete.",
  ["Retain", "Delete"],
  "Retain",
);

const newOrExisting = {
  rule: "has(self.deploymentClassName) != has(self.existingDeploymentName)",
  message: "exactly one of deploymentClassName and existingDeploymentName must be set",
};

const existingIsRetained = {
  rule: "!has(self.existingDeploymentID) || self.deletionPolicy == 'Retain'",
  message: "deletionPolicy must be Retain when existingDeploymentID is set",
};

/** Recognizes the published CRD of the same name, which requires Git fields. */
const conflictingCrd = (
  field: readonly string[],
  otherField: readonly string[],
  otherScope: ConflictingCrd["otherScope"],
) => ({
  model: "the Deployment Interface (components deployment)",
  otherModel: "the published API (pluralsh/deployment-api)",
  field,
  otherField,
  otherScope,
  remedy: "pass another group, such as deployment.example.com, to deployment.install, or use another cluster",
});

/**
 * DEP-091: the five CRDs, based on the published ones without their Git fields. They also validate objects that
 * this package did not write.
 */
export function crdsFor(group: string): readonly CustomResourceDefinition[] {
  const kinds = kindsOf(group);
  return [
    defineCrd(group, {
      kind: kinds.deployment,
      scope: "Cluster",
      conflictingCrd: conflictingCrd(["status", "deploymentID"], ["spec", "pluralId"], "Cluster"),
      fields: {
        spec: object(
          {
            driverName,
            deploymentClassName: string("Name of the DeploymentClass that the deployment was created from."),
            deploymentRequest: object(
              {
                namespace: string("Namespace of the DeploymentRequest."),
                name: string("Name of the DeploymentRequest."),
                uid: string("UID of the DeploymentRequest. A recreated request does not match."),
              },
              [],
              {
                description: "The bound DeploymentRequest.",
                "x-kubernetes-map-type": "atomic",
              },
            ),
            parameters: stringMap("Parameters of the DeploymentClass, copied at creation."),
            deletionPolicy,
            existingDeploymentID: string(
              "ID of an existing deployment. Absent if the driver created the deployment.",
              notEmpty,
            ),
          },
          ["driverName"],
          { "x-kubernetes-validations": [existingIsRetained] },
        ),
        status: object({
          ready: flag("The deployment exists in the backend."),
          deploymentID: string("Deployment ID that the driver returned."),
        }),
      },
      required: ["spec"],
      columns: [
        column("Driver", ".spec.driverName"),
        column("Policy", ".spec.deletionPolicy"),
        column("Ready", ".status.ready", "boolean"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.deploymentClass,
      scope: "Cluster",
      fields: {
        driverName,
        parameters: stringMap("Parameters for the driver's create call."),
        deletionPolicy,
      },
      required: ["driverName"],
      columns: [column("Driver", ".driverName"), column("Policy", ".deletionPolicy")],
    }),
    defineCrd(group, {
      kind: kinds.deploymentRequest,
      scope: "Namespaced",
      conflictingCrd: conflictingCrd(
        ["spec", "existingDeploymentName"],
        ["spec", "existingBucketName"],
        "Namespaced",
      ),
      fields: {
        spec: object(
          {
            deploymentClassName: string("Name of the DeploymentClass for a new deployment.", notEmpty),
            existingDeploymentName: string(
              "Name of the Deployment object of an existing deployment.",
              notEmpty,
            ),
          },
          [],
          { "x-kubernetes-validations": [newOrExisting] },
        ),
        status: object({
          ready: flag("The deployment is ready for use."),
          deploymentName: string("Name of the Deployment object."),
        }),
      },
      required: ["spec"],
      columns: [
        column("Class", ".spec.deploymentClassName"),
        column("Deployment", ".status.deploymentName"),
        column("Ready", ".status.ready", "boolean"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.deploymentAccess,
      scope: "Namespaced",
      fields: {
        spec: object(
          {
            deploymentRequestName: string("Name of the DeploymentRequest in the same namespace.", notEmpty),
            deploymentAccessClassName: string("Name of the DeploymentAccessClass.", notEmpty),
            credentialsSecretName: string(
              "Name of the Secret that the credentials are written to.",
              notEmpty,
            ),
          },
          ["deploymentRequestName", "deploymentAccessClassName", "credentialsSecretName"],
        ),
        status: object({
          accountID: string("Account ID that the driver returned."),
          accessGranted: flag("The Secret contains valid credentials."),
        }),
      },
      required: ["spec"],
      columns: [
        column("Request", ".spec.deploymentRequestName"),
        column("Secret", ".spec.credentialsSecretName"),
        column("Granted", ".status.accessGranted", "boolean"),
      ],
      selectable: ["spec.deploymentRequestName"],
    }),
    defineCrd(group, {
      kind: kinds.deploymentAccessClass,
      scope: "Cluster",
      fields: {
        driverName,
        authenticationType: oneOf("How workloads authenticate.", ["Key", "IAM"]),
        parameters: stringMap("Parameters for the driver's grant call."),
      },
      required: ["driverName", "authenticationType"],
      columns: [column("Driver", ".driverName"), column("Authentication", ".authenticationType")],
    }),
  ];
}
