import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { encodeReport } from "../../../../drivers/common/calls/failure-trailer";
import { parseFailureReport, type FailureReport } from "../../../../provider/contracts/failure-report";
import { contractOf } from "../../../../provider/contracts/registry";
import { withAdvice } from "../../../../provider/driver/call/hints";
import { render } from "../../../../provider/util/errors";

const { terms } = contractOf("cosi.v1alpha1");

describe("the report of a bundled driver's failure", () => {
  const [bucket, account, deployment] = ['"a"', '"k"', '"d"'];
  for (const [cause, kind, subject, expected] of [
    ["the store returned 503", "unavailable", { bucket }, "the store returned 503"],
    ["it holds tables", "failed-precondition", { deployment }, 'database "d" holds tables'],
    ['its owner is "x"', "already-exists", { bucket }, 'bucket "a": its owner is "x"'],
    ["it belongs to x", "already-exists", { bucket, account }, 'account "k" belongs to x'],
    ["it is an alias", "not-found", { bucket, account }, 'bucket "a" is an alias'],
    ["it has a\nline break", "internal", {}, "it has a\\u{a}line break"],
  ] as const) {
    it(`has the cause: ${expected}`, () => {
      assert.equal(parseFailureReport(String(encodeReport({ cause }, kind, subject)))?.cause, expected);
    });
  }

  it("is ignored if it cannot be read, and keeps its texts if only the reason is unknown", () => {
    for (const json of [undefined, "", "null", "{", '{"cause":1}'])
      assert.equal(parseFailureReport(json), undefined);
    const later = parseFailureReport('{"reason":"Later","cause":"c","advice":"a"}');
    assert.deepEqual(later, { reason: undefined, cause: "c", advice: "a" });
  });

  const shown = (code: number, verb: "create" | "delete", reason: string, report?: FailureReport) =>
    render(withAdvice({ code, verb, terms, reason, report }));

  it("chooses the advice by its reason, whatever the driver's words are", () => {
    const words = { cause: "xx", advice: "yy" };
    assert.equal(
      shown(status.ALREADY_EXISTS, "create", "zz", { ...words, reason: "NameTaken" }),
      "xx. Choose another name, or adopt the bucket with existingBucketId.",
    );
    assert.equal(
      shown(status.FAILED_PRECONDITION, "delete", "zz", { ...words, reason: "NotEmpty" }),
      'xx. To keep the data, set deletionPolicy to "Retain" and run pulumi up. Yy.',
    );
    assert.equal(
      shown(status.UNAUTHENTICATED, "create", "zz", { ...words, reason: "CredentialsRejected" }),
      "xx. Correct or renew the driver's store credentials.",
    );
    assert.equal(shown(status.FAILED_PRECONDITION, "create", "zz", words), "xx; yy.");
  });

  it("is absent from an older driver, whose whole text gets the default advice for its code", () => {
    const text = 'cannot create bucket "a": it already exists; choose another name';
    assert.ok(shown(status.ALREADY_EXISTS, "create", text).startsWith(`${text}. The name is in use`));
  });
});
