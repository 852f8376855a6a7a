import assert from "node:assert/strict";
import { mock } from "node:test";
import * as pulumi from "@pulumi/pulumi";
import { ConstructRequest } from "@pulumi/pulumi/proto/provider_pb";
import * as cosi from "../../index";
import { hooksOf } from "../../provider/pulumi/sdk-workarounds";
import { Page } from "../support/docs/page";
import { everyComponent, type ResourceFactory } from "../support/programs/components/every-component";
import { run } from "./objectstorage/mocks";

type Options = Parameters<ResourceFactory["create"]>[1];

/** The components of every model and mode, and the core resources. */
function everyResource(): Omit<ResourceFactory, "ignorable">[] {
  const namespace = "shop";
  const endpoint = "unix:///run/cosi/cosi.sock";
  const driver = new cosi.Driver("of-apps", { endpoint });
  const postgres = new cosi.Driver("of-databases", { endpoint, contract: "deployment.v1alpha1" });
  const bucket = new cosi.AppBucket("of-apps", { namespace, driver });
  const database = new cosi.AppDatabase("of-databases", { namespace, driver: postgres });
  const controlled = { namespace, mode: "controller", context: "controlled" } as const;
  const app = (what: string, create: ResourceFactory["create"]) => ({ what: `app.${what}`, create });
  const byClass = { namespace, context: "controlled" };
  return [
    ...everyComponent(cosi),
    app("AppBucket", (name, opts) => new cosi.AppBucket(name, { namespace, driver }, opts)),
    app("AppBucketAccess", (name, opts) => new cosi.AppBucketAccess(name, { bucket }, opts)),
    app("AppDatabase", (name, opts) => new cosi.AppDatabase(name, { namespace, driver: postgres }, opts)),
    app(
      "AppDatabaseAccess",
      (name, opts) => new cosi.AppDatabaseAccess(name, { database, accessMode: "ro" }, opts),
    ),
    app(
      "AppBucket",
      (name, opts) => new cosi.AppBucket(name, { ...byClass, storageClassName: "gold" }, opts),
    ),
    {
      what: "objectstorage.BucketClaim",
      create: (name, opts) =>
        new cosi.objectstorage.BucketClaim(
          name,
          { ...controlled, bucketClassName: "gold", protocols: ["S3"] },
          opts,
        ),
    },
    {
      what: "objectbucket.ObjectBucketClaim",
      create: (name, opts) =>
        new cosi.objectbucket.ObjectBucketClaim(
          name,
          { ...controlled, storageClassName: "gold", generateBucketName: name },
          opts,
        ),
    },
  ];
}

/** Previews every resource with the options. @returns The warnings of each. */
async function warningsWith(options: () => Options): Promise<{ what: string; warnings: string[] }[]> {
  const warn = mock.method(console, "warn", () => undefined);
  let created: string[] = [];
  try {
    await run(
      () => {
        const opts = options();
        created = everyResource().map(({ what, create }, index) => (create(`made-${index}`, opts), what));
      },
      { preview: true, answer: ({ name, inputs }) => ({ id: name, state: inputs as object }) },
    );
  } finally {
    warn.mock.restore();
  }
  const lines = warn.mock.calls.map(({ arguments: [line] }) => String(line));
  assert.ok(created.length > 30);
  return created.map((what, index) => ({
    what,
    warnings: lines.filter((line) => line.includes(` ${what.replace(/.*\./, "")} made-${index}: `)),
  }));
}

const isComponent = (what: string) => what.includes(".");

describe("a beforeDelete hook", () => {
  // The SDK's mocks never respond to the registration of a hook, so this one stands for a registered hook.
  const binding = new ConstructRequest.ResourceHooksBinding().setBeforeDeleteList(["backup"]);
  const hooks = hooksOf(new ConstructRequest().setResourceHooks(binding)) ?? {};

  it("causes a warning on every component, which mentions the data if it has any", async () => {
    const found = await warningsWith(() => ({ hooks }));
    for (const { what, warnings } of found) {
      assert.equal(warnings.length, isComponent(what) ? 1 : 0, what);
      for (const warning of warnings) assert.match(warning, /\[HookTooLate\] .* runs too late/);
    }
    const withData = found.filter(({ warnings }) => warnings[0]?.includes("the data is already deleted"));
    assert.deepEqual([...new Set(withData.map(({ what }) => what))].sort(), [
      "app.AppBucket",
      "app.AppDatabase",
      "cosi20200227.Bucket",
      "cosi20200708.Bucket",
      "cosi20200708.BucketRequest",
      "deployment.Deployment",
      "deployment.DeploymentRequest",
      "objectbucket.ObjectBucketClaim",
      "objectstorage.Bucket",
      "objectstorage.BucketClaim",
    ]);
    const [, file = "", anchor = ""] = /\((docs\/\S+)#(\S+)\)/.exec(withData[0]?.warnings[0] ?? "") ?? [];
    assert.match(new Page(file).text, new RegExp(`^## ${anchor.replaceAll("-", " ")}$`, "im"));
  });

  it("causes the warning if a parent's transformation adds it", async () => {
    const found = await warningsWith(() => {
      const addHook: pulumi.ResourceTransformation = ({ type, props, opts }) =>
        type.startsWith("cosi:") ? { props, opts: { ...opts, hooks } } : undefined;
      return { parent: new pulumi.ComponentResource("test:App", "app", {}, { transformations: [addHook] }) };
    });
    for (const { what, warnings } of found) assert.equal(warnings.length, isComponent(what) ? 1 : 0, what);
  });
});

describe("an option without effect", () => {
  it("causes a warning on every resource", async () => {
    for (const { what, warnings } of await warningsWith(() => ({ customTimeouts: { create: "1m" } }))) {
      assert.equal(warnings.length, 1, what);
      assert.match(warnings[0] ?? "", /\[OptionIgnored\] .* the option customTimeouts has no effect/);
    }
  });

  it("has a warning that names the remaining effects, if it is replaceOnChanges on a core resource", async () => {
    for (const { what, warnings } of await warningsWith(() => ({ replaceOnChanges: ["*"] }))) {
      if (!isComponent(what))
        assert.match(warnings.join(), /has no effect on an input .*"\*" replaces/, what);
    }
  });

  it("is an error instead of a warning if it would replace the data or the key of a component", async () => {
    const found = await warningsWith(() => ({ replacementTrigger: "1" }));
    const silent = found.filter(({ what, warnings }) => isComponent(what) && warnings.length === 0);
    // integration/programs/decisive-options.test.ts has their errors.
    assert.deepEqual([...new Set(silent.map(({ what }) => what))].sort(), [
      "app.AppBucket",
      "app.AppBucketAccess",
      "app.AppDatabase",
      "app.AppDatabaseAccess",
      "deployment.DeploymentAccess",
      "deployment.DeploymentRequest",
      "objectbucket.ObjectBucketClaim",
      "objectstorage.BucketAccess",
      "objectstorage.BucketClaim",
    ]);
  });

  it("causes none if it is empty, as other languages send it", async () => {
    const empty = { customTimeouts: { create: "" }, replaceOnChanges: [], hooks: { beforeDelete: [] } };
    const found = await warningsWith(() => ({ ...empty, replacementTrigger: null, version: "" }));
    assert.deepEqual(
      found.flatMap(({ warnings }) => warnings),
      [],
    );
  });
});
