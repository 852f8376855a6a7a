import assert from "node:assert/strict";
import { component, findingsOf, languages, secretOfState, step, unknownText } from "./steps";

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`the review of access mode changes (${language})`, () => {
    const access = typeOf("BucketAccess");

    /** Reviews a replacement caused by the parameters or by another input. */
    const findingsFor = (before: object, after: object, reasons = ["parameters"]): string[] => {
      const replaced = { ...step("replace", access, "a", before, after), replaceReasons: reasons };
      return findingsOf(replaced)
        .filter(({ category }) => category === "access-widening")
        .map(({ what }) => what);
    };
    const mode = (accessMode: unknown) => ({ parameters: { accessMode } });

    it("reports a wider mode but not a narrower one", () => {
      assert.deepEqual(findingsFor(mode("ro"), mode("rw")), [
        "the account can read and write (accessMode rw)",
      ]);
      assert.deepEqual(findingsFor(mode("ro"), {}), ["the account can read and write (accessMode is unset)"]);
      assert.deepEqual(findingsFor(mode("rw"), mode("ro")), []);
      assert.deepEqual(findingsFor(mode("theirs"), mode("others")), []);
    });

    it("reports a login that gets rights on tables", () => {
      const login = (name: string) => ({ parameters: { mode: name } });
      for (const wider of ["readonly", "readwrite", "admin"]) {
        assert.match(findingsFor(login("connect"), login(wider)).join(), /^the account can read/);
        assert.deepEqual(findingsFor(login(wider), login("connect")), []);
      }
    });

    it("names the parameter that narrows a key, unless the parameters are secret", () => {
      const reasons = (parameters: unknown) => {
        const replaced = step("replace", access, "a", mode("rw"), { parameters });
        const findings = findingsOf({ ...replaced, replaceReasons: ["parameters"] });
        return findings.filter(({ category }) => category === "credential-minted").map(({ why }) => why);
      };
      assert.deepEqual(reasons({ accessMode: "rw", prefix: "a/" }), [
        "parameters changed (prefix unset → a/)",
      ]);
      assert.deepEqual(reasons(secretOfState), ["parameters changed"]);
    });

    it("reports widening if the preview hides the new or old mode", () => {
      const isHidden = ["the account may get more access (the preview does not show accessMode)"];
      for (const word of ["[secret]", secretOfState, unknownText]) {
        assert.deepEqual(findingsFor(mode("ro"), mode(word)), isHidden);
        assert.deepEqual(findingsFor(mode(word), mode(word)), isHidden);
        assert.deepEqual(findingsFor(mode(word), mode("ro")), [
          "the account may get more access (the preview does not show the previous accessMode)",
        ]);
        assert.deepEqual(findingsFor(mode(word), mode("private")), []);
      }
      assert.deepEqual(findingsFor({ parameters: {} }, { parameters: "[secret]" }), [
        "the account may get more access (the preview does not show parameters)",
      ]);
    });

    it("reports a wider prefix, and the rights to delete and to set retention", () => {
      const changed = (before: object, after: object) =>
        findingsFor({ parameters: before }, { parameters: after });
      const narrow = { prefix: "a/b/", allowDelete: "false" };
      assert.deepEqual(changed(narrow, { allowRetention: "true" }), [
        "the account can access the whole bucket",
        "the account can delete objects",
        "the account can set the retention of objects",
      ]);
      for (const prefix of ["a/", "c/"])
        assert.deepEqual(changed(narrow, { ...narrow, prefix }), [
          `the account can access the objects below ${prefix}`,
        ]);
      assert.deepEqual(changed(narrow, { ...narrow, prefix: "a/b/c/" }), []);
      assert.deepEqual(changed({ allowRetention: "true" }, narrow), []);
      assert.deepEqual(changed({}, { prefix: "[secret]", allowDelete: unknownText }), []);
      assert.match(changed({ prefix: "[secret]" }, { prefix: "a/" }).join(), /not show the previous prefix/);
      assert.match(changed({}, { allowRetention: "[secret]" }).join(), /not show allowRetention/);
    });

    it("reports new places to delete in, and the right to list the bucket", () => {
      const changed = (before: object, after: object) =>
        findingsFor({ parameters: before }, { parameters: after });
      const key = (deletePrefixes: string, prefix = "a/") => ({
        prefix,
        allowDelete: "false",
        deletePrefixes,
      });
      assert.deepEqual(changed(key("locks/"), key("locks/,state.lock,tmp/")), [
        "the account can delete a/state.lock, a/tmp/*",
      ]);
      assert.deepEqual(changed(key("locks"), key("locks/")), ["the account can delete a/locks/*"]);
      assert.deepEqual(changed(key("locks/"), key("locks/", "a/b/")), ["the account can delete a/b/locks/*"]);
      assert.deepEqual(changed(key("locks/,tmp/"), key("locks/old/,tmp/one")), []);
      assert.deepEqual(changed({ prefix: "a/" }, key("locks/")), []);
      assert.match(changed(key("locks/"), key("[secret]")).join(), /not show deletePrefixes/);
      assert.match(changed(key("locks/"), key("locks/", "[secret]")).join(), /^[^,]*not show prefix\)$/);
      assert.deepEqual(changed({ prefix: "a/" }, { prefix: "a/", allowBucketListing: "true" }), [
        "the account can list the names of all objects",
      ]);
      assert.deepEqual(changed({ prefix: "a/", allowBucketListing: "true" }, { prefix: "a/" }), []);
    });

    it("reports a narrow key that is replaced by an adopted one", () => {
      const narrow = { parameters: { prefix: "a/" } };
      const adopted = { ...narrow, existingAccount: { accountId: "theirs" } };
      assert.deepEqual(findingsFor(narrow, adopted, ["existingAccount"]), [
        "the account can access the whole bucket",
      ]);
      assert.deepEqual(findingsFor(adopted, narrow, ["existingAccount"]), []);
    });

    it("reports unknown parameters, which the preview shows as an update", () => {
      const updated = (parameters: unknown) =>
        findingsOf(step("update", access, "a", { parameters: { prefix: "a/" } }, { parameters })).map(
          ({ what }) => what,
        );
      assert.match(updated({ prefix: unknownText }).join(), /not show prefix/);
      assert.match(updated({ prefix: "a/", accessMode: unknownText }).join(), /not show accessMode/);
      assert.match(updated(unknownText).join(), /not show parameters/);
      assert.deepEqual(updated({ prefix: "[secret]" }), []);
    });

    it("ignores a hidden mode if another input causes the replacement", () => {
      assert.deepEqual(findingsFor(mode("[secret]"), mode("[secret]"), ["bucketId"]), []);
    });
  });
}

describe("the reasons in the review of an app component", () => {
  function reasons(type: string, child: string, before: object, after: object, replaceReasons: string[]) {
    const dynamic = languages.TypeScript(child);
    const [head, { urn } = assert.fail()] = component("same", `cosi:index:${type}`, "a", { [dynamic]: {} });
    const replaced = step("replace", dynamic, "a", before, after, { parent: head?.urn ?? "" });
    return [...new Set(findingsOf({ ...replaced, urn, replaceReasons }).map(({ why }) => why))];
  }

  for (const [type, child, before, after, expected] of [
    ["AppBucket", "BucketAccess", { accessMode: "ro" }, {}, ["accessMode ro → rw", "accessMode was ro"]],
    ["AppBucketAccess", "BucketAccess", {}, { allowDelete: "false" }, ["allowDelete true → false"]],
    ["AppBucket", "BucketAccess", {}, { prefix: "in/" }, ["prefix unset → in/"]],
    [
      "AppDatabaseAccess",
      "DeploymentAccess",
      { mode: "readwrite" },
      { mode: "readonly" },
      ["accessMode rw → ro"],
    ],
  ] as const) {
    it(`say "${expected[0]}" for an ${type}`, () => {
      const found = reasons(type, child, { parameters: before }, { parameters: after }, ["parameters"]);
      assert.deepEqual(found.sort(), expected);
    });
  }

  it("name the bucket of an access, and the argument that names a bucket", () => {
    const [before, after] = [{ name: "one" }, { name: "other" }];
    assert.deepEqual(reasons("AppBucketAccess", "BucketAccess", before, after, ["bucketName"]), [
      "its bucket changed",
    ]);
    assert.match(reasons("AppBucket", "Bucket", before, after, ["name"]).join(), /^bucketName changed/);
  });
});
