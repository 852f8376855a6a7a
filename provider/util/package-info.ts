import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Absolute path of a file in the installed package, given its path from the package root. */
export function packageFile(path: string): string {
  return join(dirname(require.resolve("pulumi-cosi/package.json")), path);
}

export function packageVersion(): string {
  const text = readFileSync(packageFile("package.json"), "utf8");
  return (JSON.parse(text) as { version: string }).version;
}

/** The name that `npm pack` gives this version. Messages name it, because anyone could publish the bare name. */
export function packageTarball(): string {
  return `pulumi-cosi-${packageVersion()}.tgz`;
}
