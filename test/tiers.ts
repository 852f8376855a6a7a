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
    ...within("integration", "app-bucket/program app-bucket/service-account end-to-end/quickstart"),
    ...within("integration", "kills/basic plugin/replace-with policy/policy published/install review/review"),
  ],
  "test:full": [
    // They need Go.
    "integration/controller/real-operator",
    "integration/independent/caller",
    "integration/independent/driver-s3",
    "integration/languages/sdks",
    // It needs the other S3 clients.
    "integration/applications/others",
    // They need Azurite or a node.
    ...within("integration", "azure pods"),
    // Exhaustive fault matrices and conformance runs.
    ...within(
      "integration",
      "drivers-s3/accounts faults/absent-server faults/api-faults objectbucket/killed",
    ),
    ...within("integration", "conformance drivers-postgres/conformance drivers-postgres/crashes"),
    // It starts many driver processes.
    "conformance/driver-process",
    // The slow tests of the frozen models.
    ...within("integration/cosi-2020-02", "calls examples interrupted program"),
    ...within(
      "integration/cosi-2020-07",
      "calls examples failures interrupted many program races resource-name",
    ),
    ...within("integration/drivers-s3", "cosi-2020-02 cosi-2020-07"),
    // They start their own API servers.
    ...within("integration/kubernetes", "definitions cosi-2020-02/definitions cosi-2020-07/definitions"),
    "integration/objectbucket/own-definitions",
    // On SeaweedFS, most recoveries wait five seconds for eventual consistency.
    "integration/stores/interruptions",
    // Each test starts a store, and one waits a minute for it.
    "integration/stores/settings-servers",
    // They run the Pulumi CLI or a package manager many times.
    "compat/integration/other-stacks",
    ...within("cases/integration", "interrupt upgrade wrong-endpoint"),
    ...within("integration", "bench ci demo end-to-end graph kills plugin policy previews published"),
    ...within(
      "integration",
      "pulumi-environment resource-options review root-project soak story two-proposals",
    ),
    ...within("integration", "controller/program retention/late-retain retention/programs sequences/cli"),
    "integration/retention/reverts",
    ...within("integration/deployment", "bare by-hand examples static"),
    "integration/driver-pod/example",
    "integration/examples/models",
    ...within("integration/driver-config", "guarded-program rejected-create two-stores"),
    ...within("integration/kubernetes", "components list-growth objectbucket/storage-class"),
    ...within("integration/objectbucket", "adopted-program class-program contracts endpoints import-claims"),
    ...within("integration/stores", "bench conformance plain-program pulumi settings-program"),
    ...within("integration/workflows", "access-removed create delete delete-non-empty drift drift-foreign"),
    ...within("integration/workflows", "failed replace rotation-continued rotation-program"),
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
