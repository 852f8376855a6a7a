import * as fs from "node:fs";
import * as path from "node:path";
import ts from "typescript";
import type { CommandResult } from "../../../support/stack";

const repository = path.join(__dirname, "..", "..", "..", "..");

/** A user's minimal policy pack, without settings. */
export const plainPack = `import { cosiPolicyPack } from "pulumi-cosi/policy";

cosiPolicyPack("storage");
`;

/**
 * Writes a user's policy pack and an executable that starts it.
 *
 * The CLI calls RunPlugin for a policy pack folder. The language host that this repository builds, the last one
 * published as source, lacks that RPC. The CLI also accepts an executable, so this one does the work of a released
 * host.
 *
 * @param typeChecked Leaves the source in TypeScript. Pulumi then checks its types in every command, which takes seconds.
 * @returns the argument for `--policy-pack`.
 */
export function writePolicyPack(folder: string, source: string, { typeChecked = false } = {}): string {
  fs.mkdirSync(folder, { recursive: true });
  const write = (name: string, text: string, mode = 0o644): string => {
    const file = path.join(folder, name);
    fs.writeFileSync(file, text, { mode });
    return file;
  };
  write("PulumiPolicy.yaml", "runtime: nodejs\nversion: 1.2.3\n");
  const main = typeChecked ? "index.ts" : "index.js";
  write("package.json", JSON.stringify({ version: "1.2.3", main }));
  write(
    main,
    typeChecked
      ? source
      : ts.transpile(source, { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2025 }),
  );
  const modules = path.join(folder, "node_modules");
  if (!fs.existsSync(modules)) fs.symlinkSync(path.join(repository, "node_modules"), modules);
  const start = [
    "#!/bin/sh",
    'cd "$(dirname "$0")" || exit 1',
    'exec node node_modules/@pulumi/pulumi/cmd/run-policy-pack "$1" .',
  ];
  return write("start", `${start.join("\n")}\n`, 0o755);
}

/** Violations as the CLI shows them: level, rule and resource. */
export function violationsIn({ text }: CommandResult): string[] {
  const lines = text.matchAll(/- \[(\w+)\] \[severity: \w+\]\s+([\w-]+)\s+\(([^)]*)\)/g);
  return [...lines].map(([, level, rule, resource]) => `${level} ${rule} ${resource}`).sort();
}
