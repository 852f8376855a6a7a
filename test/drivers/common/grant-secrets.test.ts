import assert from "node:assert/strict";
import { mock } from "node:test";
import { Metadata } from "@grpc/grpc-js";
import { withCallId } from "../../../drivers/common/calls/call-id";
import { GrantSecrets } from "../../../drivers/common/grant-secrets";
import { callMetadata } from "../../../provider/contracts/metadata";

describe("the secrets of a driver's grants", () => {
  let secrets: GrantSecrets;
  beforeEach(() => {
    let count = 0;
    secrets = new GrantSecrets(() => String(++count));
    mock.timers.enable({ apis: ["Date"], now: 86_400_000 });
  });
  afterEach(() => {
    mock.timers.reset();
  });

  function attempt(result: "succeeds" | "fails", call?: string, account = "app"): string {
    const metadata = new Metadata();
    if (call !== undefined) metadata.set(callMetadata, call);
    const { secret, issued } = withCallId(metadata, () => secrets.choose(account));
    if (result === "succeeds") issued();
    return secret;
  }

  it("are the same for the retries of a call whose response was lost, and new for the next call", () => {
    assert.deepEqual(
      [attempt("succeeds", "a"), attempt("succeeds", "a"), attempt("succeeds", "b")],
      ["1", "1", "2"],
    );
  });

  it("are the same after a failure, also for a caller that sends no ID", () => {
    assert.deepEqual([attempt("fails", "a"), attempt("fails"), attempt("succeeds", "b")], ["1", "1", "1"]);
    assert.deepEqual([attempt("succeeds", "a"), attempt("succeeds"), attempt("succeeds")], ["1", "2", "3"]);
  });

  it("never return to a secret that a later grant has ended", () => {
    assert.deepEqual(
      [attempt("succeeds", "a"), attempt("fails", "b"), attempt("succeeds", "c")],
      ["1", "2", "2"],
    );
  });

  it("differ between accounts", () => {
    assert.deepEqual(
      [attempt("fails", "a"), attempt("fails", "a", "other"), attempt("fails", "a")],
      ["1", "2", "1"],
    );
  });

  it("are forgotten 15 minutes after their last use", () => {
    const after = (milliseconds: number) => {
      mock.timers.tick(milliseconds);
      return attempt("fails");
    };
    assert.deepEqual([after(0), after(900_000), after(900_000), after(900_001)], ["1", "1", "1", "2"]);
  });
});
