import assert from "node:assert/strict";
import { renderMarkdown } from "../../../cli/review/markdown";
import { PreviewError, readPreview } from "../../../cli/review/preview";
import { review } from "../../../cli/review/review";
import { reviewOf } from "../../support/cli/review";
import {
  driver,
  findingsOf,
  found,
  languages,
  secretOfState,
  step,
  unknownText,
  type StateOptions,
} from "./steps";

for (const [language, typeOf] of Object.entries(languages)) {
  describe(`review findings (${language})`, () => {
    const [bucket, access] = [typeOf("Bucket"), typeOf("BucketAccess")];

    it("report anonymous access on create and replace, but not on update", () => {
      const open = { anonymousAccess: "rw" };
      assert.deepEqual(found(step("create", bucket, "b", undefined, open)), ["access-widening Bucket b"]);
      assert.deepEqual(found(step("create", bucket, "b", undefined, { anonymousAccess: "private" })), []);
      assert.deepEqual(found(step("update", bucket, "b", { anonymousAccess: "ro" }, open)), []);
      const replaced = found(step("replace", bucket, "b", { anonymousAccess: "ro", name: "b" }, open));
      assert.ok(replaced.includes("access-widening Bucket b"), replaced.join());
      const narrower = found(step("replace", bucket, "b", { ...open, name: "b" }, { anonymousAccess: "ro" }));
      assert.ok(!narrower.includes("access-widening Bucket b"), narrower.join());
    });

    it("report added permitted namespaces, but not removed ones", () => {
      const type = "pulumi-nodejs:dynamic/cosi/cosi20200708:AdminBucket";
      const [few, more] = [["shop"], ["shop", "lab"]].map((names) => ({
        permittedNamespaces: names.map((name) => ({ name })),
      }));
      assert.deepEqual(found(step("update", type, "b", few, more)), ["access-widening AdminBucket b"]);
      assert.deepEqual(found(step("update", type, "b", more, few)), []);
      const kind = "kubernetes:cosi.io/v1alpha1:BucketClass";
      const spec = (names: string[]) => ({ spec: { additionalPermittedNamespaces: names } });
      assert.deepEqual(found(step("update", kind, "c", spec([]), spec(["lab"]))), [
        "access-widening BucketClass c",
      ]);
      for (const hidden of ["[secret]", secretOfState, unknownText]) {
        for (const permittedNamespaces of [hidden, [hidden], [{ name: hidden }]]) {
          const [wider, ...others] = findingsOf(step("update", type, "b", few, { permittedNamespaces }));
          assert.equal(wider?.category, "access-widening");
          assert.match(
            wider.what,
            /^more namespaces may be able to use it \(the preview does not show all of them\)$/,
          );
          assert.equal(wider.why, "previously: shop");
          assert.deepEqual(others, []);
        }
        const ofClass = { spec: { additionalPermittedNamespaces: hidden } };
        assert.deepEqual(found(step("update", kind, "c", spec([]), ofClass)), [
          "access-widening BucketClass c",
        ]);
      }
    });

    it("report the account that cosi-2020-02 creates with a bucket", () => {
      const inputs = { driver: { ...driver, contract: "cosi-2020-02" }, deletionPolicy: "Delete" };
      assert.deepEqual(found(step("create", bucket, "b", undefined, inputs)), ["credential-minted Bucket b"]);
      assert.deepEqual(found(step("delete", bucket, "b", inputs)), [
        "data-loss Bucket b",
        "credential-revoked Bucket b",
      ]);
    });

    it("report that an adopted account is retained until a rotation replaces it", () => {
      const existingAccount = { accountId: "theirs" };
      assert.deepEqual(found(step("create", access, "a", undefined, { existingAccount })), []);
      assert.deepEqual(found(step("delete", access, "a", { existingAccount })), [
        "credential-left BucketAccess a",
      ]);
      const rotated = { existingAccount, rotation: { generation: 1 } };
      assert.deepEqual(found(step("delete", access, "a", rotated)), ["credential-revoked BucketAccess a"]);
      const kept = step("delete", access, "a", {}, undefined, { retainOnDelete: true });
      assert.deepEqual(found(kept), ["credential-left BucketAccess a"]);
    });

    it("report a repeated grant if the state has no account", () => {
      const again = step("update", access, "a", {}, {}, { outputs: { accountId: null } });
      assert.deepEqual(found(again), ["credential-minted BucketAccess a"]);
      assert.deepEqual(found(step("update", access, "a", {}, {}, { outputs: { accountId: "a" } })), []);
    });

    it("report lowered bucket protection, but not raised protection", () => {
      const [kept, deleted] = [{ deletionPolicy: "Retain" }, { deletionPolicy: "Delete" }];
      assert.deepEqual(found(step("update", bucket, "b", kept, deleted)), ["protection-lowered Bucket b"]);
      assert.deepEqual(found(step("update", bucket, "b", deleted, kept)), []);
      const unguarded = { ...deleted, protectData: false };
      assert.deepEqual(found(step("update", bucket, "b", deleted, unguarded)), [
        "protection-lowered Bucket b",
      ]);
    });

    it("assume the worst case for an unreadable policy, whatever onDelete says", () => {
      const deletes =
        "DELETES the bucket b (it keeps) and what the driver deletes with it (deletionPolicy Delete)";
      const keeps = "keeps the bucket and its data (deletionPolicy Retain)";
      for (const deletionPolicy of ["[secret]", secretOfState, unknownText]) {
        const gone = (more: object) => found(step("delete", bucket, "b", { deletionPolicy, ...more }));
        assert.deepEqual(gone({ onDelete: deletes }), ["data-loss Bucket b"]);
        assert.deepEqual(gone({ onDelete: keeps }), ["data-loss Bucket b"]);
        assert.deepEqual(gone({}), ["data-loss Bucket b"]);
        assert.deepEqual(gone({ onDelete: "[secret]" }), ["data-loss Bucket b"]);
        assert.deepEqual(gone({ existingBucketId: secretOfState }), []);
        const [lost] = findingsOf(step("delete", bucket, "b", { deletionPolicy }));
        assert.match(lost?.what ?? "", /may be deleted.*the preview does not show its deletionPolicy/);
        assert.equal(lost?.policy, undefined);
        const changes = (before: object, after: object) => found(step("update", bucket, "b", before, after));
        const [was, is] = [{ deletionPolicy: "Retain" }, { deletionPolicy }];
        assert.deepEqual(changes(was, { ...is, onDelete: deletes }), ["protection-lowered Bucket b"]);
        assert.deepEqual(changes(was, { ...is, onDelete: keeps }), ["protection-lowered Bucket b"]);
        assert.deepEqual(changes({ ...is, onDelete: keeps }, { ...is, onDelete: deletes }), [
          "protection-lowered Bucket b",
        ]);
        assert.deepEqual(changes(was, is), ["protection-lowered Bucket b"]);
        assert.deepEqual(changes({ ...is, onDelete: deletes }, { ...is, onDelete: deletes }), []);
        const toldLater = { deletionPolicy: "Delete", existingBucketId: unknownText };
        assert.deepEqual(changes(was, toldLater), ["protection-lowered Bucket b"]);
        const unguarded = { deletionPolicy: "Delete", protectData: deletionPolicy };
        assert.deepEqual(changes({ deletionPolicy: "Delete" }, unguarded), ["protection-lowered Bucket b"]);
      }
    });

    it("report the revocation of a bucket's own account if the policy is unreadable", () => {
      const inputs = {
        driver: { ...driver, contract: "cosi-2020-02" },
        deletionPolicy: "[secret]",
        existingBucketId: "[secret]",
      };
      assert.deepEqual(found(step("delete", bucket, "b", inputs)), ["credential-revoked Bucket b"]);
    });

    it("report both the old and the new account if a rotation revokes nothing", () => {
      const rotation = { generation: 1 };
      const rotated = (before: object, after: object, more: StateOptions = {}) =>
        found({ ...step("replace", access, "a", before, after, more), replaceReasons: ["rotation"] });
      assert.deepEqual(rotated({ rotation: { generation: 0 } }, { rotation }), [
        "credential-rotated BucketAccess a",
      ]);
      const left = ["credential-left BucketAccess a", "credential-minted BucketAccess a"];
      for (const existingAccount of [{ accountId: "theirs" }, "[secret]", secretOfState]) {
        const taken = { existingAccount, rotation: { generation: 0 } };
        assert.deepEqual(rotated(taken, { ...taken, rotation }), left);
        assert.deepEqual(rotated({ existingAccount }, { existingAccount, rotation }), left);
        const again = { existingAccount, rotation: { generation: 2 } };
        assert.deepEqual(rotated({ existingAccount, rotation }, again), [
          "credential-rotated BucketAccess a",
        ]);
      }
      assert.deepEqual(rotated({}, { rotation }, { retainOnDelete: true }), left);
    });
  });
}

describe("review input and output", () => {
  const [bucket, access] = [languages.TypeScript("Bucket"), languages.TypeScript("BucketAccess")];

  it("preserves other providers' properties, regardless of their names", () => {
    const theirs = { granted: "{ a: grant }", __internal: "{", __objects: {}, __recorded: "{'granted':{}}" };
    for (const type of ["postgresql:index/grant:Grant", "pulumi-nodejs:dynamic/cosium:Bucket", "cosi:x:Y"]) {
      const [read] = readPreview(
        JSON.stringify({ steps: [step("create", type, "g", {}, theirs)] }),
        "a test",
      );
      assert.deepEqual(read?.after?.inputs, { driver, ...theirs }, type);
    }
    const type = "pulumi-nodejs:dynamic/cosi/kubernetes:Secret";
    const ours = step("create", type, "s", {}, { __internal: "{'owner':'o'}" });
    const [read] = readPreview(JSON.stringify({ steps: [ours] }), "a test");
    assert.deepEqual(read?.after?.inputs, { driver, owner: "o" });
  });

  it("rejects input that is not a successful preview", () => {
    assert.throws(() => readPreview("no", "a file"), PreviewError);
    assert.throws(() => readPreview("{}", "a file"), /a file has no steps/);
    const failed = { steps: [], diagnostics: [{ severity: "error", message: "error: name is empty\n" }] };
    assert.throws(() => readPreview(JSON.stringify(failed), "a file"), /in a file failed: name is empty/);
  });

  it("rejects a preview that failed without diagnostics, as after a policy violation", async () => {
    const diagnostics = [{ severity: "error", message: "error: preview failed\n" }];
    const steps = [step("update", bucket, "b", {}, {})];
    const refused = /failed: .*policy violation.* pulumi preview without --json/;
    assert.throws(() => readPreview(JSON.stringify({ steps, diagnostics }), "a file"), refused);
    const after = `${JSON.stringify({ steps }, undefined, 2)}\nerror: preview failed\n`;
    assert.throws(() => readPreview(after, "a file"), refused);
    assert.equal((await reviewOf(["-"], JSON.stringify({ steps, diagnostics }))).code, 3);
  });

  it("warns if a piped preview omits unchanged resources or the steps of replacements", async () => {
    const one = step("create", bucket, "b", undefined, {});
    const stack = step("same", "pulumi:pulumi:Stack", "shop-prod", {}, {});
    const note = /--show-replacement-steps and --show-sames/;
    assert.match((await reviewOf(["-"], JSON.stringify({ steps: [stack, one] }))).err, note);
    const stays = step("same", bucket, "c", { deletionPolicy: "Retain" }, { deletionPolicy: "Retain" });
    assert.equal((await reviewOf(["-"], JSON.stringify({ steps: [stack, one, stays] }))).err, "");
    const unordered = step("replace", bucket, "d", {}, {});
    assert.match((await reviewOf(["-"], JSON.stringify({ steps: [stays, unordered] }))).err, note);
  });

  it("assumes that a state without a policy may delete", () => {
    const lost = found({ ...step("delete", bucket, "b", {}), oldState: {} });
    assert.deepEqual(lost, ["data-loss Bucket b"]);
    assert.deepEqual(found(step("delete", bucket, "b", {})), ["data-loss Bucket b"]);
    assert.deepEqual(found(step("update", bucket, "b", { deletionPolicy: "Retain" }, {})), [], "the default");
  });

  it("counts each replacement once, and unmatched delete-replaced steps as deletions", () => {
    const of = (op: string, name: string, id: string) => ({
      op,
      urn: `urn:pulumi:prod::shop::${access}::${name}`,
      oldState: { id },
    });
    const steps = readPreview(
      JSON.stringify({
        steps: [
          of("delete-replaced", "leaves", "1"),
          of("delete-replaced", "stays", "2"),
          of("replace", "stays", "2"),
          of("create-replacement", "stays", "2"),
          of("delete-replaced", "stays", "left"),
        ],
      }),
      "a test",
    );
    assert.deepEqual(
      steps.map(({ op, name, before }) => [op, name, before?.id]),
      [
        ["delete", "leaves", "1"],
        ["replace", "stays", "2"],
        ["delete", "stays", "left"],
      ],
    );
  });

  it("finds the preview amid stderr output", () => {
    assert.deepEqual(readPreview('warning: {x}\n{ "steps": [] }', "a file"), []);
    assert.deepEqual(readPreview('{\n  "steps": []\n}\nwarning: a plugin is old\n', "a file"), []);
  });

  it("escapes Markdown in names", () => {
    const gone = step("delete", bucket, "<b>*_x_*", { name: "n`|", deletionPolicy: "Delete" });
    const text = renderMarkdown(review(readPreview(JSON.stringify({ steps: [gone] }), "a test")));
    assert.ok(text.includes("Bucket \\<b\\>\\*\\_x\\_\\*"), text);
    assert.ok(text.includes("n\\`\\|"), text);
  });

  it("neutralizes mentions, links, and invisible and bidirectional characters in names", () => {
    const name =
      "@everyone ~~x~~ &lt; $a$ http://evil.example www.evil.example \u001b[31mred \u202eabc\u200b";
    const gone = step("delete", bucket, name, { name: "n", deletionPolicy: "Delete" });
    const text = renderMarkdown(review(readPreview(JSON.stringify({ steps: [gone] }), "a test")));
    for (const part of [
      "@<!-- -->everyone \\~\\~x\\~\\~ \\&lt; \\$a\\$",
      "http\\://evil.example www\\.evil.example",
      "\\\\u{1b}\\[31mred \\\\u{202e}abc\\\\u{200b}",
    ]) {
      assert.ok(text.includes(part), `${part}\n${text}`);
    }
    assert.doesNotMatch(text, /\u200b|\u202e/);
    assert.ok(!text.includes("\u001b"));
  });
});
