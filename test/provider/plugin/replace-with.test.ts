import assert from "node:assert/strict";
import type { ResourceKind } from "../../../provider/plugin/kind";
import { ReplaceWithGuard } from "../../../provider/plugin/replace-with";
import { RunContext } from "../../../provider/run/context";
import { errorWith } from "../../support/errors";

describe("the plugin's check for replaceWith", () => {
  it("stops only the deletion of protected data if the state is unknown [DATA-005]", async () => {
    const ctx = new RunContext();
    ctx.state.resources = () => Promise.resolve(undefined);
    const guard = Object.assign(new ReplaceWithGuard(ctx), { hasProject: true });
    const urn = "urn:pulumi:prod::shop::cosi:index:Bucket::photos";
    const check = guard.requireAbsent.bind(guard, { type: "Bucket" } as ResourceKind, urn);
    await assert.rejects(
      check({ deletionPolicy: "Delete" }),
      errorWith("DataProtected", "pulumi stack export"),
    );
    await check({ deletionPolicy: "Delete", protectData: false });
    await check({ deletionPolicy: "Retain" });
  });
});
