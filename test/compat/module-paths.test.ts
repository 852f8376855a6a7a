import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import ts from "typescript";
import paths from "./module-paths.json";
import { Checkout } from "./support/checkout";

const modules = Object.entries<string[]>(paths);

describe("module paths that stored states and generated declarations contain", function () {
  this.timeout(120_000);
  let project: string;
  before(() => {
    project = fs.mkdtempSync(path.join(os.tmpdir(), "module-paths-"));
    fs.mkdirSync(path.join(project, "node_modules"));
    fs.symlinkSync(Checkout.current.root, path.join(project, "node_modules", "pulumi-cosi"));
  });
  after(() => {
    fs.rmSync(project, { recursive: true });
  });

  it("resolve at run time", () => {
    for (const [specifier] of modules) assert.match(Checkout.current.resolve(specifier), /\.js$/);
  });

  for (const module of [ts.ModuleKind.CommonJS, ts.ModuleKind.NodeNext]) {
    it(`declare their public types under module ${ts.ModuleKind[module]}`, () => {
      const file = path.join(project, "index.ts");
      const lines = modules.flatMap(([specifier, names]) =>
        names.filter((name) => name !== "provider").map((name) => `export { ${name} } from "${specifier}";`),
      );
      fs.writeFileSync(file, lines.join("\n"));
      const program = ts.createProgram([file], { module, types: [], noLib: true });
      const errors = program.getSemanticDiagnostics(program.getSourceFile(file));
      assert.deepEqual(
        errors.map(({ messageText }) => messageText),
        [],
      );
    });
  }
});
