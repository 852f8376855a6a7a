import assert from "node:assert/strict";
import { reviewOf } from "../../support/cli/review";
import { Page, readFile } from "../../support/docs/page";
import { component, languages, step } from "./steps";

describe("the pull-request comment", () => {
  const deleted = (name: string) =>
    step("delete", languages.TypeScript("Bucket"), name, {
      name,
      deletionPolicy: "Delete",
      driver: { driverName: "s3.pulumi-cosi.dev" },
    });
  const comment = async (steps: readonly object[], ...args: string[]) =>
    (await reviewOf(["-", ...args], JSON.stringify({ steps }))).out;

  it("matches the example in the documentation", async () => {
    const app = (op: string, name: string) =>
      component(op, "cosi:index:AppBucket", name, {
        [languages.TypeScript("Bucket")]: {
          name: `${name}-3f9a`,
          deletionPolicy: "Delete",
          driver: { driverName: "s3.pulumi-cosi.dev", s3: { endpoint: "https://s3.example.com" } },
        },
      });
    assert.deepEqual(new Page("docs/ci.md").blocks("markdown"), [
      await comment([...app("create", "pictures"), ...app("delete", "photos")]),
    ]);
  });

  it("names the driver as such if the store's address is unknown", async () => {
    assert.match(
      await comment([deleted("a")]),
      /\*\*Bucket a\*\* \(driver s3.pulumi-cosi.dev\): bucket a is deleted/,
    );
  });

  it("keeps a name from ending the code span of an alias", async () => {
    const bucket = languages.TypeScript("Bucket");
    const text = await comment([step("create", bucket, "b", undefined, {}), deleted("`@all")]);
    assert.ok(text.includes('aliases: \\[{ name: "\\`@<!-- -->all" }\\] there'), text);
  });

  it("fails on the categories of the pull-request workflow by default, and on none with --fail-on none", async () => {
    const ofWorkflow = /review --fail-on (\S+)/.exec(readFile("examples/ci/github/preview.yml"))?.[1];
    assert.equal(/Default:\s+(\S+)/.exec((await reviewOf(["--help"])).out)?.[1], ofWorkflow ?? "");
    const codeOf = async (steps: readonly object[], ...args: string[]) =>
      (await reviewOf(["-", ...args], JSON.stringify({ steps }))).code;
    const retained = step("delete", languages.TypeScript("Bucket"), "a", {
      name: "a",
      deletionPolicy: "Retain",
    });
    const newKey = step("create", languages.TypeScript("BucketAccess"), "a", undefined, {});
    assert.deepEqual(
      [await codeOf([deleted("a")]), await codeOf([retained]), await codeOf([newKey])],
      [1, 1, 0],
    );
    assert.equal(await codeOf([deleted("a")], "--allow", "a"), 0);
    assert.equal(await codeOf([deleted("a")], "--fail-on", "credential-left"), 0);
    assert.equal(await codeOf([deleted("a")], "--fail-on", "none"), 0);
    assert.match(await comment([deleted("a")], "--fail-on", "none"), /needs attention:\*\* data loss/);
    assert.equal(await codeOf([deleted("a")], "--fail-on", "none,data-loss"), 2);
  });

  it("opens with a verdict that agrees with the exit code", async () => {
    assert.match(
      await comment([deleted("a")], "--fail-on", "data-loss"),
      /^\*\*Storage review failed:.*\n\n\| Change/,
    );
    assert.match(
      await comment([deleted("a")], "--fail-on", "data-loss", "--allow", "a"),
      /^.*needs attention:\*\* data loss/,
    );
    assert.match(
      await comment([step("create", languages.TypeScript("BucketAccess"), "a", undefined, {})]),
      /^.*passed:\*\* only new credentials/,
    );
    assert.match(await comment([]), /^.*passed:\*\* no findings/);
  });

  it("escapes and shortens the table", async () => {
    const text = await comment(["a|b", "c", "d", "e", "f"].map(deleted));
    assert.ok(text.includes("| Data loss | 5 | Bucket a\\|b, Bucket c, Bucket d and 2 more |\n"), text);
  });
});
