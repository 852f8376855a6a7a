import assert from "node:assert/strict";
import { extentOf } from "./extent";
import { Fixtures } from "./fixtures";

describe("the stacks that test:integration runs with the CLI", () => {
  it("are those of the newest release, two of 0.4.0, one each of 0.5.0 and 0.6.0, and the oldest complete and plugin stacks", () => {
    const releases = ["0.1.0", "0.2.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"].map(
      (version) => new Fixtures(version),
    );
    const names = ["complete", "apps", "controller", "plugin", "garage"] as const;
    assert.deepEqual(
      releases.map(({ version }) => names.map((name) => extentOf(version, name, releases)).join(" ")),
      [
        "destroy none none none none",
        "none none none preview none",
        "none changes destroy none none",
        "none destroy none none none",
        "none destroy none none none",
        "whole whole whole whole changes",
      ],
    );
  });
});
