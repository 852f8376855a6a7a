import { writeBundle } from "./bundle";

/**
 * `load` reads YAML as kubectl does: only the first document counts, and the last value of a key wins, even if that value
 * comes from a merge key. The YAML specification, and so the library's own `mergeTag`, would prefer the explicit key.
 */
const entry = `
  export { KubeConfig } from "@kubernetes/client-node/dist/config.js";
  import { CORE_SCHEMA, loadAll, mapTag } from "js-yaml";
  const addPair = (map, key, value) => {
    if (key !== "<<") return mapTag.addPair(map, key, value);
    for (const source of [value].flat().reverse()) {
      if (!mapTag.identify(source)) return "a merge key needs maps";
      for (const pair of Object.entries(source)) mapTag.addPair(map, ...pair);
    }
    return "";
  };
  const schema = CORE_SCHEMA.withTags({ ...mapTag, addPair });
  export const load = (text) => loadAll(text, { schema, json: true })[0];`;

/** Declarations for the parts that are used. They import nothing, because the library is not shipped. */
const types = `import type { RequestOptions } from "node:https";
export declare class KubeConfig {
  loadFromString(text: string): void;
  applyToHTTPSOptions(options: RequestOptions): Promise<void>;
}
export declare function load(yaml: string): unknown;
`;

/** Modules that the class needs only to create API clients, and the names that it imports from them. */
const leftOut: readonly (readonly [file: RegExp, names: readonly string[]])[] = [
  // One class per Kubernetes kind: a second of CPU and 70 MB to load.
  [/@kubernetes\/client-node\/dist\/gen\/index\.js$/, ["createConfiguration", "ServerConfiguration"]],
  // Used for `fetch`. Our requests use node:https.
  [/node_modules\/undici\/index\.js$/, ["Agent", "ProxyAgent"]],
];

/**
 * Bundles the kubeconfig and authentication code of @kubernetes/client-node, with its dependencies and their
 * licenses. The whole library is 65 MB, and loading it would add a second of CPU time to every Pulumi
 * command.
 */
export function bundleKubeconfig(root: string, folder: string): Promise<void> {
  return writeBundle(root, folder, { entry, types, leftOut });
}
