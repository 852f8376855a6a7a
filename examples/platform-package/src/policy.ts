/** Where a stack runs. */
export type Environment = "production" | "development";

/** Acme's rules for the buckets of an environment. */
interface EnvironmentPolicy {
  readonly deletionPolicy: "Retain" | "Delete";
  /** Prevents deletion of the bucket's resource. */
  readonly protect: boolean;
}

export const environments: Readonly<Record<Environment, EnvironmentPolicy>> = {
  production: { deletionPolicy: "Retain", protect: true },
  development: { deletionPolicy: "Delete", protect: false },
};

/** The quota of each size that teams can choose. */
export const sizes = { small: "10G", large: "1T" } as const;

export type Size = keyof typeof sizes;

export const defaultSize: Size = "small";

/** The driver's `accessMode` for each kind of key. */
export const accessModes = { "read-write": "rw", "read-only": "ro" } as const;

export type Access = keyof typeof accessModes;

/** Name of a class that all teams share. */
export const className = (what: Size | Access): string => `acme-${what}`;

/** Name of a bucket from a driver. It is unique in the store, so it includes the stack. */
export const bucketName = (team: string, stack: string, bucket: string): string =>
  `acme-${team}-${stack}-${bucket}`;

/** Names of the Secrets, the same in every environment. */
export const secretNames = {
  "read-write": (bucket: string): string => `${bucket}-bucket`,
  "read-only": (bucket: string): string => `${bucket}-bucket-reader`,
} as const;
