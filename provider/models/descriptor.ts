/**
 * Describes a model's resources to `review`, `graph` and the policy pack. Descriptors are plain data, so that a policy
 * pack starts without loading the gRPC and Kubernetes clients. Register a new one in descriptors.ts.
 */
export interface ModelDescriptor {
  /** The folder in components/, and the middle part of the type tokens `cosi:<module>:<Name>`. */
  readonly module: string;
  /** The folder in provider/models/. Providers load `createModel(group)` from its model.ts on first use. */
  readonly folder: string;
  /** The model's name in the state. If it ends with a colon, the API group follows. */
  readonly storedName: string;
  /** The default API group. */
  readonly group: string;
  /** Components by name. */
  readonly components: Readonly<Record<string, ComponentDescriptor>>;
  /** Dynamic resources by type token, without the prefix `pulumi-nodejs:dynamic/`. */
  readonly resources: Readonly<Record<string, ResourceDescriptor>>;
  /** Kubernetes kinds, as `@pulumi/kubernetes` writes them. */
  readonly kinds: Readonly<Record<string, Fields>>;
  /** Matches the provisioners of the StorageClasses that belong to this model. */
  readonly provisioners?: RegExp;
  /** Prefix of the stored model name, if the last access to a shared bucket deletes the bucket. */
  readonly sharedBucketModel?: string;
}

/** The parts of a stack, in dependency order. `static` is an object that refers to an existing bucket. */
export const roles = [
  "driver",
  "class",
  "static",
  "claim",
  "bucket",
  "access",
  "secret",
  "workload",
] as const;
export type Role = (typeof roles)[number];

export interface ComponentDescriptor {
  /** @default none: it is not drawn */
  readonly role?: Role;
  /** The kind of its Kubernetes object. @default the component's name */
  readonly kind?: string;
  /** The object repeats the inputs of a dynamic child, so policies only check the child. */
  readonly repeatsChild?: true;
  /** The input that sets the deletion policy. @default "deletionPolicy" */
  readonly policyInput?: string;
}

export interface ResourceDescriptor {
  /** Its node in a graph. @default none: it is part of its component's node */
  readonly node?: { readonly role: Role; readonly kind: string };
  /** The backend objects that are created and deleted with it. */
  readonly manages?: "data" | "account";
  /** It writes its component's Kubernetes object. */
  readonly writesObject?: true;
  /** It writes the Secret that workloads read, with the credentials of an access or of a sibling bucket. */
  readonly writesSecret?: "access" | "bucket";
  /** Set if the cluster's controller provisions it. `deletionPolicy` and `driverName` are then outputs. */
  readonly controlled?: {
    /** Parameters that the controller applies in place. */
    readonly parameters?: readonly string[];
    /** The name of the Secret that workloads read. The first path that is set applies. */
    readonly secretName?: readonly string[];
  };
  readonly fields?: Fields;
}

/** Dotted paths of the properties that matter. Every path that is present is checked. */
export interface Fields {
  readonly deletionPolicy?: readonly string[];
  /** A deletion policy that defaults to `Delete`. */
  readonly deletesByDefault?: readonly string[];
  /** The ID of an existing bucket or deployment. */
  readonly existing?: readonly string[];
  readonly driver?: readonly string[];
  /** The driver of an access's bucket, used if the access names none. */
  readonly targetDriver?: readonly string[];
  readonly className?: readonly string[];
  readonly settings?: readonly string[];
  readonly dropOnDelete?: readonly string[];
  readonly additionalBuckets?: readonly string[];
  /** The parameters of a grant. */
  readonly accessParameters?: readonly string[];
  readonly anonymousMode?: readonly string[];
  /** An S3 bucket policy in JSON. */
  readonly bucketPolicy?: readonly string[];
  /** The namespace that receives credentials. */
  readonly secretNamespace?: readonly string[];
  /** The ServiceAccount that gets access without credentials. */
  readonly serviceAccount?: readonly string[];
  /** Credentials are only written if one of these is set. @default they always are */
  readonly secretRequires?: readonly string[];
}
