import assert from "node:assert/strict";
import { digestOf } from "../../../../../provider/contracts/extension/added-settings";
import { toWire } from "../../../../../provider/contracts/extension/convert";
import { settingFields } from "../../../../../provider/contracts/extension/fields";
import {
  AddedRecord,
  withEarlierRecord,
} from "../../../../../provider/resources/bucket/settings/added-record";
import type { BucketOutputs } from "../../../../../provider/resources/bucket/state";
import { secretOutput } from "../../../../../provider/util/values";

describe("the record of the settings that an adopter has added [DATA-016]", () => {
  const field = "lifecycleRules";
  const expiry = (expirationDays: number) => ({ lifecycleRules: [{ id: "old", expirationDays }] });
  const [none, day, week] = [toWire({}, "photos"), toWire(expiry(1), "photos"), toWire(expiry(7), "photos")];
  const bucket = (more: Partial<BucketOutputs> = {}) =>
    ({ name: "photos", existingBucketId: "photos", ...more }) as BucketOutputs;
  const recordOf = (...values: (typeof day)[]) => ({
    [field]: { owner: "a", digests: values.map((value) => digestOf(field, value)) },
  });
  const recorded = bucket({ settings: expiry(7), __addedSettings: recordOf(week) });

  it("needs a read only where a write may add a hazard to an adopted bucket", () => {
    const read = (olds?: BucketOutputs, outs = bucket()) =>
      settingFields.filter((one) => new AddedRecord(olds, outs, day).needsRead(one));
    for (const olds of [
      undefined,
      bucket(),
      bucket({ settings: expiry(7), __managedSettings: [] }),
      { ...recorded, bucketMissing: true },
    ])
      assert.deepEqual(read(olds), [field]);
    for (const olds of [bucket({ settings: expiry(7) }), { ...recorded, __managedSettings: [] }])
      assert.deepEqual(read(olds), []);
    assert.deepEqual(read(undefined, bucket({ takeOwnershipFrom: "none" })), []);
  });

  it("has a written setting only if a read has shown no hazard, and the owner", () => {
    const after = (...read: Parameters<AddedRecord["noteRead"]>) => {
      const record = new AddedRecord(undefined, bucket(), day);
      record.noteRead(...read);
      record.noteWrite("tags", day, { isCertain: true });
      record.noteWrite(field, day, { isCertain: true });
      return record.addTo(bucket());
    };
    assert.deepEqual(after([field], none, "a"), bucket({ __addedSettings: recordOf(day) }));
    for (const outputs of [
      after([field], week, "a"),
      after([field], none, undefined),
      after(["tags"], none, "a"),
    ])
      assert.deepEqual(outputs, bucket());
  });

  it("has each value that the store may have after a write", () => {
    const after = (value: typeof day, isCertain: boolean) => {
      const record = new AddedRecord(recorded, bucket(), value);
      record.noteWrite(field, value, { isCertain });
      return record.addTo(recorded).__addedSettings;
    };
    assert.deepEqual(
      [after(day, true), after(day, false), after(week, false), after(none, false), after(none, true)],
      [recordOf(day), recordOf(week, day), recordOf(week), recordOf(week), undefined],
    );
  });

  it("is as secret as the settings, and ends with a takeover or a lost bucket", () => {
    const passed = (outputs: BucketOutputs, olds = recorded) =>
      withEarlierRecord(outputs, olds).__addedSettings;
    assert.deepEqual(passed(bucket()), recordOf(week));
    assert.deepEqual(passed(bucket({ secretSettings: true })), secretOutput(recordOf(week)));
    assert.equal(passed(bucket({ takeOwnershipFrom: "none" })), undefined);
    assert.equal(passed(recorded, { ...recorded, bucketMissing: true }), undefined);
  });
});
