import assert from "node:assert/strict";
import {
  forcedSuccessor,
  gainedRights,
  gainsRightsOn,
  replacedTerms,
  warnOfGainedRights,
} from "../../../provider/resources/gained-rights";
import type { RunContext } from "../../../provider/run/context";
import type { History } from "../../../provider/run/steps";
import { unknownValue } from "../../../provider/util/values";
import { alwaysOkDriver } from "../../support/cosi-v1alpha1";
import { Lifecycle, printed, type Properties } from "../../support/lifecycle";
import { bucketAccessProvider, bucketProvider, deploymentAccessProvider } from "../../support/providers";
import { configureMoves, beginRun, closeConnections } from "../../support/run";
import { driverReference } from "../../support/settings";

const driver = driverReference("unix:///unused.sock");

/** Returns a function that previews an edit, and returns the rights in its warnings. */
function previewOf(provider: unknown, base: Properties) {
  const resource = new Lifecycle(provider);
  const check = async (olds: Properties, news: Properties) => {
    const { inputs, failures } = await resource.check(olds, { logicalName: "app", ...base, ...news });
    assert.deepEqual(failures, []);
    return inputs;
  };
  return async (before: Properties, after: Properties): Promise<string> => {
    const lines = await printed(async () => {
      beginRun();
      const olds = await check({}, before);
      beginRun();
      const state = { bucketId: "b1", ...olds, accountId: "a1", granted: null, schemaVersion: 1 };
      if ((await resource.diff(state, await check(olds, after))).replaces?.length) await check({}, after);
    });
    return lines
      .flatMap((line) => /access app: .* gains the rights to: (.*?)\. If/.exec(line)?.[1] ?? [])
      .join("\n");
  };
}

describe("the warning about gained rights", () => {
  const bucket = { bucketName: "b1", bucketId: "b1" };
  const key = previewOf(bucketAccessProvider, { driver, ...bucket });
  const edits: [object, unknown, string][] = [
    [{ prefix: "a/" }, undefined, "access the whole bucket"],
    [{ prefix: "a/b/" }, { prefix: "a/" }, "access the objects below a/"],
    [{ accessMode: "ro" }, {}, "write; delete objects"],
    [{ accessMode: "wo" }, {}, "read"],
    [{ allowDelete: "false" }, {}, "delete objects"],
    [{ allowDelete: "false" }, { accessMode: "ro" }, ""],
    [{}, { prefix: "a/", allowBucketListing: "true" }, ""],
    [{ prefix: "a/" }, unknownValue, ""],
    [{ prefix: "a/" }, { prefix: unknownValue }, ""],
  ];
  for (const [before, after, gained] of edits) {
    it(`names "${gained}" from ${JSON.stringify(before)} to ${JSON.stringify(after)}`, async () => {
      assert.equal(await key({ parameters: before }, { parameters: after }), gained);
    });
  }

  it("prints no secret path", async () => {
    const secret = (path: string) => ({
      parameters: { prefix: path, allowDelete: "false", deletePrefixes: path },
      secretParameters: true,
    });
    assert.equal(
      await key(secret("a/"), secret("b/")),
      "access objects outside the prefix; delete more objects",
    );
  });

  it("names an additional bucket that loses its mode", async () => {
    const second = (accessMode?: string) => ({
      additionalBuckets: [{ bucketName: "b2", bucketId: "b2", accessMode }],
    });
    assert.equal(await key(second("ro"), second()), "write in bucket b2");
  });

  it("waits for the rotation that applies an edited class", async () => {
    const ofClass = (trigger: string, parameters = {}) => ({
      bucketAccessClassName: "keys",
      parameters,
      rotation: { trigger },
    });
    assert.equal(await key(ofClass("1", { prefix: "a/" }), ofClass("1")), "");
    assert.equal(await key(ofClass("1", { prefix: "a/" }), ofClass("2")), "access the whole bucket");
  });

  it("covers an update that grants again with an edited class", async () => {
    const fake = await alwaysOkDriver().start();
    const access = new Lifecycle(bucketAccessProvider);
    const wide = {
      driver: driverReference(fake.endpoint),
      logicalName: "app",
      bucketAccessClassName: "keys",
      ...bucket,
    };
    try {
      beginRun();
      const { outputs } = await access.create({ ...wide, parameters: { accessMode: "wo" } });
      beginRun();
      assert.match(
        String(await printed(() => access.update({ ...outputs, granted: null }, wide))),
        /rights to: read/,
      );
    } finally {
      await closeConnections();
      fake.stop();
    }
  });

  it("covers a database login", async () => {
    const login = previewOf(deploymentAccessProvider, {
      driver: { ...driver, contract: "deployment.v1alpha1" },
      deploymentName: "b1",
      deploymentId: "b1",
    });
    const mode = (value: string) => ({ parameters: { mode: value } });
    assert.equal(await login(mode("readonly"), mode("readwrite")), "write");
    assert.equal(await login(mode("connect"), {}), "read; write");
    assert.equal(await login(mode("admin"), {}), "");
  });

  it("covers the 2020 contracts", async () => {
    configureMoves({ b1: "app" });
    const february = previewOf(bucketProvider, { driver: { ...driver, contract: "cosi-2020-02" } });
    assert.equal(await february({ accessMode: "ro" }, {}), "write; delete objects");
    const july = previewOf(bucketAccessProvider, {
      driver: { ...driver, contract: "cosi-2020-07" },
      ...bucket,
    });
    assert.match(await july({ policyActions: { allow: ["s3:GetObject"] } }, {}), /policyActions/);
  });
});

describe("the rights of a key on one bucket [DATA-018]", () => {
  const first = (parameters = {}, more = {}) => ({ bucketId: "photos", parameters, ...more });
  const additional = (accessMode?: string, parameters = {}) => ({
    bucketId: "other",
    parameters,
    additionalBuckets: [{ bucketId: "photos", ...(accessMode && { accessMode }) }],
  });
  const actions = (allow: string[], deny: string[] = []) => first({}, { policyActions: { allow, deny } });

  for (const [change, wide, narrow] of [
    ["mode", first(), first({ accessMode: "ro" })],
    ["prefix", first({ prefix: "a/" }), first({ prefix: "a/b/" })],
    ["right to delete", first(), first({ allowDelete: "false" })],
    ["mode of an additional bucket", additional(), additional("wo")],
    ["mode, which an additional bucket inherits", additional(), additional(undefined, { accessMode: "ro" })],
    ["position in the list", additional("rw", { accessMode: "ro" }), first({ accessMode: "ro" })],
    ["list of allowed actions", actions(["read", "write"]), actions(["read"])],
    ["list of denied actions", actions(["*"]), actions(["*"], ["write"])],
    ["use of policy actions", first(), actions(["read"])],
  ] as const) {
    it(`grow in only one direction with another ${change}`, () => {
      assert.deepEqual(
        [
          gainsRightsOn("photos", narrow, wide),
          gainsRightsOn("photos", wide, narrow),
          gainsRightsOn("photos", wide, wide),
        ],
        [true, false, false],
      );
    });
  }

  it("grow on a bucket that the key did not have, and if the new rights are unknown", () => {
    assert.ok(gainsRightsOn("photos", { bucketId: "other" }, additional("ro")));
    assert.ok(gainsRightsOn("photos", first(), first({ accessMode: unknownValue })));
    assert.ok(gainsRightsOn("photos", first({ accessMode: "ro" }), actions(["write"])));
    assert.ok(gainsRightsOn("photos", first(), { bucketId: "other" }));
    assert.ok(
      gainsRightsOn("logs", additional(), { bucketId: "logs" }),
      "another additional bucket does not count",
    );
    assert.ok(gainsRightsOn("photos", first({ accessMode: "wo" }), actions(["read"])));
  });
});

describe("the rights that an account gains", () => {
  const ofKey = (before: object, after: object) => gainedRights(before, after, { isKey: true }).join("; ");
  const given = (parameters: Record<string, string>, more = {}) => ({ parameters, ...more });

  it("are not compared for a mode that only another driver knows", () => {
    const ofLogin = (before?: object, after?: object) =>
      gainedRights({ parameters: { ...before } }, { parameters: { ...after } }, { isKey: false });
    assert.deepEqual([ofLogin({ mode: "owner" }), ofLogin({ mode: "connect" }, { mode: "owner" })], [[], []]);
    assert.deepEqual(gainedRights({}, given({ mode: "admin" }), { isKey: false }), ["administer"]);
  });

  it("are those of an existing role whenever a login gets another one, whose name may be secret", () => {
    const ofLogin = (before: object, after: object) => gainedRights(before, after, { isKey: false });
    const [wiki, blog] = [given({ existingRole: "wiki" }), given({ existingRole: "blog" })];
    for (const before of [given({ mode: "admin" }), blog])
      assert.deepEqual(ofLogin(before, wiki), ["act as the role wiki"]);
    assert.deepEqual(ofLogin(blog, { ...wiki, secretParameters: true }), ["act as another role"]);
    assert.deepEqual([ofLogin(wiki, wiki), ofLogin(wiki, given({ mode: "admin" }))], [[], []]);
  });

  it("include the actions that policyActions no longer excludes, unless the key only reads", () => {
    const [allow, deny] = [{ policyActions: { allow: ["get"] } }, { policyActions: { deny: ["put"] } }];
    for (const [before, after] of [
      [deny, {}],
      [deny, allow],
      [allow, deny],
    ] as const)
      assert.equal(ofKey(before, after), "use actions that policyActions excluded");
    assert.deepEqual([ofKey(deny, deny), ofKey(allow, { accessMode: "ro" })], ["", ""]);
  });

  it("leave out a new additional bucket, which the program names", () => {
    const readOnly = given({ accessMode: "ro" });
    assert.equal(
      ofKey(readOnly, { ...readOnly, additionalBuckets: [{ bucketName: "new", accessMode: "rw" }] }),
      "",
    );
  });

  it("include listing, unless the key could read the whole bucket", () => {
    for (const before of [{ prefix: "a/" }, { accessMode: "wo" }])
      assert.equal(
        ofKey(given(before), given({ ...before, allowBucketListing: "true" })),
        "list the names of all objects",
      );
  });

  it("have no path if the parameters of either side are secret", () => {
    const [secret, plain] = [{ secretParameters: true }, {}];
    for (const [before, after] of [
      [secret, plain],
      [plain, secret],
    ])
      assert.equal(
        ofKey(given({ prefix: "a/" }, before), given({ prefix: "b/" }, after)),
        "access objects outside the prefix",
      );
  });
});

describe("the comparison with a replaced account, in a fake run", () => {
  type Terms = Parameters<typeof warnOfGainedRights>[1];
  const terms = (mode: string, more = {}) =>
    ({ driver, logicalName: "app", parameters: { accessMode: mode, mode }, ...more }) as Terms;
  const history = (fields: object) =>
    ({ type: "access", id: "app", phase: "new", ...fields }) as History<never>;
  function warnings(before: Terms, after: Terms): string {
    const lines: string[] = [];
    const log = { warn: (_kind: string, _name: string, text: string) => lines.push(text) };
    warnOfGainedRights({ log } as unknown as RunContext, before, after);
    return lines.join();
  }

  it("warns of a key or a login, and only if it gains a right that is enforced", () => {
    const database = { driver: { ...driver, contract: "deployment.v1alpha1" } };
    const adopted = { existingAccount: {} };
    assert.match(warnings(terms("ro"), terms("rw")), /^its key gains/);
    assert.match(warnings(terms("readonly", database), terms("admin", database)), /^its login gains/);
    for (const after of [undefined, terms("ro"), terms("rw", adopted)])
      assert.equal(warnings(terms("ro"), after), "");
    assert.equal(warnings(terms("ro", adopted), terms("rw")), "");
  });

  it("takes the old terms from the planned replacement, or else from the state", () => {
    assert.equal(replacedTerms(history({ plan: { olds: "planned" }, stored: "stored" })), "planned");
    assert.equal(replacedTerms(history({ stored: "stored" })), "stored");
  });

  it("takes the new terms of a forced replacement from the new resource with the same ID", () => {
    const others = [history({ id: "other" }), history({ phase: "kept" }), history({ entry: {} })];
    const successorAmong = (...all: object[]) =>
      forcedSuccessor<unknown>({ steps: { all: () => all } } as unknown as RunContext, history({}));
    assert.equal(successorAmong(...others, history({ inputs: "program" })), "program");
    assert.equal(successorAmong(), undefined);
  });
});
