import assert from "node:assert/strict";
import type { LinkedResource } from "../../../policy/resources/accounts";
import {
  validateCopies,
  type CopyingResource,
} from "../../../policy/rules/copied-credentials-in-named-namespaces";
import { asInPreview, configured, unknownObject, unknownText } from "../evaluate";

const access = {
  type: "pulumi-nodejs:dynamic/cosi:BucketAccess",
  name: "photos-rw",
  props: {},
  propertyDependencies: {},
};
const bucketOf = (
  driver: unknown,
  type = "pulumi-nodejs:dynamic/cosi:Bucket",
  from: readonly LinkedResource[] = [],
) => ({ type, name: "photos", props: asInPreview({ driver }), propertyDependencies: { driver: from } });
const bucket = bucketOf({ contract: "cosi.v1alpha1" });

const secret = (namespace: unknown, changes: Partial<CopyingResource> = {}): CopyingResource => ({
  type: "kubernetes:core/v1:Secret",
  name: "copy",
  urn: "urn:pulumi:dev::shop::kubernetes:core/v1:Secret::copy",
  props: asInPreview({ metadata: { namespace } }),
  propertyDependencies: { stringData: [bucket, access], metadata: [] },
  ...changes,
});

/** Returns violations with the URNs that they are reported for. */
function evaluate(
  resource: CopyingResource,
  config: object = {},
): [message: string, urn: string | undefined][] {
  const violations: [string, string | undefined][] = [];
  validateCopies({ resources: [resource], getConfig: configured(config) }, (message, urn) => {
    violations.push([message, urn]);
  });
  return violations;
}

describe("the rule cosi-copied-credentials-in-named-namespaces", () => {
  it("rejects a user-defined Secret with an access's credentials, and names both", () => {
    const [[message, urn] = []] = evaluate(secret("default"));
    assert.match(
      message ?? "",
      /^Secret copy \(credentials of BucketAccess photos-rw\): metadata\.namespace is "default"/,
    );
    assert.equal(urn, "urn:pulumi:dev::shop::kubernetes:core/v1:Secret::copy");
    const account = { ...access, type: "pulumi-nodejs:dynamic/cosi:DeploymentAccess" };
    assert.equal(evaluate(secret("default", { propertyDependencies: { data: [account] } })).length, 1);
  });

  it("rejects a Secret with a plugin access's credentials", () => {
    for (const type of ["cosi:index:BucketAccess", "cosi:index:DeploymentAccess"]) {
      const account = { ...access, type };
      assert.equal(
        evaluate(secret("default", { propertyDependencies: { data: [account] } })).length,
        1,
        type,
      );
    }
  });

  it("accepts the settings of its companion rule, and exceptions by name", () => {
    assert.equal(evaluate(secret("bank"), { namespaces: ["shop"] }).length, 1);
    assert.deepEqual(evaluate(secret("shop"), { namespaces: ["shop"] }), []);
    assert.deepEqual(evaluate(secret("default"), { except: ["co*"] }), []);
  });

  it("allows Secrets without credentials and other resource types", () => {
    assert.deepEqual(evaluate(secret("default", { propertyDependencies: { stringData: [bucket] } })), []);
    assert.deepEqual(evaluate(secret("default", { propertyDependencies: { metadata: [access] } })), []);
    assert.deepEqual(evaluate(secret("default", { type: "kubernetes:core/v1:ConfigMap" })), []);
  });

  it("rejects a Secret with a bucket's credentials if the contract issues them or is unreadable", () => {
    const drivers = [
      { contract: "cosi-2020-02" },
      { contract: unknownText },
      { contract: "another" },
      unknownObject,
      undefined,
    ];
    for (const driver of drivers) {
      for (const type of ["pulumi-nodejs:dynamic/cosi:Bucket", "cosi:index:Bucket"]) {
        const copy = secret("default", { propertyDependencies: { stringData: [bucketOf(driver, type)] } });
        const [[message] = []] = evaluate(copy);
        assert.match(
          message ?? "",
          /^Secret copy \(credentials of Bucket photos\): /,
          JSON.stringify(driver),
        );
      }
    }
    const other = bucketOf({ contract: "cosi-2020-07" });
    assert.deepEqual(evaluate(secret("default", { propertyDependencies: { data: [other] } })), []);
  });

  it("reads the contract of a Driver whose reference is unknown in the preview", () => {
    const driver = (props: Record<string, unknown>): LinkedResource => ({
      type: "cosi:index:Driver",
      name: "store",
      props: asInPreview(props),
      propertyDependencies: {},
    });
    const violationsOf = (...drivers: readonly LinkedResource[]): number => {
      const from = bucketOf(unknownObject, "cosi:index:Bucket", drivers);
      return evaluate(secret("default", { propertyDependencies: { stringData: [from] } })).length;
    };
    assert.equal(violationsOf(driver({})), 0, "the default");
    assert.equal(violationsOf(driver({ contract: "cosi-2020-07" })), 0);
    assert.equal(violationsOf(driver({ contract: "cosi-2020-02" })), 1);
    assert.equal(violationsOf(driver({ contract: unknownText })), 1);
    assert.equal(violationsOf(driver({}), driver({ contract: "cosi-2020-02" })), 1);
    assert.equal(violationsOf({ ...driver({}), type: "pulumi:pulumi:StackReference" }), 1);
  });

  it("rejects an unknown namespace, because an update would report it only after creating the Secret", () => {
    for (const changes of [{}, { props: asInPreview({ metadata: unknownObject }) }]) {
      const [[message] = []] = evaluate(secret(unknownText, changes));
      assert.match(message ?? "", /metadata\.namespace is not known in the preview.* Use a known value/);
    }
    assert.deepEqual(evaluate(secret(unknownText), { except: ["copy"] }), []);
    const other = { propertyDependencies: { stringData: [bucket] } };
    assert.deepEqual(evaluate(secret(unknownText, other)), [], "no credentials");
  });
});
