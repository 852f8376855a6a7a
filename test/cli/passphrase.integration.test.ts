import assert from "node:assert/strict";
import { runCommandLine } from "../../cli/commands";
import { quickProgram } from "../support/programs/program";
import { Stack } from "../support/stack";

describe("commands that read a stack with a passphrase, through the Pulumi CLI", () => {
  let stack: Stack;
  let passphrase: string;
  before(async () => {
    stack = await Stack.create({ source: "" }, quickProgram);
    passphrase = stack.environment.env["PULUMI_CONFIG_PASSPHRASE"] ?? assert.fail();
    await stack.succeed(["config", "set", "--secret", "token", "value"]);
    await stack.succeed(["up", "--yes", "--skip-preview"]);
    await stack.succeed(["stack", "unselect"]);
  });
  after(() => stack.remove());

  /** @param answers What the user types. Without them, there is no terminal. */
  async function run(args: readonly string[], answers?: string[]) {
    const printed = { out: "", err: "", questions: [] as string[] };
    const code = await runCommandLine(args, {
      out: (text) => (printed.out += text),
      err: (text) => (printed.err += text),
      input: undefined,
      interactive: false,
      askSecret:
        answers &&
        ((question) => {
          printed.questions.push(question);
          return Promise.resolve(answers.shift());
        }),
      environment: { ...stack.environment.env, PULUMI_CONFIG_PASSPHRASE: undefined },
      folder: stack.folder,
      interrupt: new AbortController().signal,
    });
    return { code, ...printed };
  }

  for (const command of ["status", "review"]) {
    it(`${command} takes --stack, and asks once`, async () => {
      const { code, err, questions } = await run([command, "--stack", "test"], [passphrase]);
      assert.deepEqual([code, err, questions.length], [0, "", 1]);
    });
  }

  it("asks again after a wrong passphrase, until the user declines", async () => {
    const { code, err, questions } = await run(["status", "-s", "test"], ["wrong"]);
    assert.deepEqual([code, questions.map((text) => text.split(" ")[0])], [3, ["Enter", "Incorrect"]]);
    assert.match(err, /incorrect passphrase/);
  });

  it("names the variable if there is no terminal", async () => {
    const { code, err } = await run(["status", "-s", "test"]);
    assert.equal(code, 3);
    assert.match(err, /PULUMI_CONFIG_PASSPHRASE/);
  });

  it("graph takes --stack, and needs no passphrase", async () => {
    const { err, questions } = await run(["graph", "--stack", "test"], []);
    assert.deepEqual([err, questions], ["pulumi-cosi graph: The stack has no pulumi-cosi resources.\n", []]);
    assert.match((await run(["graph", "--stack", "test", "state.json"])).err, /either --stack or a file/);
  });
});
