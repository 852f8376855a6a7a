// One wide program through each mode of Pulumi's engine. A command costs seconds before it does any work, so add a new
// case to the program instead of writing another test with its own stack.
import assert from "node:assert/strict";
import * as path from "node:path";
import { configMapKind, secretKind } from "../../../provider/kubernetes/object";
import { bucketClaimKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { readList } from "../../../provider/util/values";
// The leak detector of the tests' Stack would take the public caBundle for a secret, because Secrets contain it.
import { Stack, type ExportedResource } from "../../../tools/local/stack";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { inPlaceInputs, inputsOf } from "../../support/programs/dependencies/inputs";
import { derivedInputs, inPlaceProgram, secretMark } from "../../support/programs/dependencies/program";
import { startServers } from "../../support/programs/dependencies/servers";
import { quickProgram } from "../../support/programs/program";
import { SecretScanner } from "../../support/secret-leaks/secret-scanner";
import { s3Request } from "../../support/sequences/stores/s3-request";
import { elements } from "../../support/sequences/stores/xml";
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

/** The warnings that the second values call for. */
const warningsOfEdits = [
  /class \w+: the change to .* applies only to new/,
  /access default\/[\w-]+: differs from its class/,
  /bucket [\w-]+: keeps deletionPolicy "Retain", although its class now has "Delete"/,
  /BucketClass (july|february): releasePolicy is "Delete"/,
  /Bucket july: anonymousAccessMode "ro" is written to the object only/,
  /BucketClaim default\/photos: bucketNamePrefix applies only when a bucket is created/,
  /(access|bucket) core[\w-]*: on MinIO, an account with a prefix can still list/,
];

describe("every component, with plain, secret and unknown secret inputs", function () {
  this.timeout(900_000);
  // Each step continues with the stack of the one before.
  this.bail(true);
  const stops: (() => Promise<unknown>)[] = [];
  const scanner = new SecretScanner({ "a marked secret": secretMark });
  const up = ["up", "--yes", "--skip-preview"];
  const program = { VALUES: "1", REVISION: "1" };
  let servers: Awaited<ReturnType<typeof startServers>>;
  let stack: Stack;
  let resources: readonly ExportedResource[] = [];
  let objectPaths: string[];

  const isSource = ({ urn }: ExportedResource) => urn.endsWith(":ConfigMap::source");
  const claim = async (name: string) =>
    (await servers.cluster.get(bucketClaimKind, name, "default")).metadata;

  /** Runs a command, which must replace only the ConfigMap, print no secret and give no other warnings. */
  async function run(args: readonly string[], warnings: readonly RegExp[] = []): Promise<string> {
    const text = await stack.succeed(args, program);
    const unexpected = (line: string) =>
      /^ (\+-|\+\+|--) (?!.*:ConfigMap source )/.test(line) ||
      (line.includes("warning: ") && !warnings.some((expected) => expected.test(line)));
    assert.deepEqual(text.split("\n").filter(unexpected), [], args.join(" "));
    assert.deepEqual(scanner.find({ [args.join(" ")]: text }), []);
    return text;
  }

  /** Runs an update, which must keep every resource and key, and store no secret as plain text. */
  async function update(args: readonly string[], warnings: readonly RegExp[] = []): Promise<string> {
    const text = await run([...up, ...args], warnings);
    const state = await stack.state();
    assert.deepEqual(scanner.find({ state: state.text }), []);
    const identities = (all: readonly ExportedResource[]) =>
      new Map(all.map(({ urn, id, outputs }) => [urn, [id, outputs?.["grantedAt"]]]));
    const now = identities(state.resources);
    for (const [urn, identity] of identities(resources))
      if (!urn.includes("::pulumi:providers:pulumi-nodejs::default"))
        assert.deepEqual(now.get(urn), identity, urn);
    resources = state.resources;
    return text;
  }

  async function planAndUpdate(warnings: readonly RegExp[] = []): Promise<string[]> {
    const plan = path.join(stack.folder, "plan.json");
    return [await run(["preview", "--save-plan", plan], warnings), await update(["--plan", plan], warnings)];
  }

  before(async function () {
    servers = await skipIfUnavailable(this, "MinIO or PostgreSQL", startServers(stops));
    const variables = { ...quickProgram, PULUMI_EXPERIMENTAL: "true", PULUMI_SKIP_CHECKPOINTS: "true" };
    stack = await Stack.create({ source: inPlaceProgram }, { ...servers.variables, ...variables });
    stops.unshift(() => stack.remove());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("is created with a saved plan", async () => {
    await planAndUpdate();
    const annotated = await claim("old-annotated");
    assert.equal(annotated.annotations?.["checksum"], `${secretMark}-1-old`);
    assert.deepEqual((await claim("empty")).labels, { stage: "test", tier: "hot" });
    objectPaths = resources.flatMap(({ type, outputs }) =>
      /cosi:Bucket$|controller:BucketClaim$/.test(type) && typeof outputs?.["bucketId"] === "string"
        ? `/${outputs["bucketId"]}/data`
        : [],
    );
    assert.ok(objectPaths.length > 10);
    for (const object of objectPaths) await s3Request(servers.store, "PUT", object, "kept");
  });

  it("has an empty preview", async () => {
    await run(["preview", "--expect-no-changes", "--diff"]);
  });

  it("has no drift, also from empty labels, annotations and parameters", async () => {
    await update(["--refresh", "--expect-no-changes"]);
  });

  it("updates only the components that --target names", async () => {
    program.VALUES = "2";
    const text = await update(["--target", "**::photos", "--target", "**::app"], warningsOfEdits);
    const updated = [...text.matchAll(/^ ~ +\S+ (\S+) updated/gm)].map(([, name]) => name);
    assert.deepEqual([...new Set(updated)].sort(), ["app", "photos"]);
    assert.match((await claim("photos")).labels?.["team"] ?? "", /-2-objectstorage-bucketclaim-photos$/);
    assert.equal((await claim("old-annotated")).annotations?.["checksum"], `${secretMark}-1-old`);
  });

  it("takes every second value with a saved plan, while Pulumi deletes their source to replace it", async () => {
    program.REVISION = "2";
    await stack.succeed(["config", "set", "pulumi:disable-default-providers", '["*"]']);
    for (const text of await planAndUpdate(warningsOfEdits))
      assert.match(text, /^ -- +kubernetes:core\/v1:ConfigMap source /m);
    for (const object of objectPaths)
      assert.equal((await s3Request(servers.store, "GET", object)).body, "kept", object);
    for (const name of ["adopted", "app-reader", "database", "database-reader", "orders", "july"]) {
      const { labels } = (await servers.cluster.get(secretKind, name, "default")).metadata;
      assert.match(labels?.["team"] ?? "", /^(open|hush-hush)-2-/, name);
    }
  });

  it("gives old and new claims the metadata that the plan did not know", async () => {
    const { uid } = (await servers.cluster.get(configMapKind, "source", "default")).metadata;
    for (const age of ["old", "new"]) {
      assert.equal((await claim(`${age}-annotated`)).annotations?.["checksum"], `${secretMark}-2-${age}`);
      assert.equal((await claim(`${age}-owned`)).ownerReferences?.[0]?.uid, uid);
    }
    const source = resources.find(isSource)?.urn;
    for (const name of ["photos", "transformed"]) {
      assert.equal((await claim(name)).annotations?.["source"], uid);
      // The claim is still deleted before the ConfigMap.
      const object = resources.find(({ urn }) => urn.endsWith(`v1alpha1:BucketClaim::${name}`)) ?? {};
      assert.ok(readList(Reflect.get(object, "dependencies")).includes(source), name);
    }
  });

  it("is destroyed with its keys, and retains the adopted buckets", async () => {
    const accounts = () => administratorOf(servers.store).users();
    assert.ok((await accounts()).length > 10);
    const kept = ["/adopted/data", "/archive/data"];
    // The driver does not delete a bucket that has objects.
    for (const object of objectPaths.filter((one) => !kept.includes(one))) {
      const { body } = await s3Request(servers.store, "GET", `${path.dirname(object)}?versions`);
      for (const version of elements(body, "VersionId"))
        await s3Request(servers.store, "DELETE", `${object}?versionId=${version}`);
    }
    const warnings = [
      /: is released and keeps settings\./,
      /Bucket default\/of-secret-class: is retained with its data/,
      /Bucket (july|bare): was deleted\. .* data are retained/,
    ];
    await run(["destroy", "--yes", "--skip-preview"], warnings);
    assert.deepEqual([(await stack.state()).resources, await accounts()], [[], []]);
    for (const object of kept) assert.equal((await s3Request(servers.store, "GET", object)).body, "kept");
  });
});
