import assert from "node:assert/strict";
import { measureStore } from "../../../bench/stores/measure";
import { STORE_NAMES } from "../../../tools/local/store";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

describe("the store benchmark", function () {
  this.timeout(180_000);

  for (const name of STORE_NAMES) {
    it(`on ${name}: replays the driver's requests, whose number does not grow with the store`, async function () {
      const store = await startStoreOrSkip(this, name);
      const { bySize } = await measureStore(store, [6, 30]).finally(store.stop);
      const [few = 0, many] = bySize.map(({ requests }) => requests);
      assert.ok(few > 0);
      assert.equal(many, few);
    });
  }
});
