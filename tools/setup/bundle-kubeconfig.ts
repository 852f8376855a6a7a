import { mkdir, readFile, readdir, writeFile } from "node:fs/promises";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";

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
 *
 * @param folder - Receives `index.js`, `index.d.ts` and `LICENSES.txt`.
 */
export async function bundleKubeconfig(root: string, folder: string): Promise<void> {
  const { metafile } = await build({
    stdin: { contents: entry, resolveDir: root, sourcefile: "kubeconfig.js" },
    absWorkingDir: root,
    outfile: join(folder, "index.js"),
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node22",
    metafile: true,
    legalComments: "none",
    // Node.js keeps module source in memory, at two bytes per character if any character is outside Latin-1.
    minifyWhitespace: true,
    minifySyntax: true,
    logLevel: "error",
    plugins: [leaveOut],
  });
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, "index.d.ts"), types);
  await writeFile(join(folder, "LICENSES.txt"), await licences(root, Object.keys(metafile.inputs)));
}

const leaveOut: Plugin = {
  name: "leave-out",
  setup: (bundler) => {
    for (const [filter, names] of leftOut) {
      const contents = names.map((name) => `export const ${name} = undefined;`).join("\n");
      bundler.onLoad({ filter }, () => ({ contents, loader: "js" }));
    }
    // Under a name that no package can have.
    bundler.onResolve({ filter: /^[a-z]/ }, ({ path }) =>
      isBuiltin(path) ? { path: path.replace(/^(node:)?/, "node:"), external: true } : undefined,
    );
  },
};

/** The license of each bundled package. */
async function licences(root: string, inputs: readonly string[]): Promise<string> {
  const folders = [...new Set(inputs.flatMap(packageFolder))].filter((folder) => !folder.endsWith("/undici"));
  const texts = await Promise.all(folders.sort().map((folder) => licence(join(root, folder))));
  return texts.join(`\n${"-".repeat(80)}\n\n`);
}

function packageFolder(input: string): string[] {
  const folder = /^(?:.*\/)?node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input)?.[0];
  return folder === undefined ? [] : [folder];
}

async function licence(folder: string): Promise<string> {
  const { name, version, license } = JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as {
    name: string;
    version: string;
    license: string;
  };
  const file = (await readdir(folder)).find((entry) => /^licen[cs]e(\.|-|$)/i.test(entry));
  if (file === undefined) throw new Error(`${name}, which is a part of the bundle, has no licence file`);
  return `${name} ${version} (${license})\n\n${await readFile(join(folder, file), "utf8")}`;
}
