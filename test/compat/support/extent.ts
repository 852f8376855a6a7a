import { Fixtures, type StackName } from "./fixtures";

/**
 * Which of a stack's steps run with the CLI: none, only the preview, only the destroy, all but the previews, or all.
 * previews.test.ts previews every stack in process.
 */
export type Extent = "none" | "preview" | "destroy" | "changes" | "whole";

/** How far `test:integration` runs a stack. `test:full` runs the stacks that it neither refreshes nor updates. */
export function extentOf(version: string, name: StackName, releases = Fixtures.all()): Extent {
  // The engine plans the same steps for each store, so MinIO's stack stands for these two.
  if (version === releases.at(-1)?.version) return name === "garage" || name === "ceph" ? "changes" : "whole";
  // They hold the first format of waiting keys.
  if (version === "0.4.0" && name === "apps") return "changes";
  if (version === "0.4.0" && name === "controller") return "destroy";
  // Its adopted Secret has no digests, and its accounts have no lineage.
  if (version === "0.5.0" && name === "apps") return "destroy";
  // Its adopted Secret does not say when the user's own key was replaced.
  if (version === "0.6.0" && name === "apps") return "destroy";
  if (version !== releases.find((fixtures) => fixtures.has(name))?.version) return "none";
  if (name === "complete") return "destroy";
  // Only the engine chooses the plugin for a state that names an older version.
  return name === "plugin" ? "preview" : "none";
}
