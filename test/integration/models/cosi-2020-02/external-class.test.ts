import assert from "node:assert/strict";
import { customResourceDefinitionKind } from "../../../../provider/kubernetes/object";
import { crdsFor } from "../../../../provider/models/cosi-2020-02/crds";
import { provisioner } from "../../../support/cosi-2020-02";
import { assertCode } from "../../../support/errors";
import { cluster } from "../../../support/kubernetes/shared-cluster";
import { className, Fixture202002, specOf } from "../../../support/models/cosi-2020-02/fixture";
import { assertSucceeded } from "../../../support/program-stack";

describe("a class from outside the program, whose CRD has no validation rules (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  const isClassExternal = true;
  let fixture: Fixture202002;

  before(async () => {
    const group = "unvalidated.cosi.io";
    const { metadata, spec } =
      crdsFor(group).find((crd) => crd.spec.names.kind === "BucketClass") ?? assert.fail("no CRD");
    const withoutRules: unknown = JSON.parse(JSON.stringify(spec), (key, value: unknown) =>
      key === "x-kubernetes-validations" ? undefined : value,
    );
    await (
      await cluster()
    ).client.create(customResourceDefinitionKind, { metadata: { name: metadata.name }, spec: withoutRules });
    fixture = await Fixture202002.start(group);
  });

  beforeEach(() => {
    fixture.reset();
  });

  after(() => fixture.stop());

  it("gives its defaults to the BucketContent, and matches protocols in any case [K02-034] [K02-044] [K02-051] [K02-113]", async () => {
    const bucketClass = { releasePolicy: undefined, supportedProtocols: ["swift", "S3"] };
    const photos = await fixture.stack("greenfield", { isClassExternal, bucketClass });
    assertSucceeded(await photos.stack.up());
    const spec = specOf((await fixture.objects(photos)).content);
    assert.deepEqual(
      ["provisioner", "accessMode", "releasePolicy", "bucketClassName", "parameters"].map((key) => spec[key]),
      [provisioner, "rw", "Retain", className(photos.namespace), { tier: "gold" }],
    );
  });

  it("is rejected if it is not greenfield, brownfield or static [K02-063]", async () => {
    const { stack } = await fixture.stack("static", {
      isClassExternal,
      bucketClass: { bucketIdentifier: undefined },
    });
    const { stoppedAt, message } = await stack.up();
    assertCode(message, "IncompatibleClass", /secretRef .* bucketIdentifier/);
    assert.equal(stoppedAt, "content");
  });

  for (const [bucketCase, calls] of [
    ["brownfield", ["grant", "revoke"]],
    ["static", []],
  ] as const) {
    it(`has Delete overridden with a warning, and destroy retains the bucket: ${bucketCase} [K02-033] [K02-054]`, async () => {
      const bucketClass = { releasePolicy: "Delete", provisioner };
      const photos = await fixture.stack(bucketCase, { isClassExternal, bucketClass });
      const result = await photos.stack.up();
      assertSucceeded(result);
      const warnings = result.warnings.join("\n");
      assert.match(warnings, new RegExp(`releasePolicy Delete and is ${bucketCase}.* Retain`));
      assert.equal(warnings.includes(`"${provisioner}" is not called`), bucketCase === "static");
      assert.equal(specOf((await fixture.objects(photos)).content)["releasePolicy"], "Retain");
      assertSucceeded(await photos.stack.destroy());
      assert.deepEqual(fixture.driver.rpcs(), calls);
    });
  }
});
