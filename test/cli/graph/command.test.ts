import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { fixture } from "./fixtures";
import { stateOf } from "./synthetic-state";
import { graph } from "./terminal";

const state = stateOf([{ name: "photos", namespace: "shop" }]);

describe("pulumi-cosi graph", () => {
  let folder: string;
  before(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "graph-"));
    fs.writeFileSync(path.join(folder, "state.json"), state);
  });
  after(() => {
    fs.rmSync(folder, { recursive: true });
  });

  it("renders a state or preview as Mermaid, from a file or standard input", async () => {
    const ofFile = await graph([path.join(folder, "state.json")]);
    assert.equal(ofFile.code, 0);
    assert.match(ofFile.out, /^flowchart LR\n/);
    assert.equal((await graph(["-"], state)).out, ofFile.out);
    assert.match(
      (await graph(["-"], fixture("bare.preview.json"))).out,
      /REPLACED<br\/>up: DELETES the bucket/,
    );
  });

  it("skips output that precedes the JSON document", async () => {
    assert.equal((await graph(["-"], `warning: old\n${state}`)).out, (await graph(["-"], state)).out);
  });

  it("reproduces the diagram in the documentation", async () => {
    const page = fs.readFileSync(path.join(__dirname, "..", "..", "..", "docs", "review.md"), "utf8");
    assert.ok(page.includes(`\n\`\`\`mermaid\n${(await graph(["-"], state)).out}\`\`\`\n`));
  });

  it("draws the program's names with --compact, and still says which data a destroy deletes", async () => {
    const claims = stateOf([
      { name: "photos", namespace: "shop", protect: true },
      { name: "kept", namespace: "shop", policy: "Retain" },
    ]);
    const { out } = await graph(["-", "--compact"], claims);
    assert.match(out, /"bucket photos<br\/>at rgw.example.com<br\/>destroy: DELETES it; blocked by protect"/);
    assert.match(out, /"bucket kept<br\/>at rgw.example.com<br\/>destroy: keeps it"/);
    assert.match(out, /"BucketAccess kept<br\/>namespace shop<br\/>class keys".*classDef loss/s);
    assert.doesNotMatch(out, /bucket-photos|ba-photos|destroy \d|subgraph/);
  });

  it("writes SVG, optionally to a file", async () => {
    const out = path.join(folder, "picture.svg");
    const ended = await graph([path.join(folder, "state.json"), "--format", "svg", "--out", out]);
    assert.deepEqual(ended, { code: 0, out: "", err: "" });
    assert.match(fs.readFileSync(out, "utf8"), /^<svg .*<\/svg>\n$/s);
  });

  it("prints the destroy order, which requires a preview to include unchanged resources", async () => {
    const order = await graph(["-", "--order"], fixture("bare.preview-with-sames.json"));
    assert.match(
      order.out,
      /^flowchart TB\n {2}s1\["destroy, step 1<br\/>account photos-rw: revokes the account"\]\n/,
    );
    const partial = await graph(["-", "--order"], fixture("bare.preview.json"));
    assert.equal(partial.code, 3);
    assert.match(partial.err, /pulumi preview --json --show-sames/);
  });

  for (const [what, text, message] of [
    ["no JSON", "Updating (prod)", /the input is not JSON/],
    ["another document", '{ "a": 1 }', /neither resources nor steps/],
    ["a state without anything of the package", '{ "deployment": {} }', /no pulumi-cosi resources/],
    [
      "a preview that failed",
      '{ "steps": [], "diagnostics": [{ "severity": "error", "message": "error: no such class" }] }',
      /preview .*failed: no such class/,
    ],
  ] as const) {
    it(`reports an error for ${what}`, async () => {
      const { code, out, err } = await graph(["-"], text);
      assert.deepEqual([code, out], [3, ""]);
      assert.match(err, message);
    });
  }

  it("explains what to do if pulumi or the input file is missing", async () => {
    const run = await graph([]);
    assert.equal(run.code, 3);
    assert.match(run.err, /Cannot run pulumi: .*ENOENT.* Install it/);
    const missing = await graph([path.join(folder, "none.json")]);
    assert.match(missing.err, /none\.json cannot be read: /);
    const unwritable = await graph(["-", "--out", path.join(folder, "none", "a.svg")], state);
    assert.equal(unwritable.code, 3);
    assert.match(unwritable.err, /a\.svg cannot be written: /);
  });

  for (const [args, message] of [
    [["a", "b"], /Unexpected argument "b"/],
    [["a", "--", "--stack", "x"], /a file or arguments for pulumi/],
    [["--format", "png"], /--format "png".*: mermaid, svg/],
    [["--compact", "--order"], /--order and --compact draw different pictures/],
    [["--colour"], /--colour/],
    [["-"], /Nothing is piped in/],
  ] as const) {
    it(`rejects the arguments ${args.join(" ")}`, async () => {
      const { code, err } = await graph(args);
      assert.equal(code, 2);
      assert.match(err, message);
    });
  }
});
