import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { readReleasedApi, writeReleasedApi } from "./released";

describe("the API reports of the releases", () => {
  let file: string;
  before(() => {
    file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "api-")), "api.tsv");
  });
  after(() => {
    fs.rmSync(path.dirname(file), { recursive: true });
  });

  it("keep the entries of other releases when a release is recorded again", () => {
    fs.writeFileSync(file, "0.1.0\thas\tcore\n0.1.0\tin\tname\tstring\n");
    writeReleasedApi("0.2.0", "in\tname\tstring\nhas\tdraft\n", file);
    writeReleasedApi("0.2.0", "has\tcore\nin\tname\tstring | undefined\n", file);
    assert.equal(readReleasedApi("0.1.0", file), "has\tcore\nin\tname\tstring\n");
    assert.equal(readReleasedApi("0.2.0", file), "has\tcore\nin\tname\tstring | undefined\n");
  });

  it("fail for a release that has no entry", () => {
    assert.throws(() => readReleasedApi("0.0.1"), /no entry of release 0\.0\.1/);
  });
});
