import type { PropertySpec } from "./types";

/** A resource in a Pulumi schema. */
export interface ResourceSpec {
  description?: string;
  isComponent?: true;
  inputProperties: Record<string, PropertySpec>;
  requiredInputs: string[];
  properties: Record<string, PropertySpec>;
  required: string[];
  /** Earlier types of the resource, whose state Pulumi migrates. */
  aliases?: { type: string }[];
}

/** How a TypeScript resource is exposed to other languages. */
export interface DescribedResource {
  /** Class, and last part of the token. */
  readonly type: string;
  /** The source file of the class and its arguments, relative to the repository. */
  readonly file: string;
  /**
   * Inputs that take a resource in TypeScript and its `reference` output in other languages, with the resource's type.
   */
  readonly references: Readonly<Record<string, string>>;
  /** Input aliases that exist for compatibility. */
  readonly alternativeNames: readonly string[];
  readonly secretInputs: readonly string[];
  readonly secretOutputs: readonly string[];
  /** Whether other resources accept its `reference` output. */
  readonly isReferred: boolean;
}

const none = { references: {}, alternativeNames: [], secretInputs: [], secretOutputs: [], isReferred: false };

/** The plugin's core resources. */
export const describedResources: readonly DescribedResource[] = [
  {
    ...none,
    type: "Driver",
    file: "provider/resources/driver/driver.ts",
    secretInputs: ["environment"],
    isReferred: true,
  },
  {
    ...none,
    type: "Bucket",
    file: "provider/resources/bucket/bucket.ts",
    references: { driver: "Driver" },
    secretOutputs: ["credentials"],
    isReferred: true,
  },
  {
    ...none,
    type: "BucketAccess",
    file: "provider/resources/bucket-access/bucket-access.ts",
    references: { bucket: "Bucket", driver: "Driver" },
    secretInputs: ["existingAccount"],
    secretOutputs: ["credentials", "accessKeyId", "accessSecretKey", "accessToken", "issued", "secretData"],
  },
  {
    ...none,
    type: "Deployment",
    file: "provider/resources/deployment/deployment.ts",
    references: { driver: "Driver" },
    alternativeNames: ["deploymentName", "deploymentContext"],
    isReferred: true,
  },
  {
    ...none,
    type: "DeploymentAccess",
    file: "provider/resources/deployment-access/deployment-access.ts",
    references: { deployment: "Deployment", driver: "Driver" },
    secretInputs: ["existingAccount"],
    secretOutputs: ["credentials"],
  },
];
