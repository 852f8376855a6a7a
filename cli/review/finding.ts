/** The categories, most severe first. */
export const categories = [
  "data-loss",
  "orphaned-data",
  "workload-disrupted",
  "protection-lowered",
  "access-widening",
  "quota-tightened",
  "credential-left",
  "credential-revoked",
  "credential-rotated",
  "credential-minted",
] as const;

export type Category = (typeof categories)[number];

export const headings: Readonly<Record<Category, string>> = {
  "data-loss": "Data loss",
  "orphaned-data": "Orphaned data",
  "workload-disrupted": "Disrupted workloads",
  "protection-lowered": "Reduced protection",
  "access-widening": "Wider access",
  "quota-tightened": "Tighter quotas",
  "credential-left": "Orphaned credentials",
  "credential-revoked": "Revoked credentials",
  "credential-rotated": "Rotated credentials",
  "credential-minted": "New credentials",
};

/** One effect of a change. Contains no secrets. */
export interface Finding {
  readonly category: Category;
  /** Type and logical name, such as `Bucket photos`. */
  readonly resource: string;
  readonly urn: string;
  readonly what: string;
  readonly why: string;
  readonly driver: string;
  /** Name of the bucket, deployment, account or class, or `<kind>/<name>` of a workload, as `--allow` accepts it. */
  readonly object: string;
  /** The name in the program of the access whose key gets wider rights on the bucket or database in `object`. */
  readonly access?: string;
  /** The deletion policy, if it is relevant and visible. */
  readonly policy?: string;
  /** `<namespace>/<name>` of the Secret with the credentials, if there is one. */
  readonly secret?: string;
  /** Set if workloads move away from the data in `object`. Accepting the loss of that data also accepts the move. */
  readonly leavesData?: true;
}

/** A finding without the resource that it belongs to. */
export type Effect = Pick<Finding, "category" | "what" | "why" | "policy">;

/** A finding with the context that its reader needs. */
export interface ReportedFinding extends Finding {
  /** The resource in the program, such as `AppBucket photos`. `resource` may be one of its children. */
  readonly declaredAs: string;
  /** The store's host and port, or its region at Amazon S3, if the preview shows it. */
  readonly store?: string;
  /** Set on the first finding of a removed resource that resembles an added one. */
  readonly rename?: Rename;
}

/** The alias that would keep a renamed or moved resource. */
export interface Rename {
  /** The added resources that may be the removed one. */
  readonly to: readonly string[];
  /** The resource option, in TypeScript. */
  readonly option: string;
  /** The same option in Python. Present if the program uses the plugin. */
  readonly pythonOption?: string;
}
