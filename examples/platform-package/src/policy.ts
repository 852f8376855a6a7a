/** Where a stack runs. */
export type Environment = "production" | "development";

/** Acme's rules for the buckets of an environment. */
interface EnvironmentPolicy {
  readonly deletionPolicy: "Retain" | "Delete";
  /** Prevents deletion of the claim. */
  readonly protect: boolean;
}

export const environments: Readonly<Record<Environment, EnvironmentPolicy>> = {
  production: { deletionPolicy: "Retain", protect: true },
  development: { deletionPolicy: "Delete", protect: false },
};

/** The sizes available to teams. */
export type Size = "small" | "large";

/** Parameters of the driver, by size. */
export const sizes: Readonly<Record<Size, Readonly<Record<string, string>>>> = {
  small: { maxSize: "10G" },
  large: { maxSize: "1T", versioning: "true" },
};

/** Values of the driver's `accessMode` parameter. */
export const accessModes = { "read-write": "rw", "read-only": "ro" } as const;

/** Name of a class that all teams share. */
export const className = (what: string, prefix = "acme"): string => `${prefix}-${what}`;

/** Name of a claim. The prefix identifies the team. */
export const claimName = (team: string, bucket: string): string => `${team}-${bucket}`;

/** Names of the Secrets, the same in every environment. */
export const secretNames = {
  "read-write": (bucket: string): string => `${bucket}-bucket`,
  "read-only": (bucket: string): string => `${bucket}-bucket-reader`,
} as const;
