import assert from "node:assert/strict";
import { step, type Step } from "../../../provider/util/errors";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { SequenceHarness } from "../../support/sequences/harness";
import { parseSequence } from "../../support/sequences/sequence";

type Stack = Awaited<ReturnType<Executor["createStack"]>>;

const takenName =
  "minio minio; staging admin-create bucket=photos; staging add slot=a bucket=photos; staging up";
const protectedData = `minio minio; staging add slot=a delete=emptying; staging up
  staging change-bucket slot=a bucket=logs; staging up`;
const stuckRollout = `minio minio; staging add slot=a app; staging up
  staging start-pods of=a kind=annotated stalls; staging change-trigger of=a; staging up-once`;

describe("the classes of a sequence's findings", function () {
  this.timeout(180_000);
  const harness = new SequenceHarness("memory");
  let executor: Executor;

  before(async () => {
    executor = await simulatedExecutor({ sharesDrivers: false });
  });

  after(async () => {
    await executor.stop();
    await harness.stop();
  });

  /** Runs a sequence on a package that `run` makes faulty. */
  async function findings(text: string, run = (stack: Stack): Stack["run"] => stack.run.bind(stack)) {
    const faulty = {
      ...executor,
      async createStack(name: string) {
        const stack = await executor.createStack(name);
        return { ...stack, run: run(stack) };
      },
    };
    const { failure, notes } = await harness.run(parseSequence(text), faulty);
    return [failure ?? [], notes].flat().map((finding) => `${finding.class}: ${finding.title}`);
  }

  const replacingOutput =
    (pattern: RegExp, text: string, steps: readonly Step[] = []) =>
    (stack: Stack): Stack["run"] =>
    async (invocation) => {
      const result = await stack.run(invocation);
      return {
        ...result,
        output: result.output.replace(pattern, text),
        steps: [...result.steps, ...steps],
      };
    };

  it("has a safe stop if the advice ends in a successful update", async () => {
    assert.deepEqual(await findings(takenName), ["safe stop: BucketAlreadyExists"]);
    assert.deepEqual(await findings(protectedData), ["safe stop: DataProtected"]);
    assert.deepEqual(await findings(stuckRollout), ["safe stop: OldKeyHeld"]);
  });

  it("has a dead end if the advice does not help", async () => {
    const advice = step("Run `pulumi up --refresh` to issue new credentials.", { do: "refresh" });
    const useless = replacingOutput(/(\[BucketAlreadyExists\]).*/, `$1 ${advice.text}`, [advice]);
    assert.deepEqual(await findings(takenName, useless), [
      "dead end: the advice of BucketAlreadyExists does not help",
    ]);
  });

  it("has a dead end if the advice loses data", async () => {
    const advice = step("Remove its objects in the store and delete again.", { do: "emptyBucket" });
    const harmful = replacingOutput(
      /(\[DataProtected\] The bucket \S+).*/,
      `$1 is not empty. ${advice.text}`,
      [advice],
    );
    assert.deepEqual(await findings(protectedData, harmful), [
      "dead end: the advice of DataProtected does harm: no object is lost unless its owner asked for that",
    ]);
  });

  it("counts an error without known advice as harm", async () => {
    const silent = replacingOutput(/(\[BucketAlreadyExists\]).*/, "$1 The name is taken.");
    assert.deepEqual(await findings(takenName, silent), [
      "harm: the model cannot follow the advice of BucketAlreadyExists",
    ]);
  });

  it("has harm if an update deletes protected data", async () => {
    const ignoresProtection =
      (stack: Stack): Stack["run"] =>
      (invocation) => {
        const program = JSON.stringify(invocation.program).replaceAll(
          '"protectData":true',
          '"protectData":false',
        );
        return stack.run({ ...invocation, program: JSON.parse(program) as typeof invocation.program });
      };
    assert.deepEqual(await findings(protectedData, ignoresProtection), [
      "harm: no object is lost unless its owner asked for that",
    ]);
  });

  it("has a fault of wording if a warning omits the workload that holds a key", async () => {
    const held = `minio minio; staging add slot=a app; staging up
      staging start-pods of=a kind=job; staging set-rotation of=a in-use=keep; staging change-trigger of=a; staging up`;
    assert.deepEqual(await findings(held), []);
    assert.deepEqual(await findings(held, replacingOutput(/job0/g, "")), [
      "wording: a run names the workloads that it cuts off, and those for which it keeps a key",
    ]);
  });

  it("has a fault of wording if an ordinary update stops for a cause that does not exist", async () => {
    const wrongCause = replacingOutput(/\[DataProtected\]/, "[BucketNameInUse]");
    assert.deepEqual(await findings(protectedData, wrongCause), [
      "safe stop: BucketNameInUse",
      "wording: nothing in the program or the stores explains BucketNameInUse",
    ]);
  });
});
