import { readdirSync } from "node:fs";

/** The test commands. Each tier includes the ones before it. */
export const tiers = ["test:unit", "test", "test:full"] as const;
export type Tier = (typeof tiers)[number];

/**
 * Files in an `integration` folder belong to `test`, all others to `test:unit`. These are the exceptions, as folders
 * and files below test/. The most specific entry wins.
 */
export const exceptions: Readonly<Record<Exclude<Tier, "test:unit">, readonly string[]>> = {
  test: [
    // They need curl and tar.
    "tools/toolchain",
    // With the Pulumi CLI. The lifecycles of the other models that are not frozen are `program` or `lifecycle` in their folders.
    ...within("integration/apps/app-bucket", "program service-account"),
    ...within("integration", "cli/review/review packaging/install recovery/kills/basic"),
    ...within("integration/examples", "quickstart readme"),
    ...within("integration/programs", "engine-steps languages/yaml plugin/replace-with policy-pack/policy"),
  ],
  "test:full": [
    // They need Go.
    "integration/models/controller-mode/real-operator",
    ...within("integration/drivers/third-party", "cosi-client cosi-driver"),
    // It needs the other S3 clients.
    "integration/apps/clients/others",
    // They need Azurite or a node.
    ...within("integration", "drivers/third-party/azure apps/pods"),
    // They need PgBouncer, or other PostgreSQL servers.
    ...within("integration/drivers/postgres", "pgbouncer upgrade"),
    // Exhaustive fault matrices and conformance runs.
    ...within("integration/drivers", "postgres/conformance postgres/crashes s3/accounts s3/conformance"),
    ...within("integration/kubernetes/faults", "api-faults unavailable-server"),
    "integration/models/objectbucket/killed",
    // It starts many driver processes.
    "cli/conformance/driver-process",
    // The slow tests of the frozen models.
    ...within("integration/drivers/s3", "cosi-2020-02 cosi-2020-07"),
    ...within("integration/models/cosi-2020-02", "calls examples interrupted program"),
    ...within("integration/models/cosi-2020-07", "calls examples failures interrupted many program"),
    ...within("integration/models/cosi-2020-07", "races resource-name"),
    // They start their own API servers.
    ...within("integration/models", "cosi-2020-02/crds cosi-2020-07/crds objectstorage/crds"),
    "integration/models/objectbucket/crd-installation",
    // On SeaweedFS, most recoveries wait five seconds for eventual consistency.
    "integration/stores/interruptions",
    // Each test starts a store, and one waits a minute for it.
    "integration/stores/settings-servers",
    // They run the Pulumi CLI or a package manager many times.
    "integration/apps/app-bucket/previews",
    ...within("compat/integration", "older-releases other-stacks"),
    ...within("integration", "cli packaging programs sequences/cli"),
    ...within("integration/deletion", "delete delete-non-empty forced-replacement late-retain"),
    ...within("integration/deletion", "policy-changes replace retained-buckets reverts"),
    ...within("integration/drivers/configuration", "changed-contract connections guarded-program"),
    ...within("integration/drivers/configuration", "rejected-create two-stores wrong-endpoint"),
    "integration/drivers/in-cluster/example",
    ...within("integration/examples", "models recipes task-pages without-cluster"),
    ...within("integration/kubernetes", "explicit-provider list-growth newer-provider"),
    ...within("integration/models", "both-2020-models controller-mode/program"),
    ...within("integration/models/deployment", "classes-by-name drift examples static without-cluster"),
    ...within("integration/models/objectbucket", "adopted-program class-program contracts endpoints"),
    "integration/models/objectbucket/storage-class",
    ...within("integration/models/objectstorage", "components create many named-claims"),
    ...within("integration/recovery", "failed-create failing-claims failing-driver interrupt kills state"),
    ...within("integration/recovery/drift", "deleted-access deleted-bucket edited-objects"),
    ...within("integration/recovery/drift", "foreign-objects lost-objects"),
    ...within("integration/rotation", "access-changes continue-on-error program"),
    ...within("integration/stores", "bench conformance plain-program pulumi settings-program"),
    ...within("integration/tools", "bench demo pulumi-environment root-project soak"),
  ],
};

function within(folder: string, names: string): string[] {
  return names.split(" ").map((name) => `${folder}/${name}`);
}

/** The first tier that runs a file, given by its path from the repository root. */
export function tierOf(file: string): Tier {
  const parts = file.replace(/\.test\.ts$/, "").split("/");
  for (let end = parts.length; end > 1; end--) {
    const entry = parts.slice(1, end).join("/");
    if (exceptions.test.includes(entry)) return "test";
    if (exceptions["test:full"].includes(entry)) return "test:full";
  }
  return parts.includes("integration") ? "test" : "test:unit";
}

/** The files that a command runs, as paths from the repository root. */
export function testFiles(tier: Tier): string[] {
  return readdirSync(__dirname, { recursive: true, encoding: "utf8" })
    .map((file) => `test/${file}`)
    .filter((file) => file.endsWith(".test.ts") && tiers.indexOf(tierOf(file)) <= tiers.indexOf(tier))
    .sort();
}
