import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { publint } from "publint";
import { formatMessage } from "publint/utils";
import { provideConsumers } from "../../../tools/consumers/provide-consumers";
import { runProgram, type Tarball } from "../../support/packaging/installed-package";
import { consumerWith, publishedPackage, type Consumer } from "../../support/packaging/consumer";
import { entries } from "../../support/packaging/programs";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const repository = path.join(__dirname, "..", "..", "..");
const sdk = "@pulumi/pulumi";

/** The API model of each entry point that has one. */
const models: readonly string[] = Object.keys(entries)
  .map((entry) => path.posix.basename(entry))
  .filter((name) => name !== "pulumi-cosi" && name !== "core");

describe("the package's entry points, installed from its tarball", function () {
  this.timeout(600_000);
  let folder: string;
  let installed: string;
  let tarball: Tarball;
  let consumer: Consumer;

  before(async function () {
    await skipIfUnavailable(this, "package managers", provideConsumers());
    consumer = await consumerWith("npm", "~5.9.3");
    folder = consumer.folder;
    installed = path.join(folder, "node_modules", "pulumi-cosi");
    tarball = (await publishedPackage()).tarball;
  });

  const run = async (file: string, source: string): Promise<string> => {
    fs.writeFileSync(path.join(folder, file), source);
    const { code, text } = await runProgram(process.execPath, [file], { cwd: folder });
    assert.equal(code, 0, text);
    return text.trim();
  };

  const known = new Map<string, readonly string[]>();

  /** Files loaded by an entry point, relative to node_modules. */
  const loadedBy = async (entry: string): Promise<readonly string[]> => {
    const found = known.get(entry) ?? (await load(entry));
    known.set(entry, found);
    return found;
  };

  const load = async (entry: string): Promise<string[]> => {
    const script = path.join(repository, "tools", "loaded.mjs");
    const { code, text, stdout } = await runProgram(process.execPath, [script, entry], { cwd: folder });
    assert.equal(code, 0, text);
    const { bytes } = JSON.parse(stdout) as { bytes: Record<string, number> };
    return Object.keys(bytes).map((file) => file.replace(/^.*?\/node_modules\//, ""));
  };

  it("resolve from CommonJS and ECMAScript modules", async () => {
    const all = Object.entries(entries);
    const functions = all.map(() => "function").join("\n");
    const required = all.map(([entry, name]) => `console.log(typeof require("${entry}").${name});`);
    assert.equal(await run("a.cjs", required.join("\n")), functions);
    const imported = all.map(
      ([entry, name], index) =>
        `import { ${name} as C${index} } from "${entry}"; console.log(typeof C${index});`,
    );
    assert.equal(await run("a.mjs", imported.join("\n")), functions);
  });

  it("have types under bundler and legacy Node module resolution", async () => {
    const source = Object.entries(entries)
      .map(
        ([entry, name], index) =>
          `import { ${name} as C${index} } from "${entry}";\nexport type T${index} = C${index};`,
      )
      .join("\n");
    fs.writeFileSync(path.join(folder, "types.ts"), source);
    const tsc = path.join(folder, "node_modules", ".bin", "tsc");
    for (const [module, resolution] of [
      ["commonjs", "node10"],
      ["esnext", "bundler"],
    ]) {
      const args = ["--noEmit", "--strict", "--target", "es2022", "--skipLibCheck"];
      const modules = ["--module", module ?? "", "--moduleResolution", resolution ?? ""];
      const { code, text } = await runProgram(tsc, [...args, ...modules, "types.ts"], { cwd: folder });
      assert.equal(code, 0, `${resolution ?? ""}: ${text}`);
    }
  });

  it("load no dependency except Pulumi's SDK, and its Kubernetes package for API models", async () => {
    const isOwn = (file: string): boolean => file.startsWith("pulumi-cosi/");
    const ofSdk = new Set(await loadedBy(sdk));
    const ofKubernetes = new Set(await loadedBy("@pulumi/kubernetes"));
    assert.ok(ofSdk.size > 100 && ofKubernetes.size > ofSdk.size);
    for (const entry of Object.keys(entries)) {
      const foreign = (await loadedBy(entry)).filter((file) => !isOwn(file));
      const expected = entry === "pulumi-cosi/core" ? ofSdk : ofKubernetes;
      assert.deepEqual(
        foreign.filter((file) => !expected.has(file)),
        [],
        entry,
      );
    }
  });

  it("load no code for drivers, the CLI, the wire protocol or other API models", async () => {
    const never =
      /^pulumi-cosi\/dist\/(drivers|cli|policy|gen\/(?!libraries\/)\w+|provider\/driver\/(call|connect\/channel|connection))\b/;
    for (const entry of Object.keys(entries)) {
      const loaded = await loadedBy(entry);
      assert.deepEqual(
        loaded.filter((file) => never.test(file)),
        [],
        entry,
      );
      const used = models.filter((model) => loaded.some((file) => file.includes(`/components/${model}/`)));
      const name = path.posix.basename(entry);
      assert.deepEqual(
        used,
        name === "pulumi-cosi" ? models : models.filter((model) => model === name),
        entry,
      );
    }
  });

  it("import only packages declared in package.json, as a strict node_modules layout requires", () => {
    const manifest = JSON.parse(fs.readFileSync(path.join(installed, "package.json"), "utf8")) as Record<
      "dependencies" | "peerDependencies",
      Record<string, string>
    >;
    const declared = new Set(Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies }));
    const imported = tarball.contents
      .filter((file) => /\.(js|d\.ts)$/.test(file))
      .flatMap((file) => importsOf(fs.readFileSync(path.join(installed, file), "utf8")));
    assert.ok(imported.includes("@pulumi/pulumi") && imported.includes("pg"));
    assert.deepEqual([...new Set(imported)].filter((name) => !declared.has(name)).sort(), []);
  });

  it("are measured by the documented command", async () => {
    const args = [path.join("tools", "entries.mjs"), "--runs", "1", "core"];
    const { code, text } = await runProgram(process.execPath, args, { cwd: repository });
    assert.equal(code, 0, text);
    assert.match(text, /^\| `@pulumi\/pulumi` \| \d+ \| 0 \| 0 \| \d+ \|/m);
    assert.match(text, /^\| `pulumi-cosi\/core` \| \d+ \| [1-9]\d \| \d+ \| \d+ \|/m);
  });

  it("pass publint and Are the Types Wrong", async () => {
    const { messages, pkg } = await publint({ pkgDir: installed, pack: false });
    assert.deepEqual(
      messages.filter(({ type }) => type !== "suggestion").map((message) => formatMessage(message, pkg)),
      [],
    );
    const { checkPackage, createPackageFromTarballData } = await import("@arethetypeswrong/core");
    const found = await checkPackage(createPackageFromTarballData(fs.readFileSync(tarball.file)), {
      entrypoints: [...Object.keys(entries), "pulumi-cosi/policy", "pulumi-cosi/testing"].map((entry) =>
        entry.replace(/^pulumi-cosi/, "."),
      ),
    });
    assert.ok(found.types !== false, "there are no types");
    assert.deepEqual(found.problems, []);
  });

  it("come with only the manual and the runtime files, compiled from the current sources", () => {
    const documents =
      /^(README|CHANGELOG|CONTRIBUTING|SECURITY|LICENSE|Containerfile|package)(\.md|\.json)?$|^(drivers\/\w+|docs|docs\/reference)\/.*\.md$|^docs\/images\/.*\.svg$/;
    // The manual links to these.
    const linked =
      /^examples\/(?!.*(node_modules\/|dist\/|\.tgz$))|^rbac\/[\w-]+\.yaml$|^drivers\/s3\/aws\/[\w-]+\.json$|^test\/(compat|requirements)\/[\w-]+\.md$/;
    const generated =
      /^proto\/[\w.-]+\/.*\.(proto|yaml)$|^dist\/gen\/[\w.-]+\/image\.binpb$|^dist\/provider\/plugin\/schema\.json$|^dist\/(provider\/pulumi\/inputs|components\/\w+)\/argument-types\.json$/;
    const bundled =
      /^dist\/gen\/((kubeconfig|libraries|prometheus)\/(index\.js|LICENSES\.txt)|kubeconfig\/index\.d\.ts)$/;
    const compiled =
      /^dist\/((index|core|(?:provider|components|drivers|cli|policy|testing|gen)\/.*?))(\.d\.ts|\.js|\.js\.map)$/;
    const foreign = tarball.contents.filter((file) => {
      if ([documents, linked, generated, bundled].some((kind) => kind.test(file))) return false;
      const source = compiled.exec(file)?.[1];
      return source === undefined || !fs.existsSync(path.join(repository, `${source}.ts`));
    });
    assert.deepEqual(foreign, []);
    for (const needed of ["dist/index.js", "dist/index.d.ts", "dist/gen/cosi.v1alpha1/image.binpb"]) {
      assert.ok(tarball.contents.includes(needed), needed);
    }
  });

  it("come with no path from the build machine", () => {
    const places = [repository, path.dirname(repository), process.env["HOME"]].filter(
      (place): place is string => place !== undefined && place.length > 1,
    );
    const found = tarball.contents.filter((file) => {
      const text = fs.readFileSync(path.join(installed, file), "latin1");
      return places.some((place) => text.includes(`${place}/`));
    });
    assert.deepEqual(found, []);
  });

  it("include pulumi-cosi, which prints its usage", async () => {
    const bin = path.join(folder, "node_modules", ".bin", "pulumi-cosi");
    const { code, text } = await runProgram(bin, ["--help"], { cwd: folder });
    assert.equal(code, 0, text);
    assert.match(text, /conformance/);
  });

  it("include cosi-driver-s3, which prints its required settings", async () => {
    const bin = path.join(folder, "node_modules", ".bin", "cosi-driver-s3");
    const env = { PATH: process.env["PATH"] };
    const { code, text } = await runProgram(bin, [], { cwd: folder, env });
    assert.equal(code, 78, text);
    assert.match(text, /COSI_ENDPOINT/);
  });

  it("include deployment-driver-postgres, which prints its required settings", async () => {
    const bin = path.join(folder, "node_modules", ".bin", "deployment-driver-postgres");
    const env = { PATH: process.env["PATH"] };
    const { code, text } = await runProgram(bin, [], { cwd: folder, env });
    assert.equal(code, 78, text);
    assert.match(text, /Deployment_ENDPOINT/);
  });
});

/** Packages that a file imports code or types from, excluding Node's built-ins and this package. */
function importsOf(text: string): string[] {
  // A package's name has no space, unlike the code after a message that ends in "from ".
  const specifiers = [...text.matchAll(/(?:(?<!\.)require\(|import\(|from )"([^".\s][^"$\s]*)"/g)];
  return specifiers
    .map(([, specifier = ""]) => /^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? "")
    .filter((name) => !name.startsWith("node:") && name !== "pulumi-cosi");
}
