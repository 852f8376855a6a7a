import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { useMemoryStack } from "../../support/memory-stack";
import { programWith, type ResourceName } from "../../support/programs/every-model";

describe("an option that would select data or end a key, with a simulated engine and fake servers", () => {
  const { store, secrets, up, failingUp } = useMemoryStack();
  const quick = { skipPreview: true };

  const advice: [ResourceName, replace: string, select: string][] = [
    ["app", "rotation.trigger", "existingBucketId"],
    ["app-key", "rotation.trigger", "existingAccount"],
    ["app-database", "rotation.trigger", "existingDeploymentId"],
    ["app-login", "rotation.trigger", "adoptSecret"],
    ["claim", "the input name", "existingBucketName"],
    ["claim-key", "rotation.trigger", "existingAccount"],
    ["obc", "rotation.trigger", "adopt"],
    ["request", "the input name", "existingDeploymentName"],
    ["request-login", "rotation.trigger", "existingAccount"],
    ["controlled-claim", "the input name", "adopt"],
  ];
  for (const [name, replace, select] of advice) {
    it(`stops the preview of ${name}, and names the input to use`, async () => {
      const preview = (options: object) => failingUp(programWith(name, {}, options), { previewOnly: true });
      assertCode(
        await preview({ replacementTrigger: "1" }),
        "UnsupportedOption",
        `${name}: the option replacementTrigger`,
        replace,
      );
      assertCode(await preview({ import: "old" }), "UnsupportedOption", `${name}: the option import`, select);
    });
  }

  it("creates no empty bucket for import, and the advice adopts the data", async () => {
    await store().createBucket("old");
    await failingUp(programWith("app", {}, { import: "old" }), quick);
    assert.deepEqual([await store().buckets(), (await secrets()).size], [["old"], 0]);
    await up(programWith("app", { existingBucketId: "old" }));
    assert.equal((await secrets()).get("staging/app")?.["BUCKET_NAME"], "old");
  });

  it("does not report a leaked key as replaced, and blocks no refresh or destroy", async () => {
    await up(programWith("app"), quick);
    const leaked = await store().accounts();
    const options = [
      { replacementTrigger: "1" },
      { replaceWith: [{ $resource: "driver" }] },
      { replaceOnChanges: ["*"] },
    ];
    for (const each of options)
      assertCode(await failingUp(programWith("app", {}, each), quick), "UnsupportedOption");
    assert.deepEqual(await store().accounts(), leaked);
    await up(programWith("app", { rotation: { trigger: "1" } }));
    assert.ok(!(await store().accounts()).includes(leaked[0] ?? ""));

    const rejected = programWith("app", { rotation: { trigger: "1" } }, { replacementTrigger: "2" });
    await up(rejected, { command: "refresh" });
    await up(rejected, { command: "destroy", runProgram: true });
    assert.deepEqual(await store().accounts(), []);
  });

  describe("from a transformation", () => {
    const triggering = (types: string, trigger: string) => {
      const source = `
        const [pulumi, cosi] = [require("@pulumi/pulumi"), require("pulumi-cosi")];
        const driver = new cosi.Driver("other", { command: ["cosi-driver-s3"] });
        const add = ({ type, props, opts }) =>
          /${types}/.test(type) ? { props, opts: { ...opts, replacementTrigger: "${trigger}" } } : undefined;
        const parent = new pulumi.ComponentResource("test:index:Shop", "shop", {}, { transformations: [add] });
        new cosi.AppBucket("app", { driver, namespace: "staging" }, { parent });`;
      return [{ type: "Script", name: "script", args: { source } }];
    };

    it("stops if only the component gets it", async () => {
      assertCode(await failingUp(triggering("AppBucket$", "1")), "UnsupportedOption", "AppBucket app");
    });

    it("passes if a child gets it too, where it works", async () => {
      const key = async () => (await secrets()).get("staging/app")?.["AWS_SECRET_ACCESS_KEY"];
      await up(triggering("AppBucket$|BucketAccess$", "1"));
      const first = await key();
      await up(triggering("AppBucket$|BucketAccess$", "2"));
      assert.notEqual(await key(), first);
    });
  });

  it("only warns on a class, which has neither data nor a key", async () => {
    assert.match(await up(programWith("key-class", {}, { replacementTrigger: "1" })), /\[OptionIgnored\]/);
  });
});
