import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { provideBuildah } from "../../../tools/local/buildah";
import { writeArchive } from "../../../tools/local/node/images";
import { provideContainerRuntime } from "../../../tools/local/node/runtime-programs";
import { pack, runProgram } from "./installed-package";
import { reachableRegistry } from "./registry";

/** Builds the tarball's Containerfile with buildah, and returns the path of a Docker archive in `folder`. */
export async function buildDriverImage(name: string, folder: string): Promise<string> {
  const [context, policy, archive] = [
    join(folder, "context"),
    join(folder, "policy.json"),
    join(folder, "driver.tar"),
  ];
  fs.mkdirSync(context);
  const { file } = await pack(context);
  execFileSync("tar", ["-xzf", file, "package/Containerfile"], { cwd: folder });
  // The only image that is read is the local base.
  fs.writeFileSync(policy, JSON.stringify({ default: [{ type: "insecureAcceptAnything" }] }));
  const buildah = await provideBuildah();
  const { code, text } = await runProgram(
    buildah.path,
    [
      ...["--storage-driver=vfs", `--root=${join(folder, "storage")}`, `--runroot=${join(folder, "run")}`],
      ...["build", "--isolation=chroot", `--signature-policy=${policy}`],
      `--build-arg=BASE_IMAGE=docker-archive:${await baseImage(folder)}`,
      `--file=${join(folder, "package", "Containerfile")}`,
      `--tag=docker-archive:${archive}:${name}`,
      context,
    ],
    { cwd: folder, env: { ...process.env, TMPDIR: folder } },
  );
  assert.equal(code, 0, text);
  return archive;
}

/** In place of `node:26-slim`, because tests pull no image: BusyBox, and this machine's Node.js and npm. */
async function baseImage(folder: string): Promise<string> {
  const { busybox } = (await provideContainerRuntime()).programs;
  const npm = fs.realpathSync(execFileSync("sh", ["-c", "command -v npm"], { encoding: "utf8" }).trim());
  const launcher = join(folder, "npm");
  fs.writeFileSync(launcher, '#!/bin/sh\nexec node /npm/bin/npm-cli.js "$@"\n', { mode: 0o755 });
  const authorities = process.env["NODE_EXTRA_CA_CERTS"];
  const commands = ["sh", "tar", "rm", "mkdir", "chown", "chmod", "ln", "test"];
  return writeArchive(folder, {
    name: "localhost/node:1",
    command: [process.execPath],
    files: {
      ...Object.fromEntries(commands.map((command) => [`/bin/${command}`, busybox])),
      "/usr/bin/env": busybox,
      "/bin/npm": launcher,
      "/npm": dirname(dirname(npm)),
      ...(authorities !== undefined && { "/ca.pem": authorities }),
    },
    env: {
      PATH: "/usr/local/bin:/bin",
      npm_config_registry: await reachableRegistry(folder),
      ...(authorities !== undefined && { NODE_EXTRA_CA_CERTS: "/ca.pem" }),
    },
  });
}
