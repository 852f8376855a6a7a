import assert from "node:assert/strict";
import { waitingKeysOf } from "../../../provider/keys/waiting-key";

describe("a waiting key in the state", () => {
  const key = { name: "web", accountId: "web", since: "2026-01-01T00:00:00Z", checksum: null };

  it("of release 0.4.0 counts as leaked if its access has a trigger, and has the access's overlap", () => {
    const read = (rotation: object) => waitingKeysOf({ retiredAccounts: [key], rotation });
    assert.deepEqual(read({ trigger: "2", overlapHours: 24 }), [
      { ...key, cause: "trigger", overlapHours: 24 },
    ]);
    assert.deepEqual(read({ overlapHours: 1 }), [{ ...key, cause: "routine", overlapHours: 1 }]);
  });

  it("of a later release keeps its own cause and overlap", () => {
    const stored = { ...key, cause: "routine", overlapHours: 2 } as const;
    const rotation = { trigger: "2", overlapHours: 24 };
    assert.deepEqual(waitingKeysOf({ retiredAccounts: [stored], rotation }), [stored]);
  });
});
