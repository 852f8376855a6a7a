import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import * as path from "node:path";
import { load } from "js-yaml";
import { setEndpoint, storeCredentials, withEndpoint } from "../../../tools/local/example-store";
import { startStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";
import { s3Client } from "../../../tools/local/stores/clients";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { Page, readFile } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { quickProgram } from "../../support/programs/program";
import { publishedPackage } from "../../support/packaging/consumer";
import { ProjectStack } from "../../support/packaging/project-stack";
import { keyInSecret, smallestProgram } from "../../support/packaging/readme-program";
import { npm12Shell, pinnedKubernetes, type Shell } from "../../support/packaging/shell";
import { assertDenied, assertWorks, keyOf } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

/** The fields of the operator's Stack that decide which commands it runs. */
interface StackSpec {
  readonly refresh?: boolean;
  readonly destroyOnFinalize?: boolean;
  readonly runProgram?: boolean;
  readonly envRefs: object;
}

describe("docs/installation.md, with npm 12", function () {
  this.timeout(600_000);
  const page = new Page("docs/installation.md");
  const packages = new Page("docs/packages.md");
  const cleanups: (() => Promise<void>)[] = [];
  /** The plugins that Pulumi tried to download. */
  const downloads: unknown[] = [];
  let shell: Shell;
  let store: Store;
  let cluster: Cluster;
  let parent: string;
  let tarball: string;
  /** A project with the tarball installed. It is also the component package. */
  let installed: string;
  let variables: Record<string, string>;

  before(async function () {
    shell = await skipIfUnavailable(this, "npm 12", npm12Shell());
    const published = await publishedPackage();
    parent = fs.mkdtempSync(path.join(published.folder, "places-"));
    tarball = published.tarball.file;
    installed = folderWith({ "package.json": '{ "name": "storage", "version": "1.0.0" }' }, "storage");
    fs.copyFileSync(tarball, path.join(installed, path.basename(tarball)));
    await shell.run(`npm install ./*.tgz @pulumi/pulumi ${pinnedKubernetes} typescript@5`, installed);

    store = await startStore();
    cleanups.unshift(() => store.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanups.unshift(() => cluster.stop());
    const yamlHost = path.dirname((await provideTool("pulumi-language-yaml")).path);
    shell = { ...shell, bin: [shell.bin, yamlHost].join(path.delimiter) };
    const fakeReleases = http.createServer(({ url }, response) => {
      downloads.push(url);
      response.writeHead(404).end();
    });
    await once(fakeReleases.listen(0, "127.0.0.1"), "listening");
    cleanups.unshift(() => fakeReleases[Symbol.asyncDispose]());
    const { port } = fakeReleases.address() as AddressInfo;
    variables = {
      PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES: `.*=http://127.0.0.1:${port}`,
      PULUMI_DISABLE_REGISTRY_RESOLVE: "true",
      ...shell.variables,
      ...storeCredentials(store),
      ...cluster.variables,
      ...quickProgram,
    };
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  afterEach(() => {
    assert.deepEqual(downloads, []);
  });

  function yamlWith(text: string): string {
    return packages.blocks("yaml").find((block) => block.includes(text)) ?? assert.fail(text);
  }

  function folderWith(files: Readonly<Record<string, string>>, name?: string): string {
    const folder =
      name === undefined ? fs.mkdtempSync(path.join(parent, "project-")) : path.join(parent, name);
    fs.mkdirSync(folder, { recursive: true });
    for (const [file, text] of Object.entries(files)) fs.writeFileSync(path.join(folder, file), text);
    return folder;
  }

  /** A folder with the files that a project commits. */
  function checkoutWith(files: Readonly<Record<string, string>>): string {
    const folder = folderWith(files);
    for (const file of ["package.json", "package-lock.json", path.basename(tarball)])
      fs.copyFileSync(path.join(installed, file), path.join(folder, file));
    return folder;
  }

  async function stackAt(folder: string, project?: string): Promise<ProjectStack> {
    const stack = await ProjectStack.at(folder, shell.bin, project);
    cleanups.unshift(() => stack.remove());
    return stack;
  }

  it("deploys a project with a plugins section from a fresh checkout, in the documented order only", async () => {
    const [program = ""] = new Page("docs/other-languages.md").blocks("yaml");
    const stack = await stackAt(checkoutWith({}), withEndpoint(program, store));
    assert.match(await stack.fail(["install"], variables), /no folder at path/);

    const commands = page.blocks("sh").find((block) => block.includes("--no-plugins")) ?? "";
    for (const command of commands.trim().split("\n")) {
      const [name, ...args] = command.split(" ");
      await (name === "pulumi" ? stack.succeed(args, variables) : shell.run(command, stack.folder));
    }
    await stack.up(variables);
    await assertWorks(await keyInSecret(cluster, "photos", "default"));
    await stack.destroy(variables);
  });

  it("names what a component package's consumer must install, and deploys after that command", async () => {
    const [component = ""] = packages.blocks("ts");
    folderWith(
      { "index.ts": withEndpoint(component, store), "PulumiPlugin.yaml": "runtime: nodejs\n" },
      "storage",
    );
    // Stands in for the language host's RunPlugin, which the host that is built from source lacks.
    const runner = path.join(installed, "node_modules", "@pulumi", "pulumi", "cmd", "run-plugin");
    const script = `#!/bin/sh\nPULUMI_NODEJS_TYPESCRIPT=true exec node "${runner}" "${installed}" "$@"\n`;
    fs.mkdirSync(path.join(installed, "bin"));
    fs.writeFileSync(path.join(installed, "bin", "pulumi-resource-storage"), script, { mode: 0o755 });
    const stack = await stackAt(
      folderWith({}),
      yamlWith("storage:TeamBucket").replace("../storage", "../storage/bin"),
    );

    const failure = await stack.fail(["preview"], variables);
    assert.doesNotMatch(failure, /Cannot find module/);
    const [, folder, command = ""] =
      /\[IncompleteInstallation\] Driver photos: .* from (\S+), .* run: (npm install \S+ \S+)/.exec(
        failure,
      ) ?? [];
    assert.equal(folder, fs.realpathSync(stack.folder), failure);

    fs.copyFileSync(tarball, path.join(stack.folder, path.basename(tarball)));
    await shell.run(command, stack.folder);
    assert.doesNotMatch(await stack.up(variables), /IncompleteInstallation/);
    const key = await keyInSecret(cluster, String((await stack.outputs())["secretName"]), "default");
    await assertWorks(key);
    await stack.succeed(["preview", "--expect-no-changes"], variables);
    await stack.destroy(variables);
    await assertDenied(key);
  });

  it("revokes the keys when the operator deletes the example Stack, which needs runProgram", async () => {
    const { spec } = load(readFile("examples/operator/stack.yaml")) as { spec: StackSpec };
    assert.equal(spec.destroyOnFinalize, true);
    assert.deepEqual(
      Object.keys(storeCredentials(store)).filter((name) => !(name in spec.envRefs)),
      [],
    );
    const first = await stackAt(checkoutWith({ "index.ts": smallestProgram }));
    await setEndpoint(first, store);
    const project = Object.fromEntries(
      ["Pulumi.yaml", "Pulumi.test.yaml"].map((file) => [
        file,
        fs.readFileSync(path.join(first.folder, file), "utf8"),
      ]),
    );
    /** The operator's commands for a deleted Stack, in a new Pod. It fetches the source only for runProgram. */
    const finalize = async ({ runProgram = false }: Partial<StackSpec>) => {
      const workspace = first.in(
        runProgram ? checkoutWith({ ...project, "index.ts": smallestProgram }) : folderWith(project),
      );
      await workspace.succeed(["stack", "select", "test"]);
      if (runProgram) await workspace.succeed(["install"], variables);
      return workspace.run(
        ["destroy", "--yes", "--skip-preview", ...(runProgram ? ["--run-program"] : [])],
        variables,
      );
    };

    await first.succeed(["install"], variables);
    await first.succeed(
      ["up", "--yes", "--skip-preview", ...(spec.refresh === true ? ["--refresh"] : [])],
      variables,
    );
    const outputs = await first.outputs();
    const key = keyOf({
      ...outputs,
      bucketId: outputs["bucket"],
      accessSecretKey: outputs["secretAccessKey"],
    });

    assert.match((await finalize({ runProgram: false })).text, /Cannot find module/);
    await assertWorks(key);

    const { code, text } = await finalize(spec);
    assert.equal(code, 0, text);
    const admin = new StoreAdmin(store);
    assert.equal(await admin.bucketsNamed(key.bucket), 0);
    await assert.rejects(s3Client(key).listBuckets({}), {
      name: "InvalidAccessKeyId",
    });
  });
});
