import assert from "node:assert/strict";
import { OldKeys } from "../../../provider/run/old-keys";

describe("the deletes of old keys that a run has yet to finish [DATA-015]", () => {
  const [photos, logs] = [{}, {}];

  it("are counted for each access, although their entries have the same name", () => {
    const keys = new OldKeys();
    assert.deepEqual([keys.remaining(), keys.failures, keys.hasNewTrigger], [[], [], false]);
    keys.expectDelete(photos, "first");
    keys.expectDelete(photos, "second");
    keys.expectDelete(logs, "first");
    keys.finishDelete(photos, "first");
    assert.deepEqual([keys.remaining(), keys.remaining(photos)], [["second", "first"], ["second"]]);
  });

  it("lack an entry that Pulumi deleted before it created the replacement", () => {
    const keys = new OldKeys();
    keys.finishDelete(photos, "first");
    keys.expectDelete(photos, "first");
    assert.deepEqual(keys.remaining(), []);
  });
});
