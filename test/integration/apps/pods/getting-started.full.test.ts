import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { until } from "../../../../tools/load/traffic";
import { ApiServer } from "../../../../tools/local/api-server";
import { startLocalControlPlane } from "../../../../tools/local/control-plane";
import { requireNode, startNode } from "../../../../tools/local/node/node";
import { provideContainerRuntime } from "../../../../tools/local/node/runtime-programs";
import { createPulumiEnvironment } from "../../../../tools/toolchain/pulumi-environment";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { tools } from "../../../../tools/toolchain/tools";
import { Page } from "../../../support/docs/page";
import { runProgram } from "../../../support/packaging/installed-package";
import { withoutNpmSettings } from "../../../support/packaging/package-manager";
import { assertCode } from "../../../support/errors";
import { npm12Shell, pinnedKubernetes, withoutProjectBins } from "../../../support/packaging/shell";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const repository = path.join(__dirname, "..", "..", "..", "..");
const page = new Page("docs/getting-started.md");
const [store = "", application = ""] = page.blocks("ts");
const imageOf = (program: string) => `docker.io/${/image: "(.*?)"/.exec(program)?.[1] ?? ""}`;

/** The lines of an output without what differs between runs: generated names, times and the widths of columns. */
const linesOf = (text: string) =>
  text
    .replace(/\bphotos-\w+/g, "photos-ID")
    .replace(/with the key \S+/g, "with the key ID")
    .replace(/\d+m +\d{4}-\d\d-\d\d/g, "AGE DATE")
    .replace(/ +/g, " ")
    .split("\n");

describe("docs/getting-started.md, on an empty cluster", function () {
  this.timeout(900_000);
  const cleanups: (() => unknown)[] = [];
  let api: ApiServer;
  let cwd: string;
  let env: NodeJS.ProcessEnv;

  before(async function () {
    await skipIfUnavailable(this, "a node", requireNode());
    const kubectl = await skipIfUnavailable(this, "kubectl", provideTool("kubectl"));
    const rclone = await skipIfUnavailable(this, "rclone", provideTool("rclone"));
    const npm = await skipIfUnavailable(this, "npm 12", npm12Shell());
    const weed = await provideTool("weed");
    assert.ok(imageOf(store).endsWith(`:${tools.weed.version}`));

    const pulumi = await createPulumiEnvironment();
    cleanups.unshift(pulumi.remove);
    cwd = path.join(pulumi.folder, "shop");
    fs.mkdirSync(cwd);
    const plane = await startLocalControlPlane({ controllerManager: true, workloads: true });
    cleanups.unshift(plane.stop);
    api = new ApiServer(plane.kubeconfig);
    const node = await startNode(plane, []);
    cleanups.unshift(node.stop);

    // The node cannot pull images, so these are built from the same programs. The project's folder is still empty.
    await node.addImage({ name: imageOf(store), command: [weed.path], files: { "/tmp": cwd } });
    const { busybox } = (await provideContainerRuntime()).programs;
    await node.addImage({
      name: imageOf(application),
      // A dynamic program adds the loader, which rclone needs although ldd does not list it.
      command: ["/bin/true"],
      files: { "/bin/rclone": rclone.path, "/bin/sh": busybox, "/bin/date": busybox, "/bin/sleep": busybox },
      env: { AWS_EC2_METADATA_DISABLED: "true" },
    });

    const PATH = [npm.bin, withoutProjectBins(pulumi.env["PATH"]), path.dirname(kubectl.path)];
    env = {
      ...withoutNpmSettings(pulumi.env),
      ...npm.variables,
      PATH: PATH.join(path.delimiter),
      KUBECONFIG: plane.kubeconfig,
      // Packs the current build. packaging/fresh-clone.full.test.ts runs the build.
      PULUMI_COSI_SKIP_PREPARE: "1",
    };
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  async function run(block: string | undefined, exitCode = 0): Promise<string> {
    assert.ok(block !== undefined);
    const commands = block
      .replace("/path/to/pulumi-cosi", repository)
      .replace("@pulumi/kubernetes", pinnedKubernetes);
    const { code, text } = await runProgram("sh", ["-ec", commands], { cwd, env });
    assert.equal(code, exitCode, `${block}\n${text}`);
    return text;
  }

  /** The page shows the table of `status` as a terminal gets it. */
  async function runInTerminal(block = ""): Promise<string> {
    const text = await run(`TERM=dumb script -qec 'stty cols 120; ${block.trim()}' /dev/null < /dev/null`);
    return text.replaceAll("\r", "");
  }

  /** Runs the page's `kubectl logs` once the only Pod has written an object. */
  async function logOf(block: string | undefined): Promise<string> {
    const pods = async () => (await api.table("/api/v1/namespaces/shop/pods")).slice(1);
    // A stopped Pod stays listed until the kubelet has removed it.
    await until("a single Pod", async () => (await pods()).length === 1);
    const [[pod = ""] = []] = await pods();
    await until("a line in the Pod's log", async () => (await api.podLog("shop", pod)) !== "");
    return run(block);
  }

  type Key = Readonly<Record<string, string>>;

  /** Runs rclone in the application's Pod, which alone reaches the store. @returns Its output or its error. */
  function rcloneWith(key: Key, verb: string, target: string): Promise<string> {
    const variables = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"].map((name) => `${name}="${key[name]}"`);
    const flags = '-q --retries 1 --low-level-retries 1 --s3-endpoint "$AWS_ENDPOINT_URL_S3"';
    const script = `${variables.join(" ")} rclone ${flags} ${verb} :s3,provider=Other,env_auth:${target}`;
    return run(`kubectl exec --namespace shop deployment/web -- sh -c '${script}' || true`);
  }

  it("deploys a store and a Pod that writes to it, rotates the key, stops a rename, fails a review and shows the status", async () => {
    const [create, configure, deploy, firstLog, rotate, secondLog, ...later] = page.blocks("sh");
    const [preview, review, status, destroy, ...untested] = later;
    assert.deepEqual(untested, []);
    const write = (file: string, text: string) => {
      fs.writeFileSync(path.join(cwd, file), text);
    };
    /** What the commands print, in the order of the page's `text` blocks. */
    const outputs: string[] = [];
    async function keyInLog(block: string | undefined): Promise<Key> {
      const log = await logOf(block);
      outputs.push(log);
      const key = await api.secretData("shop", "photos");
      assert.equal(log.trim().split(" ").at(-1), key["AWS_ACCESS_KEY_ID"], log);
      assert.match(await rcloneWith(key, "cat", "$BUCKET_NAME/hello.txt"), /UTC/);
      return key;
    }

    await run(create);
    await run(configure);
    write("store.ts", store);
    write("index.ts", application);
    outputs.push(await run(deploy));
    const first = await keyInLog(firstLog);

    outputs.push(await run(rotate));
    const second = await keyInLog(secondLog);
    const withOldKey = await rcloneWith(first, "lsf", "$BUCKET_NAME");
    const withOtherBucket = await rcloneWith(second, "mkdir", "another-bucket");

    const [, from = "", to = ""] = /rename `(.*?)` to `(.*?)`/.exec(page.text) ?? [];
    write("index.ts", application.replace(from, to));
    const stop = await run(`! ${preview}`);
    assertCode(stop, "DataProtected", 'add aliases: [{ name: "photos" }]');
    const [, rule = ""] = /Add `(.*?)` to `settings`/.exec(page.text) ?? [];
    write("index.ts", application.replace("settings: {", `settings: { ${rule},`));
    outputs.push(await run(review, 1));
    write("index.ts", application);
    outputs.push(await runInTerminal(status), await run(destroy));

    const shown = page.blocks("text");
    assert.equal(shown.length, outputs.length);
    const missing = shown.flatMap((block, index) =>
      linesOf(block).filter((line) => !linesOf(outputs[index] ?? "").includes(line)),
    );
    assert.deepEqual(missing, [], outputs.join("\n"));
    assert.match(withOldKey, /InvalidAccessKeyId/);
    assert.match(withOtherBucket, /AccessDenied/);
    assert.doesNotMatch((await api.table("/api/v1/namespaces")).join(), /shop|storage/);
  });
});
