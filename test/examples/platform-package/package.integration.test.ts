import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { stringAt } from "../../../provider/kubernetes/fields";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { s3Client } from "../../../tools/local/stores/clients";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { reviewOf } from "../../support/cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../support/models/controller-mode/environment";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { assertWorks, keyInSecret } from "../../support/stores/probes";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { createAcmeClasses } from "./classes";
import type { Release } from "./releases";

/** The instance `direct` has a driver, and the others use classes. */
const program = (type: string, namespace: string) => `
import * as pulumi from "@pulumi/pulumi";
for (const name of process.env["INSTANCES"]!.split(" ")) {
  const storeEndpoint = name === "direct" ? process.env["STORE_ENDPOINT"] : undefined;
  const args = { team: "web", namespace: "${namespace}", production: false, storeEndpoint };
  new pulumi.ComponentResource("storage:index:${type}", name, args, {}, true);
}
`;

describe("a Pulumi package, with the real CLI and a stand-in controller", function () {
  this.timeout(600_000);
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function createStack(type: string, namespace: string): Promise<Stack> {
    await env.cluster.createNamespace(namespace);
    const variables = {
      STORE_ENDPOINT: env.store.endpoint,
      STORE_ACCESS_KEY_ID: env.store.accessKeyId,
      STORE_SECRET_ACCESS_KEY: env.store.secretAccessKey,
    };
    const stack = await Stack.create(
      { source: program(type, namespace) },
      { ...quickProgram, ...env.cluster.variables, ...variables },
    );
    stops.unshift(() => stack.remove());
    const command = [process.execPath, "--require", typescriptLoader, path.join(__dirname, "serve.ts")];
    const script = `#!/bin/sh\nexec ${command.map((word) => `"${word}"`).join(" ")} "$@"\n`;
    fs.mkdirSync(path.join(stack.folder, "bin"));
    fs.writeFileSync(path.join(stack.folder, "bin", "pulumi-resource-storage"), script, { mode: 0o755 });
    fs.appendFileSync(
      path.join(stack.folder, "Pulumi.yaml"),
      "plugins: { providers: [{ name: storage, path: bin }] }\n",
    );
    return stack;
  }

  const secret = async (namespace: string, name: string) =>
    decoded(secretFormat, await env.cluster.get(secretKind, name, namespace));
  const claims = async (namespace: string) =>
    (await env.client.list(bucketClaimKind, { namespace })).map(
      ({ metadata, spec }) => `${metadata.name} ${stringAt(spec, "bucketClassName") ?? ""}`,
    );
  const buckets = async () => (await s3Client(env.store).listBuckets()).Buckets?.map(({ Name }) => Name);

  it("deploys the example with a driver and with classes, and removes one instance without changing the others", async () => {
    await createAcmeClasses(env);
    const stack = await createStack("TeamStorage", "shop");
    await stack.up({ INSTANCES: "photos films direct" });
    assert.deepEqual(await claims("shop"), ["films acme-small", "photos acme-small"]);
    const [films, direct] = [await secret("shop", "films-bucket"), await secret("shop", "direct-bucket")];
    assert.equal(direct["BUCKET_NAME"], "acme-web-test-direct");
    assert.deepEqual(Object.keys(films), Object.keys(direct));
    const { resources } = await stack.state();
    assert.deepEqual(
      resources.filter(({ type }) => type.endsWith(":CustomResourceDefinitions")).map(({ urn }) => urn),
      [
        "urn:pulumi:test::program::pulumi-nodejs:dynamic/cosi/kubernetes:CustomResourceDefinitions::objectstorage-controller",
      ],
    );

    assert.doesNotMatch(await stack.up({ INSTANCES: "films direct" }), /\d+ (created|updated|replaced)/);
    assert.deepEqual(await buckets(), [direct["BUCKET_NAME"], films["BUCKET_NAME"]]);
    for (const data of [films, direct]) await assertWorks(keyInSecret(data));

    await stack.destroy();
    assert.deepEqual([await claims("shop"), await buckets()], [[], []]);
  });

  it("has a second version that keeps the buckets and keys, and whose mistakes fail the review", async () => {
    const stack = await createStack("Released", "lab");
    const of = (release: Release, INSTANCES = "claimed direct") => ({
      INSTANCES,
      RELEASE: JSON.stringify(release),
    });
    async function review(variables: Record<string, string>) {
      const { text } = await stack.run(
        ["preview", "--json", "--show-replacement-steps", "--show-sames"],
        variables,
      );
      const { code, out, err } = await reviewOf(["-"], text);
      return { code, text: out + err };
    }
    const secrets = () => Promise.all(["claimed", "direct"].map((name) => secret("lab", name)));
    const first = { bucketClassName: "gold" };
    await stack.up(of(first));
    const before = await secrets();

    const renamed = await review(of({ ...first, isRenamed: true }));
    assert.notEqual(renamed.code, 0);
    assert.match(renamed.text, /DataLeftBehind.* add aliases: \[\{ name: "direct" \}\]/);
    const moved = await review(of({ ...first, isMoved: true }, "claimed"));
    assert.equal(moved.code, 1);
    assert.match(
      moved.text,
      /AppBucket claimed.*update fails.*aliases: \[\{ parent: ".*:Released::claimed" \}\]/,
    );

    const second = { bucketClassName: "safe", isRenamed: true, isMoved: true, hasAlias: true };
    const { text } = await review(of(second));
    assert.deepEqual(text.match(/(?<=Reason: ).*/g), [
      "class gold → safe.",
      ...Array<string>(3).fill("its bucket changed (class gold → safe)."),
    ]);

    await stack.up(of({ ...second, keepsClass: true }, "claimed direct added"));
    assert.deepEqual(await claims("lab"), ["added-data safe", "claimed gold"]);
    assert.deepEqual(await secrets(), before);
    for (const data of before) await assertWorks(keyInSecret(data));
  });
});
