import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { ProgramError } from "./program-error";
import { withCode } from "../util/errors";
import { packageTarball, packageVersion } from "../util/package-info";
import { readRecord } from "../util/values";
import { startedAs } from "./sdk-workarounds";

/** Pulumi starts programs, plugins and the dynamic provider host in the program's folder. */
const folder = process.cwd();

export interface InstallationProblem {
  /** False if the folder has another version. */
  readonly isMissing: boolean;
  readonly text: string;
}

/** Compares this copy of the package with the one that Pulumi loads the providers from. */
export function installationProblem(): InstallationProblem | undefined {
  const found = versionInFolder("pulumi-cosi");
  const install = `${packageTarball()} there and run: npm install ./${packageTarball()} @pulumi/pulumi`;
  if (found === undefined || versionInFolder("@pulumi/pulumi") === undefined) {
    const missing = found === undefined ? "pulumi-cosi" : "@pulumi/pulumi";
    // In a new checkout of a YAML project, `pulumi install` does not install the project's own package.json.
    const remedy = isListed(missing) ? "Its package.json lists it, so run npm ci there." : `Copy ${install}`;
    return {
      isMissing: true,
      text: `Pulumi loads ${missing} from ${folder}, where it is not installed. ${remedy}`,
    };
  }
  if (found === packageVersion()) return undefined;
  return {
    isMissing: false,
    text: `Pulumi loads pulumi-cosi ${found} from ${folder}, but the component uses ${packageVersion()}. Copy ${install}`,
  };
}

let isChecked = false;

/**
 * Reports an installation problem before Pulumi fails with "Cannot find module". A program only gets a warning,
 * because it may have changed its working directory.
 *
 * @throws RunError in a component package, if the providers cannot be loaded.
 */
export function checkInstallation(resource: string): void {
  if (isChecked) return;
  const role = startedAs();
  const problem = role === undefined ? undefined : installationProblem();
  if (problem !== undefined) {
    const message = withCode("IncompleteInstallation", `${resource}: ${problem.text}`);
    if (problem.isMissing && role === "component package") throw new ProgramError(message);
    void pulumi.log.warn(message);
  }
  isChecked = true;
}

function isListed(name: string): boolean {
  try {
    const manifest = readRecord(JSON.parse(readFileSync(path.join(folder, "package.json"), "utf8")));
    return ["dependencies", "devDependencies"].some((field) => name in readRecord(manifest[field]));
  } catch {
    return false;
  }
}

function versionInFolder(name: string): string | undefined {
  try {
    return String(
      readRecord(createRequire(path.join(folder, "index.js"))(`${name}/package.json`))["version"],
    );
  } catch {
    return undefined;
  }
}
