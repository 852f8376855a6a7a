import assert from "node:assert/strict";
import {
  customEntriesAnnotation,
  customEntriesOf,
  customEntriesPatch,
  keylessEntriesOf,
} from "../../../provider/kubernetes/keyless-entries";

const data = { AWS_SECRET_ACCESS_KEY: "a", BUCKET_NAME: "b", BUCKET_NAME_LOGS: "c", "ca.crt": "d", own: "e" };
const secret = (custom?: string) => ({
  metadata: { name: "creds", annotations: custom === undefined ? {} : { [customEntriesAnnotation]: custom } },
  data,
});

describe("the entries of a Secret that hold no key [DATA-015]", () => {
  it("are the standard entries that its record does not except", () => {
    assert.deepEqual(keylessEntriesOf(secret("none"), undefined), [
      "BUCKET_NAME",
      "BUCKET_NAME_LOGS",
      "ca.crt",
    ]);
    const custom = customEntriesOf(["own", "ca.crt", "BUCKET_NAME"]);
    assert.deepEqual(keylessEntriesOf(secret(custom), undefined), ["BUCKET_NAME_LOGS"]);
  });

  it("are, without a record, only those that the component cannot override", () => {
    assert.deepEqual(keylessEntriesOf(secret(), "cosi:index:AppDatabase::orders"), []);
    const reserved = keylessEntriesOf(undefined, "cosi:index:AppBucket::photos");
    assert.deepEqual(
      Object.keys(data).filter((name) => reserved.includes(name)),
      ["BUCKET_NAME"],
    );
  });

  for (const [title, recorded, written, declared, expected] of [
    ["keeps an earlier override", "ca.crt", {}, "BUCKET_PREFIX", "BUCKET_PREFIX,ca.crt"],
    ["trusts a recorded entry that changes", "none", { BUCKET_NAME: "new" }, "none", "none"],
    ["trusts an unrecorded entry that stays", undefined, data, "none", "none"],
    [
      "distrusts an unrecorded entry that changes",
      undefined,
      { BUCKET_NAME: "new", "ca.crt": null },
      "none",
      "BUCKET_NAME,ca.crt",
    ],
    ["knows of no overrides, and so removes the record", "none", {}, undefined, null],
  ] as const) {
    it(`follow from a write that ${title}`, () => {
      const patch = customEntriesPatch(secret(recorded), { data: written }, declared);
      assert.deepEqual(patch, { [customEntriesAnnotation]: expected });
    });
  }
});
