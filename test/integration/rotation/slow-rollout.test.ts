// Rollouts that outlast the time limit, on a real store and API server, with a fake Deployment and a fake clock.
// integration/apps/pods/defaults.full.test.ts has one on a real kubelet.
import assert from "node:assert/strict";
import { deploymentKind } from "../../../provider/kubernetes/object";
import { errorIn, useRotatingApps } from "../../support/apps/rotating-app";
import { assertCode } from "../../support/errors";
import { withFakePolls } from "../../support/kubernetes/fake-polls";

describe("a rollout that takes longer than five minutes [DATA-015]", () => {
  const { stack, namespace, client, app, deploy, secret, work, startDeployment } = useRotatingApps();
  const options = { skipPreview: true };
  const narrow = { allowDelete: false };
  const notRestarted = /not restarted|NotRestarted|cannot restart|Restart them/;

  it("keeps a wider key valid for as long as it advances", async () => {
    const [old] = await deploy();
    const web = await startDeployment({ replicas: 4 });
    const [output, seconds] = await withFakePolls(
      120,
      async () => {
        assert.ok(!(await work(...web.variablesOfPods)).includes(false));
        await web.step();
      },
      () => stack.up([app(narrow)], options),
    );
    assert.doesNotMatch(output, /warning/);
    assert.equal(seconds, 480);
    assert.deepEqual(await work(old, ...web.variablesOfPods), [false, true, true, true, true]);
  });

  it("ends a wider key five minutes after the last old Pod that exited, however the new Pods flap", async () => {
    const [old] = await deploy();
    const web = await startDeployment({ replicas: 3 });
    const flap = (seconds: number) => {
      const count = seconds % 120 === 0 ? 2 : 3;
      const status = { readyReplicas: count, availableReplicas: count };
      return client().patchStatus(deploymentKind, { namespace, name: "web" }, status);
    };
    const [output, seconds] = await withFakePolls(
      60,
      (time) => (time === 120 ? web.step() : flap(time)),
      () => stack.failingUp([app(narrow)], options),
    );
    assertCode(errorIn(output), "OldKeyInUse", "has not finished", "Deployment staging/web");
    assert.equal(seconds, 420);
    assert.deepEqual(await work(old, await secret()), [false, true]);
  });

  it("has the fixed limit if the trigger of any access has changed, and is not called unrestarted", async () => {
    const olds = await deploy({}, ["photos", "logs"]);
    const web = await startDeployment({ replicas: 5 });
    const program = [app({ rotation: { trigger: 1 } }, "logs"), app(narrow)];
    const [output, seconds] = await withFakePolls(
      100,
      () => web.step(),
      () => stack.failingUp(program, options),
    );
    assertCode(errorIn(output), "OldKeyInUse", "Deployment staging/web", "Let the rollout finish");
    assert.doesNotMatch(output, notRestarted);
    assert.deepEqual([seconds, ...(await work(...olds))], [300, false, false]);

    for (let pod = 0; pod < 2; pod++) await web.step();
    assert.doesNotMatch(await stack.up(program, options), /warning/);
    assert.ok(!(await work(...web.variablesOfPods)).includes(false));
  });

  it("leaves the key of a routine rotation waiting after the fixed limit", async () => {
    const [old] = await deploy({ accessMode: "ro" });
    const web = await startDeployment({ replicas: 5 });
    const [output, seconds] = await withFakePolls(
      100,
      () => web.step(),
      () => stack.up([app()], options),
    );
    assertCode(output, "OldKeyValid", "Deployment staging/web", "Let their rollout finish");
    assert.doesNotMatch(output, notRestarted);
    assert.deepEqual([seconds, ...(await work(old, await secret()))], [300, true, true]);
  });

  it("passes a routine rotation while the new Pods become available one by one", async () => {
    const [old] = await deploy({ accessMode: "ro" });
    const web = await startDeployment({ replicas: 3 });
    const [output, seconds] = await withFakePolls(
      150,
      (time) => {
        web.stalls = time === 150 && "down";
        return web.step();
      },
      () => stack.up([app()], options),
    );
    assert.doesNotMatch(output, /warning: .*\[/);
    assert.equal(seconds, 600);
    assert.deepEqual(await work(old, ...web.variablesOfPods), [false, true, true, true]);
  });
});
