import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { Bucket, BucketAccess, Deployment, DeploymentAccess, Driver } from "../../../core";
import * as cosi from "../../../index";
import schema from "../../../provider/plugin/schema.json";
import { kindOf } from "../../../provider/plugin/kinds";
import { describedResources } from "../../../tools/plugin-schema/resources";
import { schemaOfClasses, type Schema } from "../../../tools/plugin-schema/schema";
import type { DescribedArguments } from "../../../provider/pulumi/inputs/described";
import argumentTypes from "../../../provider/pulumi/inputs/argument-types.json";

const classes = { Driver, Bucket, BucketAccess, Deployment, DeploymentAccess };
const {
  AppBucket,
  AppBucketAccess,
  AppDatabase,
  AppDatabaseAccess,
  objectstorage,
  objectbucket,
  deployment,
} = cosi;
const clusterInputs = ["context", "installation", "kubeconfig"];
const modules = {
  app: { AppBucket, AppBucketAccess, AppDatabase, AppDatabaseAccess },
  objectstorage,
  objectbucket,
  deployment,
};

describe("the schema for other languages", () => {
  let written: Schema;

  before(() => {
    written = schemaOfClasses();
  });

  it("matches the TypeScript classes; npm run generate:schema regenerates it", () => {
    assert.deepEqual(schema, written);
  });

  it("has no license, which a Python SDK would get in a form that setuptools has deprecated", () => {
    assert.ok(!("license" in schema));
  });

  for (const { type, alternativeNames } of describedResources) {
    it(`declares and describes every argument of ${type}`, () => {
      const { inputProperties } = resource(written, type);
      const expected = argumentsOf(type).filter((name) => !alternativeNames.includes(name));
      assert.deepEqual(Object.keys(inputProperties).sort(), expected.sort());
      for (const [name, { description = "" }] of Object.entries(inputProperties)) {
        assert.ok(description.length > 10, `${type}.${name} has no description`);
        assert.doesNotMatch(description, /\{@|[^\n]\n[^\n]/, `${type}.${name}`);
      }
    });
  }

  it("aliases each resource to the type of its class, regardless of the stack name", () => {
    for (const [type, { __pulumiType }] of Object.entries(classes)) {
      assert.deepEqual(resource(written, type).aliases, [{ type: __pulumiType }], type);
    }
    assert.deepEqual(Object.keys(classes).sort(), describedResources.map(({ type }) => type).sort());
  });

  it("maps each alternative input name to a declared input", () => {
    for (const { type, alternativeNames } of describedResources) {
      const { alternativeNames: told } = kindOf(`cosi:index:${type}`);
      assert.deepEqual(Object.keys(told).sort(), [...alternativeNames].sort(), type);
      for (const name of Object.values(told))
        assert.ok(name in resource(written, type).inputProperties, name);
    }
  });

  it("requires only inputs that the classes require", () => {
    const required = describedResources.map(({ type }) => resource(written, type).requiredInputs);
    assert.deepEqual(required, [[], ["driver"], ["bucket"], ["driver"], ["deployment"]]);
  });

  for (const [module, exported] of Object.entries(modules)) {
    it(`declares and describes every component of ${module} with the arguments that it validates`, () => {
      const file = path.join(__dirname, "..", "..", "..", "components", module, "argument-types.json");
      const validated = JSON.parse(fs.readFileSync(file, "utf8")) as DescribedArguments;
      const components = Object.entries<object>(exported).filter(([, part]) => "__pulumiType" in part);
      assert.ok(components.length > 1);
      for (const [name, component] of components) {
        const token = String(Reflect.get(component, "__pulumiType"));
        const found = written.resources[token] ?? assert.fail(`the schema has no ${token}`);
        assert.equal(found.isComponent, true, token);
        const others = (names: string[]) => names.filter((input) => !clusterInputs.includes(input)).sort();
        assert.deepEqual(
          others(Object.keys(found.inputProperties)),
          others(argumentsOf(name, validated)),
          token,
        );
        assert.deepEqual(found.requiredInputs, validated[name]?.required, token);
        const described = { itself: found, ...found.inputProperties, ...found.properties };
        for (const [part, { description = "" }] of Object.entries(described))
          assert.notEqual(description, "", `${token}: ${part} has no description`);
      }
    });
  }

  it("takes components as resources, drivers as references, and no outputs where TypeScript takes none", () => {
    const inputs = written.resources["cosi:objectstorage:BucketClaim"]?.inputProperties ?? {};
    const types = ["bucketClass", "driver", "mode", "namespace", "protocols"].map((name) =>
      Object.fromEntries(Object.entries(inputs[name] ?? {}).filter(([key]) => key !== "description")),
    );
    assert.deepEqual(types, [
      { $ref: "#/resources/cosi:objectstorage:BucketClass", plain: true },
      { $ref: "pulumi.json#/Any" },
      { $ref: "#/types/cosi:index:Mode", plain: true },
      { type: "string" },
      { type: "array", items: { $ref: "#/types/cosi:objectstorage:ApiProtocol" } },
    ]);
  });

  it("selects the cluster of a module's component through the module's Installation", () => {
    const inputsOf = (token: string) =>
      clusterInputs.filter((name) => written.resources[token]?.inputProperties[name]);
    assert.deepEqual(inputsOf("cosi:objectbucket:StorageClass"), ["installation"]);
    assert.deepEqual(inputsOf("cosi:objectbucket:Installation"), ["context", "kubeconfig"]);
    assert.deepEqual(inputsOf("cosi:index:AppBucket"), clusterInputs);
    assert.deepEqual(inputsOf("cosi:index:AppDatabase"), ["context", "kubeconfig"]);
  });

  it("marks the keys of an AppBucket as secret, but not its endpoint", () => {
    const { accessKeyId, secretAccessKey, endpoint } = resource(written, "AppBucket").properties;
    assert.deepEqual(
      [accessKeyId?.secret, secretAccessKey?.secret, endpoint?.secret],
      [true, true, undefined],
    );
  });

  it("has no module that is named like a resource of the root module, which Pulumi rejects", () => {
    const tokens = Object.keys(written.resources).map((token) => token.toLowerCase().split(":"));
    const format = new RegExp(written.meta.moduleFormat);
    const names = tokens.map(([, module = ""]) => format.exec(module)?.[1]);
    assert.deepEqual(
      tokens.filter(([, module, name]) => module === "index" && names.includes(name)),
      [],
    );
  });

  it("has no object type that refers to a resource, which makes the imports of a Python SDK circular", () => {
    assert.doesNotMatch(JSON.stringify(written.types), /#\/resources\//);
  });

  it("defines every type and resource that it refers to", () => {
    const text = JSON.stringify(written);
    for (const [, token = ""] of text.matchAll(/"#\/resources\/([^"]+)"/g))
      assert.ok(token in written.resources, token);
    for (const [, token = ""] of text.matchAll(/"#\/types\/([^"]+)"/g))
      assert.ok(token in written.types, token);
  });
});

function resource({ resources }: Schema, type: string): Schema["resources"][string] {
  const found = resources[`cosi:index:${type}`];
  if (found === undefined) throw new Error(`the schema has no ${type}`);
  return found;
}

/** The public arguments that the TypeScript class accepts, including inherited ones. */
function argumentsOf(type: string, described: DescribedArguments = argumentTypes): string[] {
  return Object.entries(described[type]?.properties ?? {})
    .filter(([, value]) => !("isInternal" in value))
    .map(([name]) => name);
}
