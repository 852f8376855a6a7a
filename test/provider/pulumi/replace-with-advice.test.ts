import assert from "node:assert/strict";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { withReplaceWithAdvice } from "../../../provider/pulumi/replace-with-advice";
import { RunContext } from "../../../provider/run/context";
import { ExportedState } from "../../../provider/run/stack-state";
import { errorText } from "../../../provider/util/error-text";
import { CosiError, repeat, step, type Message } from "../../../provider/util/errors";

const urn = "urn:pulumi:dev::shop::pulumi-nodejs:dynamic/cosi:Bucket::photos";
const unprotected = {
  urn,
  id: "photos",
  type: "pulumi-nodejs:dynamic/cosi:Bucket",
  outputs: { deletionPolicy: "Delete", protectData: false },
};
const linked = { ...unprotected, replaceWith: [`${urn}-leader`] };

async function shown(error: Error, entry: object, isOperation = false): Promise<string> {
  const ctx = new RunContext();
  ctx.state.readUnconfirmed = () => Promise.resolve(new ExportedState([entry]));
  return errorText(await withReplaceWithAdvice(ctx, error, isOperation));
}

const failure = (...advice: Message[]) =>
  new CosiError("BucketMissing", ["It failed.", advice], { diagnostics: "Call" });

describe("the advice to remove replaceWith", () => {
  for (const text of ["Repeat the command.", "Then retry.", "Versuchen Sie es erneut."]) {
    it(`precedes the step: ${text}`, async () => {
      const message = await shown(failure(repeat(text)), linked);
      assert.ok(
        message.startsWith("[BucketMissing] It failed. The option replaceWith can delete the data of photos"),
        message,
      );
      assert.ok(message.endsWith(`\`. ${text}\nCall`), message);
    });
  }

  it("follows the first line of a failed operation, whatever it says", async () => {
    assert.match(
      await shown(failure("Wait."), linked, true),
      /It failed\. Wait\. The option replaceWith .*\nCall$/,
    );
  });

  it("is not caused by words", async () => {
    const error = failure("Revert, Retain, repeat and --replace are names here.");
    assert.equal(await shown(error, linked), error.message);
  });

  it("is given for an option that the state may lack only before --replace, also in a quoted error", async () => {
    const cause = failure(step("Start anew.", { do: "replace" }));
    const quoting = new FailedResourceError(`${cause.message} It stays in the state.`, "id", {}, { cause });
    assert.match(
      await shown(quoting, unprotected, true),
      /It failed\. If the program uses the option replaceWith, .* Start anew\./,
    );
    assert.equal(await shown(failure(repeat()), unprotected, true), failure(repeat()).message);
  });

  it("is not given for protected data", async () => {
    const error = failure(step("Start anew.", { do: "replace" }));
    assert.equal(
      await shown(error, { ...linked, outputs: { deletionPolicy: "Delete" } }, true),
      error.message,
    );
  });
});
