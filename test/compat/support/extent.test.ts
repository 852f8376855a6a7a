import assert from "node:assert/strict";
import { extentOf } from "./extent";
import { Fixtures } from "./fixtures";

describe("the stacks that test:integration runs on real servers", () => {
  const newest = Fixtures.all().at(-1) ?? assert.fail();

  it("include every stack of the newest release, with a destroy, and all but two with a refresh and an update", () => {
    for (const name of newest.stacks()) {
      const { steps } = extentOf(newest.version, name);
      assert.ok(steps.includes("destroy"), name);
      if (name === "histories" || name === "moved") continue;
      for (const step of ["refresh", "update"] as const) assert.ok(steps.includes(step), name);
    }
  });

  it("include these stacks of older releases, also after a later release", () => {
    const older = Fixtures.all().flatMap((fixtures) =>
      fixtures.stacks().flatMap((name) => {
        const { steps, engine } = extentOf(fixtures.version, name, "99.0.0");
        return steps.length === 0 ? [] : `${fixtures.version} ${name}: ${steps.join(", ")} (${engine})`;
      }),
    );
    assert.deepEqual(older, [
      "0.1.0 complete: destroy (cli)",
      "0.2.0 plugin: preview (cli)",
      "0.4.0 controller: destroy (simulated)",
      "0.4.0 apps: refresh, destroy, update (simulated)",
      "0.5.0 apps: destroy (simulated)",
      "0.6.0 apps: destroy (simulated)",
      "0.12.0 apps: preview, destroy (cli)",
    ]);
  });
});
