import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { runProgram } from "./installed-package";

/** The development dependencies of `pulumi new typescript`. */
export const templateDependencies = ["typescript@^5.0.0", "@types/node@^18"];

/** The options of that template that affect type checking. It has no `skipLibCheck`. */
const compilerOptions = {
  target: "es2020",
  module: "nodenext",
  strict: true,
  noImplicitReturns: true,
  noFallthroughCasesInSwitch: true,
};

/** Uses inputs with fixed values. `Extract` finds a literal only if the type lists it, as editors need. */
const fixedValues = `
import type * as pulumi from "@pulumi/pulumi";
import type { BucketAccessClassArgs, BucketClaimArgs, BucketClassArgs } from "pulumi-cosi/objectstorage";

type Item<T> = T extends (infer Each)[] ? Each : never;
export const protocol: Extract<Item<BucketClaimArgs["protocols"]>, "S3"> = "S3";
export const policy: Extract<BucketClassArgs["deletionPolicy"], "Delete"> = "Delete";
export const type: Extract<BucketAccessClassArgs["authenticationType"], "IAM"> = "IAM";

declare const text: string;
declare const output: pulumi.Output<string>;
declare const list: pulumi.Output<string[]>;
export const plain: Partial<BucketClaimArgs & BucketAccessClassArgs>[] = [
  { protocols: [text, output], deletionPolicy: text, authenticationType: text },
  { protocols: list, deletionPolicy: output, authenticationType: output },
];
`;

/** Runs `tsc --noEmit` with the template's options on the project's index.ts and on every entry of the package. */
export async function assertTypeChecks(project: string): Promise<void> {
  const file = (name: string) => path.join(project, name);
  const { exports } = JSON.parse(fs.readFileSync(file("node_modules/pulumi-cosi/package.json"), "utf8")) as {
    exports: object;
  };
  const entries = Object.keys(exports).filter((key) => /^\.(\/[\w-]+)?$/.test(key));
  assert.ok(entries.length >= 8);
  const imports = entries.map((key, index) => `export * as entry${index} from "pulumi-cosi${key.slice(1)}";`);
  fs.writeFileSync(file("entries.ts"), [...imports, fixedValues].join("\n"));
  const compiler = file("node_modules/typescript/bin/tsc");
  // The program must not load the declarations whose errors are ignored below.
  const own = await runProgram(process.execPath, [compiler, "--listFilesOnly"], { cwd: project });
  assert.equal(own.code, 0, own.text);
  assert.match(own.text, /\/pulumi-cosi\//);
  assert.doesNotMatch(own.text, /\/@pulumi\/policy\//);
  // Every command checks these files again. The providers' types would double their number; `--explainFiles` shows the import.
  assert.doesNotMatch(own.text, /\/pulumi-cosi\/dist\/(gen\/|provider\/run\/context)/);
  // Older templates have `commonjs`, which cannot import JSON.
  for (const module of ["nodenext", "commonjs"]) {
    const config = { compilerOptions: { ...compilerOptions, module }, files: ["index.ts", "entries.ts"] };
    fs.writeFileSync(file("tsconfig.entries.json"), JSON.stringify(config));
    const args = [compiler, "--noEmit", "-p", "tsconfig.entries.json"];
    const { text } = await runProgram(process.execPath, args, { cwd: project });
    // The declarations of @pulumi/policy itself need skipLibCheck. Only the policy entry imports them.
    const errors = text
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith("node_modules/@pulumi/policy/"));
    assert.deepEqual(errors, [], module);
  }
}

export function writeTemplateConfig(project: string): void {
  fs.writeFileSync(
    path.join(project, "tsconfig.json"),
    JSON.stringify({ compilerOptions, files: ["index.ts"] }),
  );
}
