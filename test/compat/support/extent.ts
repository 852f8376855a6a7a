import { Fixtures, type StackName } from "./fixtures";

/** What runs for a stack on real servers. In addition, previews.test.ts previews every stack in process. */
export interface Extent {
  /**
   * - `preview` uses the CLI.
   * - `refresh` uses the CLI, and includes `status`. The preview that follows it runs in process.
   * - `second preview` runs that preview, and the one after an update, with the CLI instead.
   * - `destroy` and `update` each start from the recorded state, on {@link engine}.
   */
  readonly steps: readonly ("preview" | "refresh" | "second preview" | "destroy" | "update")[];
  /** The simulated engine cannot run the plugin's resources. */
  readonly engine: "cli" | "simulated";
}

/** What `test:full` runs for each stack that `test:integration` does not refresh. */
export const everyStep: Extent = {
  steps: ["preview", "refresh", "second preview", "destroy", "update"],
  engine: "cli",
};

const changes = ["refresh", "destroy", "update"] as const;

/** The stacks of earlier releases that have a format of their own, or that users upgrade from. */
const olderStacks: Readonly<Record<string, Extent>> = {
  "0.1.0 complete": { steps: ["destroy"], engine: "cli" },
  // Only the engine chooses the plugin for a state that names an older version.
  "0.2.0 plugin": { steps: ["preview"], engine: "cli" },
  // These two hold the first format of waiting keys.
  "0.4.0 apps": { steps: changes, engine: "simulated" },
  "0.4.0 controller": { steps: ["destroy"], engine: "simulated" },
  // Its adopted Secret has no digests, and its accounts have no lineage.
  "0.5.0 apps": { steps: ["destroy"], engine: "simulated" },
  // Its adopted Secret does not say when the user's own key was replaced.
  "0.6.0 apps": { steps: ["destroy"], engine: "simulated" },
  // Users upgrade from this release.
  "0.12.0 apps": { steps: ["preview", "destroy"], engine: "cli" },
};

/** How far `test:integration` runs a stack. */
export function extentOf(version: string, name: StackName, newest = Fixtures.all().at(-1)?.version): Extent {
  if (version !== newest) return olderStacks[`${version} ${name}`] ?? { steps: [], engine: "cli" };
  // These have only dynamic resources, and the apps stack takes the same types through the CLI.
  if (name === "minio" || name === "garage" || name === "ceph")
    return { steps: changes, engine: "simulated" };
  // These add only rare formats to the types of the other stacks, so `test:full` runs their other steps.
  if (name === "histories" || name === "moved") return { steps: ["destroy"], engine: "simulated" };
  return { steps: ["preview", ...changes], engine: name === "controller" ? "simulated" : "cli" };
}
