// The Pulumi program of every generated sequence. It creates the resources that a list of declarations describes.
const { compileFunction } = require("node:vm");
const pulumi = require("@pulumi/pulumi");
const cosi = require("pulumi-cosi");
const { FakeWorkload } = require("./fake-workload.cjs");

class Parent extends pulumi.ComponentResource {
  constructor(name) {
    super("test:index:Parent", name);
  }
}

/** Runs the CommonJS text of a program, with the project's configuration. */
function Script(_name, { source, config = {} }) {
  for (const [key, value] of Object.entries(config))
    pulumi.runtime.setConfig(`${pulumi.getProject()}:${key}`, value);
  compileFunction(source, ["require", "exports"])(require, {});
}

/** Turns `bucketTrigger` into a transformation, which a declaration cannot contain. */
function withBucketTrigger({ bucketTrigger: replacementTrigger, ...options } = {}) {
  if (replacementTrigger === undefined) return options;
  const trigger = ({ type, props, opts }) =>
    type.endsWith("cosi:Bucket") ? { props, opts: { ...opts, replacementTrigger } } : undefined;
  return { ...options, transformations: [trigger] };
}

const classes = { FakeWorkload, Parent, Script };

module.exports = function declare(declarations) {
  // An alias can name the parent after the program has removed it.
  const parent = pulumi.createUrn("parent", "test:index:Parent");
  const resources = new Map([
    ["stack", pulumi.rootStackResource],
    ["parent", parent],
  ]);
  const resolve = (value) => {
    if (Array.isArray(value)) return value.map(resolve);
    if (typeof value !== "object" || value === null) return value;
    if (value.$secret !== undefined) return pulumi.secret(value.$secret);
    if ("$output" in value) return pulumi.output(resolve(value.$output) ?? undefined);
    if ("$unset" in value) return undefined;
    if ("$late" in value) return pulumi.output(pulumi.runtime.isDryRun() ? pulumi.unknown : value.$late);
    if (value.$resource !== undefined) {
      const resource = resources.get(value.$resource);
      return value.output === undefined ? resource : resource[value.output];
    }
    const entries = Object.entries(value).filter(([, entry]) => entry !== undefined);
    return Object.fromEntries(entries.map(([key, entry]) => [key, resolve(entry)]));
  };
  for (const { type, id, name, args, options } of declarations) {
    const Resource = classes[type] ?? type.split(".").reduce((module, key) => module[key], cosi);
    resources.set(
      id ?? name,
      new Resource(name.split("/").at(-1), resolve(args), withBucketTrigger(resolve(options))),
    );
  }
};
