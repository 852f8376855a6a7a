import assert from "node:assert/strict";
import { driver, findingsOf, languages, step, unknownText } from "./steps";

const stored = { name: "orders-1", deletionPolicy: "Retain", driver: { ...driver, seed: "s1" } };
const dropping = { parameters: { onDelete: "drop" } };

describe("the review of a database", () => {
  const lowered = ["protection-lowered"];
  const wider = ["access-widening"];
  const owning = { ownsDatabase: true };
  const adopted = { existingDeploymentId: "orders-1" };
  const taken = { ...adopted, takeOwnershipFrom: "00d8f32a" };
  const updates: readonly (readonly [title: string, previous: object, next: object, categories: string[]])[] =
    [
      ["an extension and a limit", {}, { extensions: ["vector"], connectionLimit: 5 }, []],
      ["dropOnDelete", {}, { dropOnDelete: true }, lowered],
      ["an unknown dropOnDelete", {}, { dropOnDelete: unknownText }, lowered],
      ["the parameter onDelete", {}, dropping, lowered],
      ["a parameter that is no longer overridden", { ...dropping, dropOnDelete: false }, dropping, lowered],
      ["the retry of a failed update", { ...dropping, __pendingParameters: ["onDelete"] }, dropping, lowered],
      ["a change from the parameter to the input", dropping, { dropOnDelete: true }, []],
      ["an overridden parameter", {}, { ...dropping, dropOnDelete: false }, []],
      ["dropOnDelete of an adopted database", adopted, { ...adopted, dropOnDelete: true }, []],
      ["a takeover", adopted, taken, lowered],
      ["dropOnDelete after a takeover", taken, { ...taken, dropOnDelete: true }, lowered],
      ["ownsDatabase", {}, owning, wider],
      ["an unknown ownsDatabase", {}, { ownsDatabase: unknownText }, wider],
      ["the parameter ownsDatabase", {}, { parameters: { ownsDatabase: "true" } }, wider],
      ["the retry of ownsDatabase", { ...owning, __pendingParameters: ["ownsDatabase"] }, owning, wider],
      ["another edit beside ownsDatabase", owning, { ...owning, connectionLimit: 5 }, []],
      ["the end of ownsDatabase", owning, { ownsDatabase: false }, []],
    ];
  for (const [title, previous, next, expected] of updates) {
    it(`reports ${expected[0] ?? "nothing"} for ${title}`, () => {
      for (const typeOf of Object.values(languages)) {
        const update = step(
          "update",
          typeOf("Deployment"),
          "orders",
          { ...stored, ...previous },
          { ...stored, ...next },
        );
        assert.deepEqual(
          findingsOf(update).map(({ category }) => category),
          expected,
        );
      }
    });
  }

  const type = languages.TypeScript("Deployment");
  const urn = `urn:pulumi:prod::shop::cosi:index:AppDatabase$${type}::orders`;

  it("counts secret parameters as wider access only if they may change, or were not applied", () => {
    const inputs = { ...stored, parameters: "[secret]" };
    const isWider = (detailedDiff: object, outputs = {}) =>
      findingsOf({ ...step("update", type, "orders", inputs, inputs, { outputs }), detailedDiff }).some(
        ({ category }) => category === "access-widening",
      );
    assert.equal(isWider({ driver: {} }), false);
    for (const changes of [{ parameters: {} }, { ownsDatabase: {} }, {}])
      assert.equal(isWider(changes), true);
    assert.equal(isWider({ driver: {} }, { __pendingParameters: ["ownsDatabase"] }), true);
  });

  it("counts ownsDatabase as wider access for an adopted database, but not for a new one", () => {
    const create = (inputs: object) =>
      findingsOf(step("create", type, "orders", undefined, { ...stored, ...owning, ...inputs })).map(
        ({ category, object }) => `${category} ${object}`,
      );
    assert.deepEqual(create({}), []);
    assert.deepEqual(create({ existingDeploymentId: "orders-1" }), ["access-widening orders-1"]);
  });

  it("counts the move to another database as a disruption, but not the adoption of the same one", () => {
    const replace = (next: object) =>
      findingsOf({ ...step("replace", type, "orders", stored, { ...stored, ...next }), urn }).map(
        ({ category, object }) => `${category} ${object}`,
      );
    assert.deepEqual(replace({ name: "orders-2" }), [
      "orphaned-data orders-1",
      "workload-disrupted orders-1",
    ]);
    assert.deepEqual(replace({ existingDeploymentId: "orders-1" }), []);
  });

  it("names existingDatabase for a switch to or from it", () => {
    const existing = { name: "wiki", existingDeploymentId: "wiki", __existingRole: "wiki" };
    for (const [before, after] of [
      [{}, existing],
      [existing, {}],
    ]) {
      const replace = step("replace", type, "orders", { ...stored, ...before }, { ...stored, ...after });
      const found = findingsOf({ ...replace, urn, replaceReasons: ["existingDeploymentId", "name"] });
      assert.equal(
        found.find(({ category }) => category === "workload-disrupted")?.why,
        "existingDatabase changed; read existingDatabase from the stack's configuration, so that no other stack follows",
      );
    }
  });

  it("counts another existing role as wider access, but not a rotation or a first login", () => {
    const access = languages.TypeScript("DeploymentAccess");
    const as = (existingRole: string) => ({ driver, parameters: { existingRole } });
    const widened = (op: string, before: object | undefined, after: object, ...replaceReasons: string[]) =>
      findingsOf({ ...step(op, access, "reports", before, after), replaceReasons })
        .filter(({ category }) => category === "access-widening")
        .map(({ what, why }) => `${what}: ${why}`);
    assert.match(
      widened("replace", as("reader"), as("wiki"), "parameters").join(),
      /all rights of the role wiki: its role was reader/,
    );
    assert.equal(widened("replace", as("[secret]"), as("[secret]"), "parameters").length, 1);
    assert.match(widened("replace", { driver }, as("wiki"), "parameters").join(), /its role changed/);
    assert.match(
      widened("update", as("reader"), as(unknownText)).join(),
      /does not show: its role was reader/,
    );
    assert.deepEqual(widened("replace", as("wiki"), as("wiki"), "parameters"), []);
    assert.deepEqual(widened("update", as("[secret]"), as("[secret]")), []);
    assert.deepEqual(widened("create", undefined, as(unknownText)), []);
    assert.deepEqual(widened("replace", as("wiki"), as("wiki"), "rotation"), []);
    assert.deepEqual(widened("create", undefined, as("wiki")), []);
    // An access without a role is still compared by its mode.
    const withMode = (mode: string) => ({ driver, parameters: { mode } });
    assert.match(widened("replace", withMode("readonly"), withMode("admin"), "parameters").join(), /admin/);
    assert.deepEqual(widened("replace", withMode("admin"), withMode("readonly"), "parameters"), []);
  });

  it("says that a deletion drops the tables", () => {
    const before = { ...stored, deletionPolicy: "Delete", dropOnDelete: true };
    const [finding] = findingsOf({ ...step("delete", type, "orders", before), urn });
    assert.equal(finding?.what, "database orders-1 is deleted with all its tables");
  });
});
