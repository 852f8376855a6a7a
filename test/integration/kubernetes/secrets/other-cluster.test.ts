import assert from "node:assert/strict";
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { assertCode } from "../../../support/errors";
import { cluster } from "../../../support/kubernetes/shared-cluster";
import { namespaceKind, secretKind } from "../../../../provider/kubernetes/object";
import { useSimulatedStack } from "../../../support/simulated-stack";

describe("an AppBucket while the shell points at another cluster, on a simulated engine", function () {
  this.timeout(120_000);
  const stack = useSimulatedStack("minio");
  const namespace = "staging-other";
  const app = (name: string, args: object = {}) => ({
    type: "AppBucket",
    name,
    args: { namespace, driver: stack.driver, ...args },
  });
  let other: Awaited<ReturnType<typeof cluster>>;
  const elsewhere = async () =>
    (await other.client.list(secretKind, { namespace })).map(({ metadata }) => metadata.name);
  const otherKubeconfig = () => other.target.kubeconfig ?? "";
  const inShell = (KUBECONFIG = otherKubeconfig()) => ({
    variables: { ...stack.store().variables, KUBECONFIG },
  });

  before(async () => {
    other = await cluster();
    await other.client.create(namespaceKind, { metadata: { name: namespace } });
  });
  afterEach(async () => {
    for (const name of await elsewhere()) await other.client.delete(secretKind, { namespace, name });
  });

  it("[DATA-014] is rejected before its bucket is created, and a rotation before its grant", async () => {
    await stack.up([app("photos")]);
    const accounts = await stack.store().accounts();
    const logs = app("logs", { bucketName: "logs" });
    const added = await stack.failingUp([app("photos"), logs], inShell());
    assertCode(added, "ClusterChanged", `like Secret ${namespace}/photos`);
    const rotated = await stack.failingUp([app("photos", { rotation: { trigger: "1" } })], inShell());
    assertCode(rotated, "ClusterChanged");
    assertCode(await stack.failingUp([app("photos", { secretName: "moved" })], inShell()), "ClusterChanged");
    assert.deepEqual([await stack.store().accounts(), await elsewhere()], [accounts, []]);
    assert.doesNotMatch(await stack.up([app("photos")]), /Retained bucket/);

    const [, clusterUid] = /clusterUid: "(.*?)"/.exec(added) ?? [];
    await stack.up([app("photos"), app("logs", { clusterUid })], inShell());
    assert.deepEqual(await elsewhere(), ["logs"]);
    const third = await stack.up([app("photos"), app("logs"), app("third")]);
    assert.match(third, /warning: .*\[ClusterChanged\].*several clusters/);
  });

  it("is compared only with the Secrets that have its cluster settings", async () => {
    const { path: folder, remove } = await createRunFolder("kubeconfig");
    try {
      const kubeconfig = join(folder, "kubeconfig");
      copyFileSync(stack.cluster().issuer.plane.kubeconfig, kubeconfig);
      const program = [app("photos", { kubeconfig })];
      await stack.up(program);
      program.push(app("logs"));
      assert.doesNotMatch(await stack.up(program, inShell()), /ClusterChanged/);
      copyFileSync(otherKubeconfig(), kubeconfig);
      assertCode(await stack.failingUp([...program, app("third", { kubeconfig })]), "ClusterChanged");
    } finally {
      await remove();
    }
  });

  it("gets a warning if the state cannot be read", async () => {
    await stack.up([app("photos")]);
    const output = await stack.up([app("photos"), app("logs")], { exportFails: true });
    assert.match(output, /warning: .*\[ClusterChanged\].*pulumi stack export/);
  });
});
