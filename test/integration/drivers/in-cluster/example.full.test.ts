import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { secretKind } from "../../../../provider/kubernetes/object";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { Cluster } from "../../../support/kubernetes/cluster";
import { quickProgram } from "../../../support/programs/program";
import { FakeKubelet } from "../../../support/fake-kubelet";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { StrictDriver } from "../../../support/strict-driver";

const deploymentKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
const reference = { namespace: "ceph-cosi", name: "ceph-cosi" };

/** No controllers run, so the Deployment never becomes available and the namespace is never removed. */
const withoutControllers = `
import * as pulumi from "@pulumi/pulumi";
pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
  if (!/^kubernetes:(core|apps|rbac)/.test(type)) return undefined;
  const annotations = { "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background" };
  return {
    props: { ...props, metadata: { ...props.metadata, annotations } },
    opts: { ...opts, retainOnDelete: type.endsWith(":Namespace") },
  };
});
require("./example");
`;

describe("examples/driver-in-pod, with a fake driver in place of Ceph's image", function () {
  this.timeout(600_000);
  const cleanups: (() => unknown)[] = [];
  after(async () => {
    for (const cleanup of cleanups.reverse()) await cleanup();
  });

  it("uses one stream per update and none in a preview, and deletes the Deployment after the bucket", async function () {
    // Another cluster cannot reach a kubelet on this machine's loopback.
    if (process.env["PULUMI_COSI_TEST_KUBECONFIG"]) this.skip();
    await skipIfUnavailable(this, "socat", provideTool("socat"));
    const cluster = await Cluster.start({ controllerManager: false });
    cleanups.push(() => cluster.stop());
    const kubelet = await FakeKubelet.start(cluster.client);
    const driver = await new StrictDriver().start();
    cleanups.push(
      () => kubelet.stop(),
      () => {
        driver.fake.stop();
      },
    );
    const stack = await Stack.create({ example: "driver-in-pod" }, quickProgram);
    cleanups.push(() => stack.remove());
    fs.renameSync(path.join(stack.folder, "index.ts"), path.join(stack.folder, "example.ts"));
    stack.write(withoutControllers);
    await stack.succeed([
      ...["config", "set-all", `--plaintext=kubernetes:kubeconfig=${cluster.plane.kubeconfig}`],
      ...["secretName", "driverImage", "relayImage"].map((key) => `--plaintext=${key}=fake`),
      "--plaintext=secretNamespace=default",
    ]);
    const deployment = () => cluster.client.get(deploymentKind, reference);

    const up = stack.up();
    let created;
    while ((created = await deployment()) === undefined) await Promise.race([sleep(200), up]);
    const { template } = created["spec"] as {
      template: { metadata: { labels: Record<string, string> }; spec: object };
    };
    await kubelet.addPod({
      ...reference,
      socket: driver.fake.socket,
      labels: template.metadata.labels,
      spec: template.spec,
    });
    await up;
    await cluster.get(secretKind, "photos-creds", "default");
    await kubelet.idle();

    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);
    assert.equal(kubelet.execs.length, 1);

    const whileDeployed: string[] = [];
    driver.beforeResponse = async (rpc) => {
      if ((await deployment()) !== undefined) whileDeployed.push(rpc);
    };
    await stack.destroy();
    assert.deepEqual(whileDeployed, ["revoke", "delete"]);
    assert.equal(await deployment(), undefined);
    assert.equal(kubelet.execs.length, 2);
  });
});
