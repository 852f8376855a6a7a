import { Fixtures, type StackName } from "./fixtures";

/** Which of a stack's tests run with the CLI: none, the preview, the preview and the destroy, or all of them. */
export type Extent = "none" | "preview" | "destroy" | "whole";

/** How far `test:integration` runs a stack. `test:full` runs every stack whole. */
export function extentOf(version: string, name: StackName, releases = Fixtures.all()): Extent {
  if (version === releases.at(-1)?.version) return "whole";
  // They hold the first format of waiting keys.
  if (version === "0.4.0" && name === "apps") return "whole";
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
