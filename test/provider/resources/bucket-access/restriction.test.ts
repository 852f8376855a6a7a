import assert from "node:assert/strict";
import type { AccountObservation } from "../../../../provider/resources/bucket-access/checking/observation";
import { restrictionOf } from "../../../../provider/resources/bucket-access/granting/restriction";

describe("the restriction that keeps a schedule from rotating a key [DATA-015]", () => {
  const unknown = { reason: "timeout", isPermanent: false };
  const lost = { extra: [], lost: ["write on photos", "read on logs"] };
  const of = (key: AccountObservation["key"], rights: AccountObservation["rights"], hasNewBucket = false) =>
    restrictionOf({ key, rights }, { hasNewBucket });

  it("is a disabled account, whatever its rights", () => {
    assert.equal(of("disabled", unknown, true), "is disabled in the store");
  });

  it("is the loss of a working key's rights, unless the update has created one of its buckets", () => {
    assert.equal(of("works", lost), "is restricted in the store (write on photos; read on logs)");
    assert.equal(of("works", lost, true), undefined);
  });

  it("is neither an added right, nor a key that does not work, nor a failed check", () => {
    assert.equal(of("works", { extra: ["write on logs"], lost: [] }), undefined);
    assert.equal(of("works", unknown), undefined);
    for (const key of ["dead", "missing", "rejected", unknown] as const)
      assert.equal(of(key, lost), undefined);
  });
});
