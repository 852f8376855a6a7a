import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { bundledRules } from "../../../../provider/contracts/class-parameters";
import {
  additionalConfigProblem,
  createParameters,
  defaultAllowedConfig,
  knownConfigKeys,
  ownerQuotaProblem,
  sameConfig,
} from "../../../../provider/models/objectbucket/additional-config";

const unknown: unknown = pulumi.runtime.unknownValue;

/** Validates a config against a class. */
const problemOf = (
  config: unknown,
  parameters: Record<string, string> = {},
  allowed: readonly string[] = knownConfigKeys,
) => additionalConfigProblem(config, { allowed, parameters });

describe("the additionalConfig of a claim", () => {
  it("is an optional map of strings", () => {
    for (const config of [undefined, null, {}, { maxObjects: "10" }]) {
      assert.equal(problemOf(config), undefined);
    }
    for (const value of [10, true, null, {}, ["10"]]) {
      assert.match(
        problemOf({ maxObjects: value }) ?? "",
        /^key "maxObjects" .*string/,
        JSON.stringify(value),
      );
    }
    for (const config of ["maxObjects", ["a"], 3]) {
      assert.match(problemOf(config) ?? "", /map of strings/);
    }
  });

  it("is not validated while unknown", () => {
    assert.equal(problemOf(unknown), undefined);
    assert.equal(problemOf({ maxSize: unknown }), undefined);
    assert.match(problemOf({ maxSize: unknown, maxObjects: "x" }) ?? "", /"maxObjects" is "x"/);
  });

  it("can repeat the class's settings but not override them [OBC-006]", () => {
    const parameters = { objectStoreName: "a", objectStoreNamespace: "n", tier: "hot", maxSize: "1Ki" };
    for (const config of [
      { objectStoreName: "b" },
      { objectStore: "b" },
      { objectStoreNamespace: "m" },
      { tier: "cold" },
      { tier: "" },
      { maxSize: "1k" },
      { bucketName: "other" },
      { bucketID: "other" },
      { reclaimPolicy: "Delete" },
      { provisioner: "ceph.rook.io/bucket" },
    ]) {
      const [key = ""] = Object.keys(config);
      const problem = problemOf(config, parameters, [...knownConfigKeys, key]);
      assert.ok(problem?.startsWith(`key "${key}" `) && problem.includes("by the class"), problem);
    }
    for (const config of [
      { objectStoreName: "a" },
      { objectStore: "a" },
      { objectStoreNamespace: "n" },
      { tier: "hot" },
      { maxSize: "1024" },
    ]) {
      assert.equal(problemOf(config, parameters, []), undefined, JSON.stringify(config));
    }
  });

  it("allows quotas by default, and other keys only if the class allows them [OBC-079]", () => {
    const values: Record<string, string> = {
      maxObjects: "1000",
      maxSize: "2G",
      bucketMaxObjects: "1000",
      bucketMaxSize: "2G",
      bucketPolicy: '{"Statement":[]}',
      bucketLifecycle: '{"Rules":[{"ID":"a"}]}',
      bucketOwner: "alice",
      storageClass: "cold",
    };
    assert.deepEqual(knownConfigKeys, Object.keys(values).slice(0, 7));
    for (const [key, value] of Object.entries(values)) {
      const config = { [key]: value };
      const expected = ["maxObjects", "maxSize"].includes(key)
        ? undefined
        : `key "${key}" is not allowed by the class (allowed: "maxObjects", "maxSize"). ` +
          "Remove it or add it to allowedAdditionalConfig";
      assert.equal(problemOf(config, {}, defaultAllowedConfig), expected);
      assert.equal(problemOf(config, {}, [key]), undefined, key);
      assert.match(problemOf(config, {}, []) ?? "", /\(allowed: none\)/, key);
    }
  });

  it("reports what the bundled driver would reject before it advises to allow the key", () => {
    const driverRules = bundledRules({ command: ["cosi-driver-s3"] }, "both");
    const problem = (config: object) =>
      additionalConfigProblem(config, { allowed: defaultAllowedConfig, parameters: {}, driverRules }) ?? "";
    assert.match(problem({ expiry: "<xml/>" }), /^key "expiry" is unknown to the driver.*"bucketLifecycle"/);
    assert.match(problem({ bucketlifecycle: "<xml/>" }), /rename it to "bucketLifecycle"/);
    assert.match(problem({ bucketLifecycle: "<xml/>" }), /is not a JSON object/);
    assert.match(problem({ bucketLifecycle: '{"Rules":[{"ID":"a"}]}' }), /add it to allowedAdditionalConfig/);
    assert.equal(problem({ maxSize: "1Gi" }), "");
    assert.equal(bundledRules({ driverName: "vendor.example.test" }, "both"), undefined);
  });

  it("requires quotas to be quantities [OBC-080]", () => {
    for (const key of ["maxObjects", "maxSize", "bucketMaxObjects", "bucketMaxSize"]) {
      for (const value of ["1000", "2G", "4Ki", "0", ""])
        assert.equal(problemOf({ [key]: value }), undefined);
      for (const value of ["2 GB", "many", "-1", "2KiB"]) {
        assert.equal(
          problemOf({ [key]: value }),
          `key "${key}" is "${value}". Use a quantity such as "1000", "2G" or "4Ki"`,
        );
      }
    }
  });

  it("requires JSON for a policy or rules, and non-empty rules [OBC-080]", () => {
    const object = "not a JSON object";
    const cases: [key: string, value: string, problem?: string][] = [
      ["bucketPolicy", '{"Statement":[]}'],
      ["bucketPolicy", ""],
      ["bucketPolicy", '{"Statement":[],}', object],
      ["bucketPolicy", "[]", object],
      ["bucketPolicy", "null", object],
      ["bucketLifecycle", '{ "Rules": [ { "ID": "a" } ] }'],
      ["bucketLifecycle", ""],
      ["bucketLifecycle", '{"Rules":[]}', 'empty "Rules"'],
      ["bucketLifecycle", "{}", 'no "Rules"'],
      ["bucketLifecycle", '{"Rules":{"ID":"a"}}', 'no "Rules"'],
      ["bucketLifecycle", '{"Rules":["a"]}', '"Rules" entry'],
      ["bucketLifecycle", "Rules: []", object],
    ];
    for (const [key, value, problem] of cases) {
      const found = problemOf({ [key]: value });
      if (problem === undefined) assert.equal(found, undefined, value);
      else assert.match(found ?? "", new RegExp(`^key "${key}" .*${problem}.*Example`));
    }
  });

  it("cannot combine user quotas with bucketOwner, even through its class [OBC-119]", () => {
    const owner = { bucketOwner: "alice" };
    const cases: [config: object | null, parameters: Record<string, string>, quotas?: string][] = [
      [{ ...owner, maxSize: "2G" }, {}, "maxSize"],
      [{ ...owner, maxObjects: "", maxSize: "2G" }, {}, "maxObjects and maxSize"],
      [{ maxObjects: "5" }, owner, "maxObjects"],
      [owner, { maxSize: "2G" }, "maxSize"],
      [null, { ...owner, maxSize: "2G" }, "maxSize"],
      [{ ...owner, bucketMaxSize: "2G" }, {}],
      [{ bucketOwner: "", maxSize: "2G" }, {}],
      [{ maxSize: "2G" }, { bucketOwner: "" }],
      [owner, {}],
    ];
    for (const [config, parameters, quotas] of cases) {
      const found = problemOf(config, parameters);
      if (quotas === undefined) assert.equal(found, undefined);
      else {
        assert.ok(
          found?.startsWith(`combined with the class parameters cannot set both bucketOwner and ${quotas},`),
          found,
        );
      }
    }
    assert.match(
      ownerQuotaProblem({ ...owner, maxObjects: "5", maxSize: "2G" }) ?? "",
      /bucketOwner .*Use bucketMaxObjects and bucketMaxSize/,
    );
  });

  it("is sent with the unchanged class parameters [OBC-033]", () => {
    const parameters = { objectStore: "a", tier: "hot", empty: "" };
    assert.deepEqual(createParameters(parameters, undefined), parameters);
    assert.deepEqual(createParameters(parameters, null), parameters);
    assert.deepEqual(createParameters(parameters, { maxSize: "2G", bucketPolicy: "" }), {
      ...parameters,
      maxSize: "2G",
      bucketPolicy: "",
    });
    assert.deepEqual(createParameters({ maxSize: "1Ki" }, { maxSize: "1024" }), { maxSize: "1Ki" });
  });
});

describe("two additionalConfigs", () => {
  const policy = (text: string) => ({ bucketPolicy: text });
  const lifecycle = (text: string) => ({ bucketLifecycle: text });

  it("are equal if only their notation differs [OBC-080]", () => {
    const pairs: [Record<string, string> | null | undefined, Record<string, string> | null | undefined][] = [
      [undefined, null],
      [null, {}],
      [
        { maxObjects: "1000", maxSize: "2Gi" },
        { maxSize: "2048Mi", maxObjects: "1k" },
      ],
      [policy('{"Version":"1","Statement":[]}'), policy('{ "Statement" : [],\n "Version": "1" }')],
      [
        policy('{"Statement":[{"Action":"s3:GetObject","Effect":"Allow"}]}'),
        policy('{"Statement":[{"Effect":"Allow","Action":["s3:GetObject"]}]}'),
      ],
      [
        lifecycle('{"Rules":[{"ID":"a","Days":1},{"ID":"b","Days":2}]}'),
        lifecycle('{"Rules":[{"Days":2,"ID":"b"},{"ID":"a","Days":1}]}'),
      ],
    ];
    for (const [left, right] of pairs) {
      assert.ok(sameConfig(left, right), JSON.stringify([left, right]));
      assert.ok(sameConfig(right, left), JSON.stringify([right, left]));
    }
  });

  it("differ if a value differs or is empty [OBC-080]", () => {
    const pairs: [Record<string, string> | null | undefined, Record<string, string>][] = [
      [null, policy("")],
      [policy("{}"), policy("")],
      [{ maxSize: "2G" }, { maxSize: "2Gi" }],
      [{ maxSize: "0" }, { maxSize: "" }],
      [{ maxSize: "1000" }, { maxObjects: "1000" }],
      [{ bucketOwner: "1000" }, { bucketOwner: "1k" }],
      // Values of unrecognized keys are compared as strings.
      [{ rules: '{"a":1}' }, { rules: '{ "a": 1 }' }],
      [policy('{"Statement":[{"Action":["a","b"]}]}'), policy('{"Statement":[{"Action":["b","a"]}]}')],
      [policy('{"Statement":[{"Action":"a"}]}'), policy('{"Statement":[{"Action":["a","b"]}]}')],
      [lifecycle('{"Rules":[{"ID":"a","Days":1}]}'), lifecycle('{"Rules":[{"ID":"a","Days":2}]}')],
      [lifecycle('{"Rules":[{"ID":"a"}]}'), lifecycle('{"Rules":[{"ID":"a"},{"ID":"b"}]}')],
      [policy("no JSON"), policy("no  JSON")],
    ];
    for (const [left, right] of pairs) {
      assert.ok(!sameConfig(left, right), JSON.stringify([left, right]));
      assert.ok(!sameConfig(right, left), JSON.stringify([right, left]));
    }
  });
});
