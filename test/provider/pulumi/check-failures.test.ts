import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { CheckFailures } from "../../../provider/pulumi/check-failures";

describe("CheckFailures", () => {
  it("collects every problem and names the property in the message, since the engine would otherwise print its value", () => {
    const failures = new CheckFailures();
    failures.validate("a", 1, (value) => `is ${value}`);
    failures.validate("b", 2, () => undefined);
    failures.add("c", "is missing");
    assert.deepEqual(failures.result({ a: 1 }), {
      inputs: { a: 1 },
      failures: [
        { property: "", reason: "[InvalidArgument] a is 1" },
        { property: "", reason: "[InvalidArgument] c is missing" },
      ],
    });
  });

  it("skips absent and unknown values", () => {
    const failures = new CheckFailures();
    for (const value of [undefined, pulumi.runtime.unknownValue])
      failures.validate("a", value, () => "is wrong");
    assert.deepEqual(failures.result({}).failures, []);
  });
});
