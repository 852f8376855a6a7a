// Restarts of a workload whose owner declares the restart annotation, with the API server's own server-side apply.
import assert from "node:assert/strict";
import { stringAt } from "../../../provider/kubernetes/fields";
import { deploymentKind } from "../../../provider/kubernetes/object";
import { openTransport } from "../../../provider/kubernetes/transport";
import { Logger } from "../../../provider/util/logger";
import { errorIn, useRotatingApps } from "../../support/apps/rotating-app";
import { assertCode } from "../../support/errors";
import type { FakeDeployment } from "../../support/kubernetes/fake-deployment";
import { nextSecond } from "../../support/kubernetes/fake-pods";
import { withFakePolls } from "../../support/kubernetes/fake-polls";

const annotation = "kubectl.kubernetes.io/restartedAt";

describe("the restart of a workload that declares restartedAt [DATA-015]", () => {
  const { stack, namespace, client, app, deploy, work, startDeployment } = useRotatingApps();
  const reference = { namespace, name: "web" };
  const template = (value: string | null) => ({
    spec: { template: { metadata: { annotations: { [annotation]: value } } } },
  });
  const live = async (...path: string[]) =>
    stringAt(await client().get(deploymentKind, reference), "spec", "template", "metadata", ...path);
  const label = () => live("labels", "pulumi-cosi/restarted-at");

  /** Applies the annotation without force, as Pulumi and Helm 4 do. */
  async function release(): Promise<void> {
    const transport = await openTransport(new Logger(), stack.cluster().issuer.plane.kubeconfig, undefined);
    await transport.send({
      method: "PATCH",
      path: `/apis/apps/v1/namespaces/${namespace}/deployments/web`,
      query: { fieldManager: "helm" },
      contentType: "application/apply-patch+yaml",
      body: { apiVersion: "apps/v1", kind: "Deployment", metadata: reference, ...template("1") },
      about: { verb: "patch", kind: deploymentKind, reference },
    });
  }

  async function rollOut(web: FakeDeployment): Promise<void> {
    await web.step();
    await nextSecond();
  }

  async function rotate(web: FakeDeployment, trigger: number, onPoll = () => web.step()): Promise<void> {
    const old = web.variables;
    const program = [app({ rotation: { trigger } })];
    const [output] = await withFakePolls(5, onPoll, () => stack.up(program, { skipPreview: true }));
    assert.doesNotMatch(output, /warning/);
    assert.deepEqual(await work(old, web.variables), [false, true]);
  }

  it("uses the label, so that the next release passes, also after the repair of a taken annotation", async () => {
    await deploy();
    const web = await startDeployment();
    await release();
    // The restart of release 0.12.0.
    await client().patch(deploymentKind, reference, template(new Date().toISOString()));
    await assert.rejects(release(), /conflict with "pulumi-cosi"/);
    // The patch in docs/rotation-reference.md.
    await client().patch(deploymentKind, reference, template(null), { fieldManager: "kubectl-patch" });
    await release();
    await rollOut(web);

    await rotate(web, 1);
    assert.equal(await live("annotations", annotation), "1");
    await release();
  });

  it("uses the annotation that kubectl rollout restart has set", async () => {
    await deploy();
    const web = await startDeployment();
    await client().patch(deploymentKind, reference, template("1"), { fieldManager: "kubectl-rollout" });
    await rollOut(web);
    await rotate(web, 1);
    assert.equal(await label(), null);
  });

  it("uses the annotation after an operator has reverted the label", async () => {
    await deploy();
    const web = await startDeployment();
    await release();
    await rollOut(web);
    const revert = { spec: { template: { metadata: { labels: { "pulumi-cosi/restarted-at": null } } } } };
    await rotate(web, 1, async () => {
      if ((await label()) !== null) await client().patch(deploymentKind, reference, revert);
      await web.step();
    });
    assert.notEqual(await live("annotations", annotation), "1");
  });

  it("recognizes the label in a retry, and so notices that the workload is down", async () => {
    await deploy();
    const web = await startDeployment();
    await release();
    await rollOut(web);
    const program = [app({ rotation: { trigger: 1 } })];
    const failingUp = () => stack.failingUp(program, { skipPreview: true });
    const crash = () => Promise.reject(new Error("The first update ends here."));
    await withFakePolls(100, crash, failingUp);
    web.stalls = "down";
    await web.step();
    const [output] = await withFakePolls(100, () => undefined, failingUp);
    assertCode(errorIn(output), "WorkloadUnavailable", "Deployment staging/web (0/1)");
  });
});
