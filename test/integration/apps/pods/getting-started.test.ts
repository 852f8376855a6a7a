import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { until } from "../../../../tools/load/traffic";
import { ApiServer } from "../../../../tools/local/api-server";
import { provideContainerRuntime } from "../../../../tools/local/node/runtime-programs";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import {
  createPulumiEnvironment,
  type PulumiEnvironment,
} from "../../../../tools/toolchain/pulumi-environment";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { Page } from "../../../support/docs/page";
import { runProgram } from "../../../support/packaging/installed-package";
import { usePodCluster } from "../../../support/apps/pods/pod-cluster";
import { withoutNpmSettings } from "../../../support/packaging/package-manager";
import { npm12Shell, pinnedKubernetes, withoutProjectBins } from "../../../support/packaging/shell";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const repository = path.join(__dirname, "..", "..", "..", "..");
const page = new Page("docs/getting-started.md");

/** Removes what differs between runs: the store's address and the generated parts of names. */
const normalized = (text: string) =>
  text
    .replace(/minio\.example\.com|127\.0\.0\.1:\d+/g, "STORE")
    .replace(/\b(cosi|photos|pictures)-[\w-]+/g, "$1-ID");

function assertShows(output: string, expected: string | undefined): void {
  assert.ok(expected !== undefined);
  const lines = normalized(output).split("\n");
  const missing = normalized(expected)
    .split("\n")
    .filter((line) => !lines.includes(line));
  assert.deepEqual(missing, [], output);
}

describe("docs/getting-started.md", function () {
  this.timeout(900_000);
  const cluster = usePodCluster();
  let pulumi: PulumiEnvironment | undefined;
  after(() => pulumi?.remove());

  it("deploys a Pod that writes an object, rotates its key, fails a review and destroys everything", async function () {
    const { issuer, store, node } = cluster();
    const [program = ""] = page.blocks("ts");
    const [create, configure, deploy, firstLog, rotate, secondLog, review, destroy, ...untested] =
      page.blocks("sh");
    assert.deepEqual(untested, []);
    const expected = page.blocks("text");

    // The node cannot pull images, so this one is built from the same program and a shell.
    const rclone = await skipIfUnavailable(this, "rclone", provideTool("rclone"));
    const { busybox } = (await provideContainerRuntime()).programs;
    await node.addImage({
      name: `docker.io/${/image: "(.*?)"/.exec(program)?.[1] ?? ""}`,
      // A dynamic program adds the loader, which rclone needs although ldd does not list it.
      command: ["/bin/true"],
      files: { "/bin/rclone": rclone.path, "/bin/sh": busybox, "/bin/date": busybox, "/bin/sleep": busybox },
      env: { AWS_EC2_METADATA_DISABLED: "true" },
    });

    pulumi = await createPulumiEnvironment();
    const npm = await npm12Shell();
    const cwd = path.join(pulumi.folder, "shop");
    fs.mkdirSync(cwd);
    const env = {
      ...withoutNpmSettings(pulumi.env),
      ...npm.variables,
      PATH: [npm.bin, withoutProjectBins(pulumi.env["PATH"])].join(path.delimiter),
      KUBECONFIG: issuer.plane.kubeconfig,
      // Packs the current build. packaging/fresh-clone.test.ts runs the build.
      PULUMI_COSI_SKIP_PREPARE: "1",
    };
    let exported = "";
    async function run(block: string | undefined, exitCode = 0): Promise<string> {
      assert.ok(block !== undefined);
      const commands = block
        .replace("/path/to/pulumi-cosi", repository)
        .replace("@pulumi/kubernetes", pinnedKubernetes)
        .replace("https://minio.example.com", store.endpoint)
        .replace("http://minio.storage.svc:9000", node.endpoint)
        .replace("KEY_ID=…", `KEY_ID='${store.accessKeyId}'`)
        .replace("ACCESS_KEY=…", `ACCESS_KEY='${store.secretAccessKey}'`);
      const { code, text } = await runProgram("sh", ["-ec", exported + commands], { cwd, env });
      assert.equal(code, exitCode, `${block}\n${text}`);
      exported += /^export .*\n/m.exec(commands)?.[0] ?? "";
      return text;
    }

    /** The toolchain has no kubectl, so this reads the same log from the API server. @returns the Pod's key. */
    async function keyInLog(block = "") {
      const [, namespace = "", name = ""] =
        /^kubectl logs --namespace (\S+) deployment\/(\S+) --tail 1$/m.exec(block) ?? assert.fail(block);
      const api = new ApiServer(issuer.plane.kubeconfig);
      const pods = async () => (await api.table(`/api/v1/namespaces/${namespace}/pods`)).slice(1);
      // A stopped Pod stays listed until the kubelet has removed it.
      await until("a single Pod", async () => (await pods()).length === 1);
      const [[pod = ""] = []] = await pods();
      assert.ok(pod.startsWith(`${name}-`));
      let log = "";
      await until("a line in the Pod's log", async () => (log = await api.podLog(namespace, pod)) !== "");
      assertShows(log, expected.shift());
      const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
        await api.secretData(namespace, "photos");
      assert.equal(log.trim().split(" ").at(-1), accessKeyId);
      return { ...store, accessKeyId, secretAccessKey };
    }

    const administrator = administratorOf(store);
    const contents = () =>
      Promise.all([administrator.buckets(), administrator.users(), administrator.grants()]);
    const before = await contents();
    await run(create);
    await run(configure);
    fs.writeFileSync(path.join(cwd, "index.ts"), program);

    assertShows(await run(deploy), expected.shift());
    const first = await keyInLog(firstLog);
    const [bucket = ""] = await administrator.buckets();
    assert.match((await new StoreAdmin(first).get(bucket, "hello.txt")) ?? "", /UTC/);

    assertShows(await run(rotate), expected.shift());
    const second = await keyInLog(secondLog);
    assert.match((await new StoreAdmin(second).get(bucket, "hello.txt")) ?? "", /UTC/);
    await assert.rejects(new StoreAdmin(first).get(bucket, "hello.txt"), { name: "InvalidAccessKeyId" });

    const [, from = "", to = ""] = /rename `(.*?)` to `(.*?)`/.exec(page.text) ?? [];
    fs.writeFileSync(path.join(cwd, "index.ts"), program.replace(from, to));
    assertShows(await run(review, 1), expected.shift());
    fs.writeFileSync(path.join(cwd, "index.ts"), program);

    assertShows(await run(destroy), expected.shift());
    assert.deepEqual(await contents(), before);
    assert.deepEqual(expected, []);
  });
});
