/** How one resource of the TypeScript package is told to other languages. */
export interface DescribedResource {
  /** Class, and last part of the token. */
  readonly type: string;
  /** File of class and arguments, from the repository. */
  readonly file: string;
  /** Inputs of which TypeScript takes a resource, and the others its output `reference`: by the resource's type. */
  readonly references: Readonly<Record<string, string>>;
  /** Inputs that are a second name of another one, for programs that exist. */
  readonly alternativeNames: readonly string[];
  readonly secretInputs: readonly string[];
  readonly secretOutputs: readonly string[];
  /** Other resources take what this one's output `reference` tells. */
  readonly isReferred: boolean;
}

const none = { references: {}, alternativeNames: [], secretInputs: [], secretOutputs: [], isReferred: false };

/** All of them. */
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
