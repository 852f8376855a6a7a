import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import { ConstructRequest } from "@pulumi/pulumi/proto/provider_pb";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import { DynamicResource } from "../../../provider/pulumi/resource";
import { errorForHost, hooksOf, requirePrivateFields } from "../../../provider/pulumi/sdk-workarounds";
import { CosiError } from "../../../provider/util/errors";
import { SecretMask } from "../../../provider/util/secrets/secret-mask";
import { errorWith } from "../../support/errors";

describe("errors in the provider host", () => {
  const secrets = new SecretMask();
  secrets.remember("hunter2-key");

  it("[GRPC-062] shows an expected error once, and does not change a shared error object", () => {
    const { message } = new CosiError("KubernetesUnavailable", "No response.");
    const shared = Object.freeze(new FailedResourceError(message, "id", { name: "photos" }));
    const error = errorForHost(shared, secrets);
    assert.ok(error instanceof FailedResourceError);
    assert.deepEqual(
      [error.message, error.reasons, error.properties],
      [message, [message], shared.properties],
    );
    assert.doesNotMatch(`${String(error)}: ${error.stack ?? ""}`, /No response|\n/);
    assert.match(shared.stack ?? "", /sdk-workarounds\.test/);
  });

  it("keeps the stack of an unexpected error and masks its secrets", () => {
    const bug = new TypeError("cannot parse hunter2-key");
    for (const thrown of [bug, new FailedResourceError(bug.message, "id", {}, { cause: bug })]) {
      const error = errorForHost(thrown, secrets);
      assert.equal(error.message, "cannot parse [secret]");
      assert.match(error.stack ?? "", /^TypeError: cannot parse \[secret\]\n.*sdk-workarounds\.test/);
      if (error instanceof FailedResourceError) assert.deepEqual(error.reasons, [error.message]);
    }
  });
});

describe("the private fields of Pulumi's SDK", () => {
  class Probe extends DynamicResource {
    constructor(opts: pulumi.CustomResourceOptions) {
      super("cosi", "Probe", "probe", "probe", {}, opts);
    }
  }
  before(() => pulumi.runtime.setMocks({ newResource: () => ({ id: "id", state: {} }), call: () => ({}) }));

  for (const name of [
    "__name",
    "__pulumiType",
    "__parentResource",
    "__aliases",
    "__protect",
    "__transformations",
    "isKnown",
  ]) {
    it(`report a missing ${name}`, async () => {
      const resource = new Probe({ parent: new Probe({}) });
      await new Promise((resolve) => resource.id.apply(resolve));
      for (const owner of [resource, resource.urn]) Reflect.deleteProperty(owner, name);
      assert.throws(
        () => {
          requirePrivateFields(resource, true);
        },
        errorWith("UnsupportedPulumiSdk", name),
      );
    });
  }

  it("are checked by the constructor of every resource", () => {
    const dropField: pulumi.ResourceTransformation = ({ resource }) =>
      void Reflect.deleteProperty(resource, "__pulumiType");
    assert.throws(() => new Probe({ transformations: [dropField] }), errorWith("UnsupportedPulumiSdk"));
  });
});

describe("the private functions of Pulumi's SDK", () => {
  it("exist in the installed version", () => {
    assert.equal(hooksOf(new ConstructRequest()), undefined);
  });

  for (const [file, name] of [
    ["state", "getStore"],
    ["state", "withLocalStorage"],
    ["settings", "awaitFeatureSupport"],
    ["settings", "waitForRPCs"],
    ["resource", "hookBindingFromProto"],
  ] as const) {
    it(`report a missing ${name} with the version in the lock file`, () => {
      const { packages } = JSON.parse(readFileSync("package-lock.json", "utf8")) as {
        packages: { "node_modules/@pulumi/pulumi": { version: string } };
      };
      const { version } = packages["node_modules/@pulumi/pulumi"];
      const exported = createRequire(__filename)(`@pulumi/pulumi/runtime/${file}`) as Record<string, unknown>;
      const original = exported[name];
      exported[name] = undefined;
      try {
        assert.throws(
          () => hooksOf(new ConstructRequest()),
          errorWith("UnsupportedPulumiSdk", name, `@pulumi/pulumi@${version}`),
        );
      } finally {
        exported[name] = original;
      }
    });
  }
});
