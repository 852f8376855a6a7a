import assert from "node:assert/strict";
import { answers, s3Secrets } from "../../../support/cosi-v1alpha1";
import { OwnTemporaryFolder } from "../../../support/programs/leftovers";
import { Stack } from "../../../support/stack";
import { registerGrantedSecrets } from "../../../support/recovery/kills/granted-secrets";
import { KillableCommand } from "../../../support/recovery/kills/killable-command";
import { objectStorage } from "../../../support/recovery/kills/objectstorage-v1alpha1/subject";

describe("a command that is killed", function () {
  this.timeout(120_000);
  let temporary: OwnTemporaryFolder;
  let stack: Stack;

  beforeEach(async () => {
    temporary = await OwnTemporaryFolder.create();
    stack = await Stack.create({ source: "" }, temporary.variables);
  });
  afterEach(async () => {
    await stack.remove();
    await temporary.remove();
  });

  /** Prints the text in one command, then runs another, which scans that output. */
  const assertPrinted = async (text: string): Promise<void> => {
    const command = new KillableCommand(stack, ["config", "get", text], temporary);
    assert.ok((await command.ended).text.includes(text));
    await stack.succeed(["version"]);
  };

  it("has its output scanned for secrets by the next command, including secrets registered later", async () => {
    const secret = "s3cr3t-of/the+state";
    await assertPrinted(secret);
    stack.registerSecret("a key", secret);
    await assert.rejects(stack.run(["version"]), (error: unknown) => {
      assert.match(String(error), /secrets where none may be:\na key \(plain\) in output \d+ \(config get/);
      return true;
    });
  });

  it("is scanned for granted keys, which may never reach the state, but not for endpoints", async () => {
    const secrets = {
      ...s3Secrets(),
      accessSecretKey: "gr4nted-and/lost",
      endpoint: "http://127.0.0.1:9000",
    };
    const reply = answers.granted("reader", secrets);
    assert.ok(reply instanceof Uint8Array);
    registerGrantedSecrets(stack, objectStorage, "grant", reply);
    await assertPrinted(secrets.endpoint);
    await assert.rejects(assertPrinted(secrets.accessSecretKey), /accessSecretKey of a grant .* in output/);
  });
});
