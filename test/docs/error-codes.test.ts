import assert from "node:assert/strict";
import { errorCodesPage, readCodeGroups } from "../../tools/error-codes";
import { allPages, filesIn, Page, readFile } from "../support/docs/page";

describe("the error codes", () => {
  const codes = readCodeGroups().flatMap((group) => group.codes.map(({ code }) => code));

  it("are listed in docs/reference/error-codes.md; `npm run docs` regenerates it", () => {
    assert.equal(new Page("docs/reference/error-codes.md").text, errorCodesPage());
  });

  it("are declared once", () => {
    assert.ok(codes.includes("DataProtected"));
    assert.deepEqual(
      codes.filter((code, index) => codes.indexOf(code) !== index),
      [],
    );
  });

  it("are all used", () => {
    const source = filesIn(["provider", "components", "cli"], /\.ts$/).map(readFile).join("\n");
    assert.deepEqual(
      codes.filter((code) => !source.includes(`"${code}"`)),
      [],
    );
  });

  it("include every code that a page quotes", () => {
    const quoted = allPages().flatMap(({ text }) => text.match(/(?<=`\[)[A-Z]\w+(?=\])/g) ?? []);
    assert.deepEqual(
      quoted.filter((code) => !codes.includes(code)),
      [],
    );
  });
});
