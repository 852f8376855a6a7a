import assert from "node:assert/strict";
import type { ResourceValidationPolicy, StackValidationArgs, StackValidationPolicy } from "@pulumi/policy";
import { allowedDrivers, credentialsInNamedNamespaces, noDeleteInProduction } from "../../policy";
import { hasAccount } from "../../policy/resources/accounts";
import { configured, evaluate } from "./evaluate";

const prefix = "pulumi-nodejs:dynamic/cosi/controller:";

describe("the policy pack in controller mode", () => {
  for (const kind of ["BucketClaim", "ObjectBucketClaim"]) {
    const violations = async (
      policy: ResourceValidationPolicy & Partial<StackValidationPolicy>,
      outputs: object,
      config = {},
      stack = "prod",
    ): Promise<string> => {
      const type = prefix + kind;
      const resource = {
        type,
        name: "photos",
        urn: `urn:pulumi:${stack}::shop::${type}::photos`,
        props: { ready: true, ...outputs },
      };
      const args: unknown = { resources: [resource], stackTags: new Map(), getConfig: configured(config) };
      const found: string[] = [];
      await policy.validateStack?.(args as StackValidationArgs, (message) => found.push(message));
      return found.join("\n");
    };

    it(`rejects a production ${kind} whose bucket may be deleted`, async () => {
      assert.match(
        await violations(noDeleteInProduction, { deletionPolicy: "Delete" }),
        /photos: .* is "Delete"/,
      );
      assert.match(await violations(noDeleteInProduction, { deletionPolicy: null }), /cannot be read/);
      for (const outputs of [{ deletionPolicy: "Retain" }, { adopted: true }, { ready: undefined }]) {
        assert.equal(await violations(noDeleteInProduction, outputs), "");
      }
      assert.equal(await violations(noDeleteInProduction, {}, { except: ["photos"] }), "");
      assert.equal(await violations(noDeleteInProduction, {}, {}, "dev"), "");
    });

    it(`checks the driver that provisioned the ${kind}`, async () => {
      const config = { drivers: ["good.example.com"] };
      assert.match(
        await violations(allowedDrivers, { driverName: "bad.example.com" }, config),
        /"bad\.example\.com"/,
      );
      assert.equal(await violations(allowedDrivers, { driverName: "good.example.com" }, config), "");
    });
  }

  it("checks the namespaces of the controller's Secrets and of their copies", () => {
    for (const [kind, hasSecret] of Object.entries({
      BucketAccess: true,
      ObjectBucketClaim: true,
      BucketClaim: false,
    })) {
      const resource = {
        type: prefix + kind,
        name: "photos",
        props: { namespace: "default" },
        propertyDependencies: {},
      };
      assert.equal(evaluate(credentialsInNamedNamespaces, resource)?.length === 1, hasSecret, kind);
      assert.equal(hasAccount(resource), hasSecret, kind);
    }
  });
});
