import assert from "node:assert/strict";
import { resourceTypes } from "../../provider/models/descriptors";
import { filesIn, Page, readFile } from "../support/docs/page";

describe("the manual's lists and addresses", () => {
  const source = filesIn(["provider", "components", "cli", "drivers", "policy"], /\.ts$/)
    .map(readFile)
    .join("\n");
  const distinct = (text: string, pattern: RegExp) => [...new Set(text.match(pattern))].sort();

  it("lists exactly the package's environment variables", () => {
    const variable = /\bPULUMI_COSI_[A-Z_]+/g;
    assert.deepEqual(
      distinct(readFile("docs/environment-variables.md"), variable),
      distinct(source, variable),
    );
  });

  it("lists each hidden property and annotation that a release has stored", () => {
    const page = readFile("docs/development/stored-formats.md").replaceAll("`pulumi-cosi/", "`");
    const entries = distinct(readFile("test/compat/fixtures/api.tsv"), /\t(state|name):.*/g).join("\n");
    const keys = distinct(entries, /\b__\w+|(?<=name:pulumi-cosi\/)[\w-]+/g);
    assert.ok(keys.length > 50);
    assert.deepEqual(
      keys.filter((key) => !page.includes(`\`${key}\``)),
      [],
    );
  });

  it("explains each resource that a preview shows, except those of the frozen models", () => {
    const page = readFile("docs/concepts.md");
    const types = [...resourceTypes.keys()].filter((type) => !type.includes("2020"));
    assert.ok(types.length > 10);
    assert.deepEqual(
      types.filter((type) => !page.includes(`\`${type.split(":").at(-1)}\``)),
      [],
    );
  });

  it("has each page that a message names", () => {
    const named = distinct(source, /\bdocs\/[\w/-]+\.md(#[\w-]+)?/g);
    assert.ok(named.length > 0);
    const root = new Page("README.md");
    assert.deepEqual(
      named.flatMap((target) => root.brokenLink(target) ?? []),
      [],
    );
  });
});
