import assert from "node:assert/strict";
import * as fs from "node:fs";
import { runCommandLine } from "../../cli/commands";
import { afterExample, allPages, filesIn, Page, readFile, typeErrors } from "../support/docs/page";

async function helpOf(command: string): Promise<string> {
  let help = "";
  const code = await runCommandLine([command, "--help"], {
    out: (text) => (help += text),
    err: () => undefined,
    input: undefined,
    interactive: false,
    environment: {},
    interrupt: new AbortController().signal,
  });
  assert.equal(code, 0, `unknown command ${command}`);
  return help;
}

describe("the documentation", () => {
  const pages = allPages();
  const commands = pages.flatMap((page) => page.commands());
  const flagsOf = (command: string): string[] => command.match(/(?<= )--[a-z-]+/g) ?? [];

  it("shows the programs of examples/ unchanged, from their first line", () => {
    const programs = pages.flatMap((page) => page.examples());
    assert.ok(programs.length > 5);
    assert.deepEqual(
      programs.filter(({ file, text }) => !readFile(file).startsWith(text)).map(({ file }) => file),
      [],
    );
  });

  it("has a README of under 170 lines", () => {
    const lines = readFile("README.md").trimEnd().split("\n").length;
    assert.ok(lines < 170, `${lines} lines`);
  });

  it("lists every page in its index", () => {
    const listed = new Page("docs/README.md").links().map((target) => `docs/${target}`);
    const files = pages.map(({ file }) => file).filter((file) => /^docs\/(?!README)/.test(file));
    assert.deepEqual(
      files.filter((file) => !listed.includes(file)),
      [],
    );
  });

  it("lists every folder of examples/ in their index", () => {
    const listed = new Set(new Page("examples/README.md").links().map((target) => target.split("/")[0]));
    const folders = fs.readdirSync("examples").filter((name) => name !== "README.md");
    assert.deepEqual(
      folders.filter((name) => !listed.has(name)),
      [],
    );
  });

  it("has TypeScript examples that compile", function () {
    this.timeout(120_000);
    // The providers of the hosted stores are no dependencies, and their page says how its recipes were checked.
    const programs = pages
      .flatMap((page) => page.programs().map((text) => ({ file: page.file, text })))
      .filter(({ text }) => !/ from "@pulumi\/(b2|cloudflare|digitalocean)";/.test(text));
    assert.ok(programs.length > 10);
    const invalid = afterExample("quickstart", ['new cosi.Bucket("x", {});\n']);
    const [expected, ...errors] = typeErrors([invalid, ...programs.map(({ text }) => text)]);
    assert.notDeepEqual(expected, []);
    assert.deepEqual(
      programs.flatMap(({ file }, index) => errors[index]?.map((error) => `${file}: ${error}`)),
      [],
    );
  });

  it("uses only existing npm scripts, commands and flags", async () => {
    const { scripts } = JSON.parse(readFile("package.json")) as { scripts: object };
    assert.ok(commands.length > 10);
    for (const command of commands) {
      const script = /npm run ([\w:-]+)/.exec(command)?.[1];
      if (script !== undefined) assert.ok(script in scripts, command);
      const [, name, args = ""] = /\.bin\/pulumi-cosi (\S+)(.*?)(?: -- | --command |$)/.exec(command) ?? [];
      if (name === undefined) continue;
      const known = flagsOf(await helpOf(name));
      for (const flag of flagsOf(args)) assert.ok(known.includes(flag), `${flag} in ${command}`);
    }
  });

  it("uses only Pulumi commands and flags that tests or tools use", () => {
    const source = filesIn(["test/integration", "test/support", "tools/local", "bench"], /\.ts$/)
      .map(readFile)
      .join("\n");
    const unused = commands.flatMap((command) => {
      const verb = /^pulumi (\w+)/.exec(command)?.[1];
      return verb === undefined
        ? []
        : [verb, ...flagsOf(command)].filter((word) => !source.includes(`"${word}"`));
    });
    assert.deepEqual(unused, []);
  });

  it("links to existing files and headings", () => {
    const others = ["CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"].map((file) => new Page(file));
    const results = [...pages, ...others].flatMap((page) =>
      page.links().map((target) => page.brokenLink(target)),
    );
    assert.ok(results.length > 5);
    assert.deepEqual(
      results.filter((problem) => problem !== undefined),
      [],
    );
  });
});
