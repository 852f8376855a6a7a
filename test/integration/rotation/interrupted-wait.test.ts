// The waits of a rotation, on a real store and API server, with fake workloads and a fake clock.
import assert from "node:assert/strict";
import { secretKind } from "../../../provider/kubernetes/object";
import { errorIn, useRotatingApps } from "../../support/apps/rotating-app";
import { assertCode } from "../../support/errors";
import { nextSecond } from "../../support/kubernetes/fake-pods";
import { withFakePolls } from "../../support/kubernetes/fake-polls";

describe("the waits of a rotation [DATA-015] [DATA-016]", () => {
  const { stack, namespace, client, app, deploy, secret, work, startDeployment, startPod } =
    useRotatingApps();
  const options = { skipPreview: true };
  const leak = { rotation: { trigger: 1 } };
  const idle = () => undefined;

  // The simulated engine runs one step at a time, as with `--parallel 1`.
  it("pass once for more leaked keys than Pulumi deletes at a time, and give each rollout its own limit", async () => {
    const names = ["one", "two", "three"];
    const olds = await deploy({}, names);
    await startPod("job", names);
    const program = (trigger: number) => names.map((name) => app({ rotation: { trigger } }, name));
    const update = (trigger: number) => () => stack.failingUp(program(trigger), options);
    const [output, seconds] = await withFakePolls(100, idle, update(1));
    assert.match(output, /^Pod staging\/job: will lose access within two minutes/m);
    assertCode(errorIn(output), "OldKeyInUse", "Pod staging/job");
    assert.deepEqual([seconds, ...(await work(...olds))], [200, false, false, false]);
    assert.deepEqual(await work(...(await Promise.all(names.map((name) => secret(name))))), [
      true,
      true,
      true,
    ]);

    await stack.up(program(1), options);
    for (const name of ["two", "three"]) await startDeployment({ name, secret: name });
    const [, stuckSeconds] = await withFakePolls(150, idle, update(2));
    assert.equal(stuckSeconds, 600);
  });

  it("end with Ctrl-C, which leaves the key valid and in the state", async () => {
    const [old] = await deploy();
    const job = await startPod("job");
    const ctrlC = new AbortController();
    const [output, seconds] = await withFakePolls(
      200,
      () => {
        ctrlC.abort();
      },
      () => stack.failingUp([app(leak)], { ...options, cancelled: ctrlC.signal }),
    );
    assertCode(errorIn(output), "OldKeyHeld", "cancelled", "Pod staging/job", "stays valid and in the state");
    assert.deepEqual([seconds, ...(await work(old, await secret()))], [200, true, true]);

    await job.exit();
    await stack.up([app(leak)], options);
    assert.deepEqual(await work(old, await secret()), [false, true]);
  });

  it("end with Ctrl-C after the revoke too, and the retry goes on waiting", async () => {
    const [old] = await deploy();
    const web = await startDeployment();
    web.stalls = "down";
    const ctrlC = new AbortController();
    const [output] = await withFakePolls(
      10,
      async (seconds) => {
        if (seconds === 10) await web.step();
        else ctrlC.abort();
      },
      () => stack.failingUp([app(leak)], { ...options, cancelled: ctrlC.signal }),
    );
    assertCode(errorIn(output), "WorkloadUnavailable", "cancelled", /old account \S+ is revoked/);
    web.stalls = false;
    await withFakePolls(
      10,
      () => web.step(),
      () => stack.up([app(leak)], options),
    );
    assert.deepEqual(await work(old, web.variables), [false, true]);
  });

  describe("in an update that is killed after a revoke under a Pod", () => {
    const rotation = { trigger: 1, waitSeconds: 0 };
    const program = ["logs", "photos"].map((name) => app({ rotation }, name));
    const note = async () =>
      (await client().get(secretKind, { namespace, name: "photos" }))?.metadata.annotations?.[
        "pulumi-cosi/pending-failure"
      ];

    /** @param killAfter The driver makes two grants, and then revokes the keys of `photos` and of `logs`. */
    async function kill(killAfter: number) {
      const olds = await deploy({}, ["logs", "photos"]);
      const job = await startPod("job");
      await stack.killedUp(program, { ...options, killAfter });
      assert.deepEqual(await work(...olds), [killAfter < 4, false]);
      assert.match((await note()) ?? "", /Pod staging\/job/);
      return job;
    }

    it("fail the retry once, although only another access has an old key left", async () => {
      await kill(4);
      assertCode(errorIn(await stack.failingUp(program)), "OldKeyInUse", "Pod staging/job");
      assert.equal(await note(), undefined);
      await stack.up(program, options);
      assert.deepEqual(await work(await secret("logs"), await secret()), [true, true]);
    });

    it("let the retry pass if the Pod has exited since", async () => {
      await (await kill(3)).exit();
      await stack.up(program, options);
      assert.equal(await note(), undefined);
    });
  });

  it("print one notice for each key", async () => {
    const [old] = await deploy({ accessMode: "ro" });
    const web = await startDeployment();
    for (const args of [{}, leak]) {
      const [output] = await withFakePolls(
        5,
        () => web.step(),
        () => stack.up([app(args)], options),
      );
      const notices = output
        .split("\n")
        .filter((line) => !/^(warning:|Restarting )|: waiting for/.test(line));
      assert.equal(notices.length, 1, output);
      await nextSecond();
    }
    assert.deepEqual(await work(old, web.variables), [false, true]);
  });

  it("include a Pod that mounts the bucket through a CSI driver", async () => {
    const [old] = await deploy({ accessMode: "ro" });
    const web = await startDeployment({ usesCsi: true });
    await withFakePolls(
      5,
      () => web.step(),
      () => stack.up([app()], options),
    );
    assert.deepEqual(await work(old, web.variables), [false, true]);
  });
});
