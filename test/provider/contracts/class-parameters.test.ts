import assert from "node:assert/strict";
import { checkAccountParameters } from "../../../drivers/postgres/core/account-parameters";
import { checkDeploymentParameters } from "../../../drivers/postgres/core/deployment-parameters";
import { checkParameters } from "../../../drivers/s3/core/parameters";
import { classParametersProblem } from "../../../provider/contracts/class-parameters";
import { bundledDriverName, postgresDriverName } from "../../../provider/contracts/driver-name";
import { ACCOUNT_RULES, DEPLOYMENT_RULES } from "../../../provider/contracts/postgres-parameters";
import { s3Rules } from "../../../provider/contracts/s3-parameters/rules";
import { readFile } from "../../support/docs/page";
import { Lifecycle } from "../../support/lifecycle";
import { bucketAccessProvider, bucketProvider } from "../../support/providers";
import { beginRun } from "../../support/run";
import { driverReference } from "../../support/settings";

type Call = "create" | "grant";
type Parameters = Record<string, string>;

/** The keys in the section "Parameters" of a driver's README, with the calls that take them. */
function documentedKeys(driver: string): [key: string, call: Call][] {
  const [, section = ""] = /^## Parameters\n(.*?)^#/ms.exec(readFile(`drivers/${driver}/README.md`)) ?? [];
  const keysIn = (text = "") => [...text.matchAll(/`([^`=]+)[^`]*`/g)].map(([, key = ""]) => key);
  return section.split("\n\n").flatMap((block) => {
    const rows = block.split("\n").map((line) => line.split(" | "));
    if (block.startsWith("| Call |")) {
      return rows.flatMap(([calls = "", keys]) =>
        (["create", "grant"] as const)
          .filter((call) => calls.includes(call))
          .flatMap((call) => keysIn(keys).map((key): [string, Call] => [key, call])),
      );
    }
    const isList = /^(The keys |`\w+=)/.test(block);
    const keys = block.startsWith("| Key |")
      ? rows.flatMap(([cell]) => keysIn(cell))
      : keysIn(isList ? block : "");
    return keys.map((key): [string, Call] => [key, "create"]);
  });
}

const serviceAccount = "pulumi-cosi/service-account";
const examples: Parameters = {
  region: "eu-west-1",
  accessMode: "ro",
  prefix: "in/",
  deletePrefixes: "locks/",
  [serviceAccount]: "shop/web",
  bucketPolicy: '{"Statement":[]}',
  bucketLifecycle: '{"Rules":[{"Status":"Enabled","Filter":{},"Expiration":{"Days":7}}]}',
  bucketMaxSize: "2G",
  maxSize: "2G",
  bucketMaxObjects: "1000",
  maxObjects: "1000",
  bucketOwner: "alice",
  onDelete: "drop",
  encoding: "LATIN1",
  locale: "de_DE.UTF-8",
  icuLocale: "de-AT",
  extensions: "citext,pgcrypto",
  mode: "readonly",
  onRevoke: "refuse",
  connectionLimit: "10",
};
/** The other keys are flags, or accept any value. */
const exampleOf = (key: string): Parameters => ({
  [key]: examples[key] ?? "true",
  ...(key === "deletePrefixes" && { allowDelete: "false" }),
});
const mapOf = (parameters: Parameters) => new Map(Object.entries(parameters));

/** The failures in the preview of a bucket or an access whose Driver has the input `s3`. */
async function previewFailures(call: Call, parameters: Parameters, authenticationType: string) {
  beginRun();
  const s3 = { endpoint: "https://s3.example.org", oidc: { issuer: "https://example.org", audience: "s3" } };
  const common = {
    driver: driverReference("unix:///unused.sock", { s3 }),
    logicalName: "photos",
    parameters,
  };
  const access = {
    ...common,
    bucketName: "photos",
    bucketId: "photos",
    authenticationType,
    ...(authenticationType === "IAM" && { serviceAccount: { namespace: "shop", name: "web" } }),
  };
  const lifecycle = new Lifecycle(call === "create" ? bucketProvider : bucketAccessProvider);
  return (await lifecycle.check({}, call === "create" ? common : access)).failures;
}

describe("the parameters in the S3 driver's README", () => {
  const documented = documentedKeys("s3");
  const classProblem = (call: Call | "both", parameters: Parameters, authenticationType?: string) =>
    classParametersProblem({ driverName: bundledDriverName }, call, { parameters, authenticationType });

  it("are all that the driver accepts", () => {
    assert.deepEqual(
      documented.map(([key]) => key).sort(),
      Object.keys(s3Rules({ grantsRole: true })).sort(),
    );
  });

  for (const [key, call] of documented) {
    it(`include ${key}, which a class, the preview of a ${call} and the driver accept`, async () => {
      const parameters = exampleOf(key);
      const types = [...(key === serviceAccount ? [] : ["Key"]), ...(call === "grant" ? ["IAM"] : [])];
      for (const type of types) {
        assert.equal(classProblem(call, parameters, type), undefined);
        assert.deepEqual(await previewFailures(call, parameters, type), []);
        checkParameters("parameters", mapOf(parameters), { grantsRole: type === "IAM" });
      }
    });
  }

  it("include a ServiceAccount only for a role, and only as namespace/name", async () => {
    for (const [type, value, reason] of [
      ["Key", "shop/web", /unknown parameter/],
      ["IAM", "web", /as namespace\/name/],
      ["IAM", "shop/*", /is not the name of a ServiceAccount/],
    ] as const) {
      const parameters = { [serviceAccount]: value };
      assert.match(classProblem("grant", parameters, type) ?? "", reason);
      assert.match((await previewFailures("grant", parameters, type)).join(), reason);
      assert.throws(() => {
        checkParameters("parameters", mapOf(parameters), { grantsRole: type === "IAM" });
      }, reason);
    }
    const valid = exampleOf(serviceAccount);
    for (const use of ["create", "both"] as const) assert.match(classProblem(use, valid) ?? "", /unknown/);
    // A preview may not know the class's authentication type.
    assert.equal(classProblem("grant", valid), undefined);
  });
});

describe("the parameters in the PostgreSQL driver's README", () => {
  const documented = documentedKeys("postgres");

  it("are all that the driver accepts", () => {
    const keysOf = (wanted: Call) => documented.filter(([, call]) => call === wanted).map(([key]) => key);
    assert.deepEqual(keysOf("create").sort(), Object.keys(DEPLOYMENT_RULES).sort());
    assert.deepEqual(keysOf("grant").sort(), Object.keys(ACCOUNT_RULES).sort());
  });

  for (const [key, call] of documented) {
    it(`include ${key}, which a class and the driver accept in a ${call}`, () => {
      const parameters = exampleOf(key);
      assert.equal(
        classParametersProblem({ driverName: postgresDriverName }, call, { parameters }),
        undefined,
      );
      (call === "create" ? checkDeploymentParameters : checkAccountParameters)(
        "parameters",
        mapOf(parameters),
      );
    });
  }
});
