import assert from "node:assert/strict";
import { Bucket, BucketAccess, Deployment, DeploymentAccess, Driver } from "../../core";
import schema from "../../provider/plugin/schema.json";
import { kindOf } from "../../provider/plugin/kinds";
import { describedResources } from "../../tools/plugin-schema/resources";
import { schemaOfClasses, type Schema } from "../../tools/plugin-schema/schema";
import argumentTypes from "../../provider/pulumi/inputs/argument-types.json";

const classes = { Driver, Bucket, BucketAccess, Deployment, DeploymentAccess };

describe("the schema for other languages", function () {
  this.timeout(60_000);
  let written: Schema;

  before(() => {
    written = schemaOfClasses();
  });

  it("matches the TypeScript classes; ts-node tools/plugin-schema/main.ts regenerates it", () => {
    assert.deepEqual(schema, written);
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

  it("defines every type that it refers to", () => {
    const text = JSON.stringify(written);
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
function argumentsOf(type: string): string[] {
  const described: Record<string, { properties: Record<string, object> }> = argumentTypes;
  return Object.entries(described[type]?.properties ?? {})
    .filter(([, value]) => !("isInternal" in value))
    .map(([name]) => name);
}
