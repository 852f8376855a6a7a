import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { errorText } from "../../../provider/util/error-text";
import { buildPackage } from "../../../tools/setup/build-package";
import { ToolUnavailableError } from "../../../tools/toolchain/toolchain";
import { Checkout } from "./checkout";
import { Fixtures } from "./fixtures";

/**
 * Builds a release from its commit, with this checkout's dependencies.
 *
 * @throws ToolUnavailableError if git cannot read the commit.
 */
export async function buildRelease(version: string, folder: string): Promise<Checkout> {
  const repository = Checkout.current.root;
  const commit = fs.readFileSync(path.join(new Fixtures(version).folder, "commit"), "utf8").trim();
  const root = path.join(folder, version);
  fs.mkdirSync(path.join(root, ".setup"), { recursive: true });
  const archive = path.join(root, ".setup", "release.tar");
  try {
    execFileSync("git", ["archive", "--output", archive, commit], { cwd: repository, stdio: "pipe" });
  } catch (error) {
    const { stderr } = error as { stderr?: Buffer | null };
    throw new ToolUnavailableError(
      { name: "the commits of older releases", remedy: "clone the whole history" },
      `Cannot read the commit ${commit} of release ${version}. If the clone is shallow, run ` +
        `"git fetch --unshallow". git failed with: ${stderr?.toString().trim() ?? errorText(error)}`,
    );
  }
  execFileSync("tar", ["-xf", archive], { cwd: root });

  const [own, modules] = [path.join(repository, "node_modules"), path.join(root, "node_modules")];
  linkEntries(own, modules, ["@pulumi", "pulumi-cosi"]);
  linkEntries(path.join(own, "@pulumi"), path.join(modules, "@pulumi"), ["pulumi"]);
  // The SDK loads the providers, so a link to it would load those of this checkout.
  fs.cpSync(path.join(own, "@pulumi", "pulumi"), path.join(modules, "@pulumi", "pulumi"), {
    recursive: true,
  });
  fs.symlinkSync("..", path.join(modules, "pulumi-cosi"));

  // The type check takes most of a build, and changes no code.
  const configuration = path.join(root, "tsconfig.build.json");
  const text = fs.readFileSync(configuration, "utf8");
  fs.writeFileSync(configuration, text.replace('"declaration": true', '"noCheck": true'));
  await buildPackage(root, () => undefined);
  return new Checkout(root);
}

function linkEntries(from: string, to: string, except: readonly string[]): void {
  fs.mkdirSync(to);
  for (const name of fs.readdirSync(from).filter((entry) => !except.includes(entry)))
    fs.symlinkSync(path.join(from, name), path.join(to, name));
}
