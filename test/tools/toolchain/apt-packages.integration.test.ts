import assert from "node:assert/strict";

import { mirrorOf, requireMajor } from "../../../tools/toolchain/apt-packages";

describe("the packages of another Debian suite", () => {
  it("come from the mirror of the system's own release", () => {
    const targets = "http://vendor.example/ stable\nhttp://mirror.example/debian/ bookworm\n";
    assert.equal(mirrorOf(targets, "bookworm"), "http://mirror.example/debian/");
    assert.throws(() => mirrorOf(targets, ""), /no source/);
  });

  it("are rejected once the suite has another major version", () => {
    const check = (version: string) => () => {
      requireMajor({ name: "sid", major: 20 }, "ceph-mon", `Package: ceph-mon\nVersion: ${version}\n`);
    };
    assert.doesNotThrow(check("1:20.2.4+ds-1"));
    assert.throws(check("21.2.0-1"), /Debian sid now has ceph-mon 21\.2\.0-1, but 20 is expected/);
  });
});
