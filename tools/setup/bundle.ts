import { readFile, readdir, writeFile } from "node:fs/promises";
import { isBuiltin } from "node:module";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";

export interface Bundle {
  /** An ES module that exports the bundle's members. */
  readonly entry: string;
  /** The declarations of those members. */
  readonly types: string;
  /** Modules to replace with empty ones, and the names that are imported from each. */
  readonly leftOut?: readonly (readonly [file: RegExp, names: readonly string[]])[];
}

/**
 * Bundles libraries and their dependencies into one CommonJS module.
 *
 * @param folder - Receives `index.js`, `index.d.ts` and `LICENSES.txt`.
 */
export async function writeBundle(
  root: string,
  folder: string,
  { entry, types, leftOut = [] }: Bundle,
): Promise<void> {
  const { metafile } = await build({
    stdin: { contents: entry, resolveDir: root, sourcefile: "entry.js" },
    absWorkingDir: root,
    outfile: join(folder, "index.js"),
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node26",
    metafile: true,
    legalComments: "none",
    // Node.js keeps module source in memory, at two bytes per character if any character is outside Latin-1.
    minifyWhitespace: true,
    minifySyntax: true,
    logLevel: "error",
    plugins: [leaveOut(leftOut)],
  });
  const bundled = Object.keys(metafile.inputs).filter((input) => !leftOut.some(([file]) => file.test(input)));
  await writeFile(join(folder, "index.d.ts"), types);
  await writeFile(join(folder, "LICENSES.txt"), await licences(root, bundled));
}

function leaveOut(leftOut: NonNullable<Bundle["leftOut"]>): Plugin {
  return {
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
}

/** The license of each bundled package. */
async function licences(root: string, inputs: readonly string[]): Promise<string> {
  const folders = [...new Set(inputs.flatMap(packageFolder))];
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
