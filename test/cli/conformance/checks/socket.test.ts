import assert from "node:assert/strict";
import type { Verdict } from "../../../../cli/conformance/check";
import { socketChecks } from "../../../../cli/conformance/checks/socket";
import type { Context } from "../../../../cli/conformance/context";
import { createRunFolder } from "../../../../tools/local/run-folder";

/** Runs GRPC-099 on a fake driver. `isSlow` tells whether its nth start exceeds the time limit. */
async function check(
  isSlow: (start: number) => boolean,
): Promise<{ verdict: Verdict | undefined; starts: number }> {
  const folder = await createRunFolder("conformance");
  let starts = 0;
  const control = {
    endpointVariable: "COSI_ENDPOINT",
    startMilliseconds: 0,
    folder: () => folder.path,
    spawn: () => {
      starts += 1;
      const end = isSlow(starts) ? undefined : { code: 78, signal: null };
      return {
        stderr: end ? "invalid COSI_ENDPOINT" : "",
        ended: () => Promise.resolve(end),
        signal: () => undefined,
      };
    },
  };
  const failsFast = socketChecks.find(({ ids }) => ids.cosi === "GRPC-099");
  const verdict = await failsFast?.run({ control } as unknown as Context);
  await folder.remove();
  return { verdict, starts };
}

describe("the check that a driver fails fast", () => {
  it("starts the driver once for each wrong endpoint", async () => {
    const { verdict, starts } = await check(() => false);
    assert.deepEqual([verdict?.is, starts], ["met", 3]);
  });

  it("repeats a slow start, and passes if the second one exits in time", async () => {
    const { verdict, starts } = await check((start) => start === 1);
    assert.deepEqual([verdict?.is, starts], ["met", 4]);
  });

  it("reports a driver that is slow twice", async () => {
    const { verdict, starts } = await check((start) => start <= 2);
    assert.ok(verdict?.is === "violated");
    assert.deepEqual(
      verdict.problems.map(({ sent, answered }) => [sent, answered]),
      [["a start without COSI_ENDPOINT", "it kept running"]],
    );
    assert.equal(starts, 4);
  });
});
