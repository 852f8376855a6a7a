import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import ts from "typescript";
import paths from "./module-paths.json";
import { Checkout } from "./support/checkout";
import { Fixtures } from "./support/fixtures";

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

describe("the provider paths that state stores", () => {
  const { root, manifest } = Checkout.current;
  const isListed = (specifier: string): boolean => specifier.replace("pulumi-cosi", ".") in manifest.exports;
  const sources = fs
    .readdirSync(path.join(root, "provider"), { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map((file) => ({
      name: file.slice(0, -3),
      text: fs.readFileSync(path.join(root, "provider", file), "utf8"),
    }));
  const providers = sources
    .filter(({ text }) => /^export const provider\b/m.test(text))
    .map(({ name }) => name);

  it("are listed in package.json and lead to a provider, for every release", () => {
    const stored = new Set(Fixtures.all().flatMap((fixtures) => fixtures.providers()));
    assert.ok(stored.size >= 23);
    for (const specifier of stored) {
      assert.ok(isListed(specifier), `${specifier} is not listed in "exports"`);
      const file = path.relative(path.join(root, "dist", "provider"), Checkout.current.resolve(specifier));
      assert.ok(
        providers.includes(file.slice(0, -3)),
        `${specifier} leads to ${file}, which has no provider`,
      );
    }
  });

  it("are listed in package.json for every provider of this build", () => {
    const targets = Object.values(manifest.exports);
    assert.deepEqual(
      providers.filter((name) => !targets.includes(`./dist/provider/${name}.js`)),
      [],
    );
    // A resource that names its provider's current file would resolve through the wildcard entry.
    const named = providers.filter((name) => sources.some(({ text }) => text.includes(`"${name}"`)));
    assert.deepEqual(
      named.filter((name) => !isListed(`pulumi-cosi/provider/${name}`)),
      [],
    );
  });
});
