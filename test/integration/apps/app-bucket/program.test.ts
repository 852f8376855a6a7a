import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { secretKind } from "../../../../provider/kubernetes/object";
import { withoutNodes } from "../../../../tools/demo/without-nodes";
import { setEndpoint, storeCredentials } from "../../../../tools/local/example-store";
import { graph } from "../../../cli/graph/terminal";
import { header, useAppBucketStacks } from "../../../support/apps/app-bucket-stacks";
import { assertCode } from "../../../support/errors";
import type { Stack } from "../../../support/stack";
import { assertDenied, assertWorks } from "../../../support/stores/probes";

describe("AppBucket with the Pulumi CLI", function () {
  this.timeout(900_000);
  const { env, createStack, variablesIn, keyIn, findingsOf, storeContents } = useAppBucketStacks(
    "team",
    "mixed",
  );

  it("restarts the example's Deployment on rotation, with rights only on Secrets and Deployments", async () => {
    const deployment = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
    const verbs = ["get", "create", "patch", "delete"];
    const KUBECONFIG = await env().namespacedUser("team");
    const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "Role", plural: "roles" };
    await env().client.patch(
      role,
      { namespace: "team", name: "team" },
      {
        rules: [
          { apiGroups: [""], resources: ["secrets"], verbs },
          { apiGroups: ["apps"], resources: ["deployments"], verbs: [...verbs, "list", "watch"] },
        ],
      },
    );
    const example = fs
      .readFileSync(path.join(__dirname, "../../../../examples/app-bucket/index.ts"), "utf8")
      .replace(/new k8s.core.v1.Namespace.*/, '"team";');
    const template = async () => {
      const [web] = await env().client.list(deployment, { namespace: "team" });
      return fieldAt(web, "spec", "template");
    };
    const empty = await storeContents();
    const stack = await createStack(withoutNodes + example, { KUBECONFIG, ...storeCredentials(env().store) });
    await setEndpoint(stack, env().store);
    await stack.up();
    const [first, before] = [await keyIn("team", "photos"), await template()];
    assert.match(first.bucket, /^photos-/);
    await assertWorks(first);
    assert.match(JSON.stringify(before), /"envFrom":\[\{"secretRef":\{"name":"photos"\}\}\]/);

    stack.write(withoutNodes + example.replace("deletionPolicy", "rotation: { trigger: 1 }, deletionPolicy"));
    await stack.up();
    await assertWorks(await keyIn("team", "photos"));
    await assertDenied(first);
    assert.notDeepEqual(fieldAt(await template(), "metadata"), fieldAt(before, "metadata"));

    await stack.succeed(["destroy", "--yes", "--skip-preview", "--run-program"]);
    assert.deepEqual(await env().client.list(secretKind, { namespace: "team" }), []);
    assert.deepEqual(await storeContents(), empty);
  });

  describe("from each source", () => {
    const sources = {
      direct: 'driver, deletionPolicy: "Delete"',
      claim: 'bucketClassName: "gold", bucketAccessClassName: "keys"',
      operator: 'storageClassName: "gold"',
    };
    const program = (chosen: Partial<typeof sources> = {}, suffix = "", more = "") => `${header}
${Object.entries({ ...sources, ...chosen })
  .map(([name, source]) => {
    const options = `{ aliases: ${suffix === "" ? "[]" : `[{ name: "${name}" }]`} }`;
    return `const ${name} = new cosi.AppBucket("${name}${suffix}", { namespace: "mixed", ${source} }, ${options});`;
  })
  .join("\n")}
new cosi.AppBucketAccess("second", { bucket: claim, ${more} });
`;
    let stack: Stack;
    let empty: Awaited<ReturnType<typeof storeContents>>;

    before(async () => {
      empty = await storeContents();
      stack = await createStack(program());
      await stack.up();
    });

    it("writes the same variables, with a working key", async () => {
      const expected = Object.keys(await variablesIn("mixed", "direct"));
      for (const name of [...Object.keys(sources), "second"]) {
        assert.deepEqual(Object.keys(await variablesIn("mixed", name)), expected);
        await assertWorks(await keyIn("mixed", name));
      }
      const [claim, second] = [await keyIn("mixed", "claim"), await keyIn("mixed", "second")];
      assert.equal(second.bucket, claim.bucket);
      assert.notEqual(second.accessKeyId, claim.accessKeyId);
      assert.match((await keyIn("mixed", "operator")).bucket, /^operator-/);
    });

    it("is drawn with its claims", async () => {
      const { out } = await graph(["-"], (await stack.state()).text);
      assert.match(out, /"BucketClaim claim<br\/>controller mode.*class gold.*DELETES the bucket/);
      assert.match(out, /"ObjectBucketClaim operator-obc<br\/>controller mode/);
      assert.match(out, /"BucketAccess second.*class keys.*revokes the account/);
    });

    it("has an empty preview after a rename with an alias", async () => {
      stack.write(program({}, "-renamed"));
      assert.deepEqual(await stack.plannedSteps(), []);
    });

    it("rejects a change of source in the preview", async () => {
      for (const [name, other] of [
        ["direct", "operator"],
        ["operator", "claim"],
      ] as const) {
        stack.write(program({ [name]: sources[other] }));
        assertCode(await stack.fail(["preview"]), "SourceChanged", `AppBucket ${name} was created with`);
      }
    });

    it("rotates a key of the COSI controller", async () => {
      const before = await keyIn("mixed", "second");
      stack.write(program({}, "", "rotation: { trigger: 1 }"));
      assert.deepEqual(await findingsOf(stack), ["credential-rotated BucketAccess second mixed/second"]);
      await stack.up();
      await assertWorks(await keyIn("mixed", "second"));
      await assertDenied(before);
    });

    it("leaves nothing after destroy", async () => {
      await stack.destroy();
      assert.deepEqual(await storeContents(), empty);
      for (const name of [...Object.keys(sources), "second"])
        assert.equal(await env().client.get(secretKind, { namespace: "mixed", name }), undefined);
    });
  });
});
