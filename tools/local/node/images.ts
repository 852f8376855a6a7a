import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { cp, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";

import { createRunFolder } from "../run-folder";

const run = promisify(execFile);

/** A container image that is built from local files. */
export interface Image {
  /** Such as `localhost/web:1`. */
  readonly name: string;
  /** The path of a local program, and its arguments. The image has it in /bin, with its libraries. */
  readonly command: readonly [program: string, ...args: string[]];
  /** The paths of local files and folders, by their path in the image. */
  readonly files?: Readonly<Record<string, string>>;
  readonly env?: Readonly<Record<string, string>>;
}

/** Imports an image, or the Docker archive at a path, into containerd. */
export async function importImage(ctr: string, socket: string, image: Image | string): Promise<void> {
  const { path: folder, remove } = await createRunFolder("image");
  try {
    const archive = typeof image === "string" ? image : await writeArchive(folder, image);
    await run(ctr, ["--address", socket, "--namespace", "k8s.io", "images", "import", archive]);
  } finally {
    await remove();
  }
}

/** Writes a Docker archive with one layer into a folder, and returns its path. */
export async function writeArchive(folder: string, image: Image): Promise<string> {
  const [program, ...args] = image.command;
  const entrypoint = `/bin/${basename(program)}`;
  const layer = await writeLayer(folder, {
    [entrypoint]: program,
    ...(await librariesOf(program)),
    ...image.files,
  });
  const env = { PATH: "/bin", LD_LIBRARY_PATH: "/lib", ...image.env };
  const config = {
    os: "linux",
    architecture: process.arch === "x64" ? "amd64" : process.arch,
    config: { Entrypoint: [entrypoint, ...args], Env: Object.entries(env).map((entry) => entry.join("=")) },
    rootfs: { type: "layers", diff_ids: [layer] },
  };
  const manifest = [{ Config: "config.json", RepoTags: [image.name], Layers: ["layer.tar"] }];
  await writeFile(join(folder, "config.json"), JSON.stringify(config));
  await writeFile(join(folder, "manifest.json"), JSON.stringify(manifest));
  await run("tar", ["-cf", "image.tar", "manifest.json", "config.json", "layer.tar"], { cwd: folder });
  return join(folder, "image.tar");
}

/** @returns the digest of layer.tar. */
async function writeLayer(folder: string, files: Readonly<Record<string, string>>): Promise<string> {
  const [root, layer] = [join(folder, "root"), join(folder, "layer.tar")];
  // Copies, because tar fails if another process links to a file that it is reading.
  for (const [path, source] of Object.entries(files))
    await cp(source, join(root, path), { recursive: true, dereference: true });
  await run("tar", ["-chf", layer, "--owner=0", "--group=0", "--mode=a+rX", "-C", root, "."]);
  const hash = createHash("sha256");
  await pipeline(createReadStream(layer), hash);
  return `sha256:${hash.digest("hex")}`;
}

/** The loader and the shared libraries of a program, by their path in an image. */
export async function librariesOf(program: string): Promise<Record<string, string>> {
  // ldd fails for a static program.
  const { stdout } = await run("ldd", [program]).catch(() => ({ stdout: "" }));
  const found = [...stdout.matchAll(/^\s*(?:(\S+) => )?(\/\S+) \(/gm)];
  return Object.fromEntries(
    found.map(([, name, path = ""]) => [
      name === undefined || name.startsWith("/") ? (name ?? path) : `/lib/${name}`,
      path,
    ]),
  );
}
