import assert from "node:assert/strict";
import { runtime } from "@pulumi/pulumi";
import { isSecretOutput, isUnknown, secretOutput } from "../../../provider/util/values";

describe("the copies of Pulumi's constants", () => {
  it("recognize the SDK's unknown value", () => {
    assert.ok(isUnknown(runtime.unknownValue));
  });

  it("mark and recognize a secret as the SDK does", () => {
    const secret = { [runtime.specialSigKey]: runtime.specialSecretSig, value: "key" };
    assert.deepEqual(secretOutput<unknown>("key"), secret);
    assert.ok(isSecretOutput(secret));
  });
});
