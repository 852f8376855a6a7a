import assert from "node:assert/strict";
import * as path from "node:path";
import { readList } from "../../../provider/util/values";
import { configMapKind } from "../../../provider/kubernetes/object";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { inPlaceInputs, inputsOf } from "../../support/programs/dependencies/inputs";
import { derivedInputs, inPlaceProgram } from "../../support/programs/dependencies/program";
import { startServers } from "../../support/programs/dependencies/servers";
import { quickProgram } from "../../support/programs/program";
import { s3Request } from "../../support/sequences/stores/s3-request";
// The leak detector of the tests' Stack would take the public caBundle for a secret, because Secrets contain it.
import { Stack, type ExportedResource } from "../../../tools/local/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

describe("the inputs that change in place", () => {
  it("are classified, and all in the test's program", () => {
    const all = [...inputsOf.keys()].flatMap((type) =>
      inPlaceInputs(type).map(([input]) => `${type}.${input}`),
    );
    assert.ok(all.includes("objectstorage.BucketClaim.annotations"));
    assert.deepEqual([...derivedInputs].sort(), all.sort());
  });
});

describe("a ConfigMap that Pulumi deletes first, and from which every in-place input derives", function () {
  this.timeout(900_000);
  const stops: (() => Promise<unknown>)[] = [];
  let servers: Awaited<ReturnType<typeof startServers>>;
  let deployed: readonly ExportedResource[];
  let updated: readonly ExportedResource[];
  let printed: string[];

  const objectPaths = () =>
    deployed.flatMap(({ type, outputs }) =>
      /cosi:Bucket$|controller:BucketClaim$/.test(type) ? `/${String(outputs?.["bucketId"])}/data` : [],
    );

  before(async function () {
    servers = await skipIfUnavailable(this, "MinIO or PostgreSQL", startServers(stops));
    const variables = { ...quickProgram, PULUMI_EXPERIMENTAL: "true", PULUMI_SKIP_CHECKPOINTS: "true" };
    const stack = await Stack.create({ source: inPlaceProgram }, { ...servers.variables, ...variables });
    stops.unshift(() => stack.remove());
    await stack.up({ REVISION: "1" });
    deployed = (await stack.state()).resources;
    for (const object of objectPaths()) await s3Request(servers.store, "PUT", object, "kept");
    const plan = path.join(stack.folder, "plan.json");
    printed = [
      await stack.succeed(["preview", "--save-plan", plan], { REVISION: "2" }),
      await stack.succeed(["up", "--yes", "--skip-preview", "--plan", plan], { REVISION: "2" }),
    ];
    updated = (await stack.state()).resources;
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("is the only resource that the plan and its update replace", () => {
    for (const text of printed) {
      assert.match(text, /^ -- +kubernetes:core\/v1:ConfigMap source /m);
      assert.match(text, /\+-1 (to replace|replaced)/, text);
      assert.doesNotMatch(text, /- \d+ (to delete|deleted)/, text);
    }
  });

  it("leaves every object in its bucket, and every key as it was", async () => {
    assert.ok(objectPaths().length > 10);
    for (const object of objectPaths())
      assert.equal((await s3Request(servers.store, "GET", object)).body, "kept", object);
    const grants = (resources: readonly ExportedResource[]) =>
      new Map(resources.map(({ urn, id, outputs }) => [urn, [id, outputs?.["grantedAt"]]]));
    assert.deepEqual(grants(updated), grants(deployed));
  });

  it("gives its new UID to the claims, which are still deleted before it", async () => {
    const { uid } = (await servers.cluster.get(configMapKind, "source", "default")).metadata;
    for (const name of ["photos", "transformed"]) {
      const { metadata } = await servers.cluster.get(bucketClaimKind, name, "default");
      assert.equal(metadata.annotations?.["source"], uid);
      const object = updated.find(({ urn }) => urn.endsWith(`v1alpha1:BucketClaim::${name}`)) ?? {};
      assert.match(readList(Reflect.get(object, "dependencies")).join(), /:ConfigMap::source/);
    }
  });
});
