import assert from "node:assert/strict";
import { adoptedClaimProvider as adoptedProvider, claimProvider } from "../../../support/providers";
import { configMapKind, secretKind } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { isRecord } from "../../../../provider/util/values";
import { assertCode } from "../../../support/errors";
import { assertSucceeded } from "../../../support/program-stack";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { ClaimHarness } from "../../../support/models/objectbucket/claim-harness";
import {
  configMapOf,
  obcOf,
  obOf,
  rookClaim,
  secretOf,
  type RookClaim,
} from "../../../support/models/objectbucket/rook-claim";
import { claimInputs } from "../../../support/models/objectbucket/sample-objects";
import { beginRun } from "../../../support/run";

describe("a claim to be adopted (object bucket claims)", function () {
  this.timeout(180_000);
  let harness: ClaimHarness;

  before(async () => {
    harness = await ClaimHarness.start();
  });

  beforeEach(async () => {
    harness = await harness.inNewNamespace();
    harness.driver.forget();
  });

  after(() => harness.stop());

  it("remains with the stack that owns it, whatever this stack does", async () => {
    const theirs = await harness.stack("photos");
    assertSucceeded(await theirs.up());
    const before = await harness.objects("photos");
    harness.driver.forget();
    const ours = await harness.stack("photos", {
      claim: { adopt: true, storageClassName: theirs.name, generateBucketName: undefined },
    });
    const { stoppedAt, message } = await ours.up();
    assert.equal(stoppedAt, "claim");
    assertCode(message, "AdoptionFailed", `stack organization/program/${theirs.name}`, "pulumi state delete");
    assertSucceeded(await ours.destroy());
    assert.deepEqual(await harness.objects("photos"), before);
    assert.deepEqual(harness.driver.rpcs(), []);
    assertSucceeded(await theirs.refresh());
    assertSucceeded(await theirs.up());
    assert.deepEqual(harness.driver.rpcs(), []);
  });

  /**
   * Creates a claim as its operator would.
   *
   * @param ssl The ConfigMap's TLS setting, which most operators omit.
   * @param ofObjectBucket Overrides for the ObjectBucket.
   */
  async function putClaim(
    changes: Partial<RookClaim>,
    ssl?: string,
    ofObjectBucket: Partial<RookClaim> = {},
  ): Promise<RookClaim> {
    const { client } = harness.cluster;
    const known = { ...rookClaim, namespace: harness.namespace, ...changes };
    const { metadata } = await client.create(objectBucketClaimKind, obcOf({ ...known, uid: "" }));
    const created = { ...known, uid: metadata.uid ?? "" };
    await client.create(secretKind, secretOf(created));
    const configMap = configMapOf(created);
    const told = isRecord(configMap["data"]) ? configMap["data"] : {};
    const data = { ...told, ...(ssl === undefined ? {} : { S3_BUCKET_SSL: ssl }) };
    await client.create(configMapKind, { ...configMap, data });
    await client.create(objectBucketKind, obOf({ ...created, ...ofObjectBucket }));
    return created;
  }

  for (const [title, port, told, ssl] of [
    ["with TLS where its ConfigMap says so", 8443, "yes", true],
    ["without where its ConfigMap says so", 443, "no", false],
    ["with TLS at the port for it, where nothing is said", 443, undefined, true],
    ["without at any other port, where nothing is said", 8080, undefined, false],
  ] as const) {
    it(`is reached ${title}`, async () => {
      const { namespace, name, uid } = await putClaim({ port }, told);
      const { outputs } = await new Lifecycle(adoptedProvider).create({
        kubernetes: harness.cluster.target,
        claim: { namespace, name, uid },
        objectBucketName: `obc-${namespace}-${name}`,
        secretName: name,
        configMapName: name,
      });
      const { endpoint } = outputs;
      assert.ok(isRecord(endpoint));
      assert.deepEqual([endpoint["host"], endpoint["port"], endpoint["ssl"]], [rookClaim.host, port, ssl]);
    });
  }

  for (const kind of [secretKind, configMapKind, objectBucketKind]) {
    it(`is not adopted while its ${kind.kind} is terminating, which is irreversible`, async () => {
      const { client } = harness.cluster;
      const { namespace, name, uid } = await putClaim({});
      const objectBucketName = `obc-${namespace}-${name}`;
      const going = kind === objectBucketKind ? { name: objectBucketName } : { namespace, name };
      await client.delete(kind, going);
      const adopted = new Lifecycle(adoptedProvider).create({
        kubernetes: harness.cluster.target,
        claim: { namespace, name, uid },
        objectBucketName,
        secretName: name,
        configMapName: name,
      });
      const where = new RegExp(`\\[AdoptionFailed\\].*${kind.kind} .*${going.name}.* terminating`);
      await assert.rejects(adopted, where);
    });
  }

  function adopt(name: string, changes: Properties): Promise<unknown> {
    beginRun();
    const inputs = { kubernetes: harness.cluster.target, adopt: true, ...changes };
    return new Lifecycle(claimProvider).create(claimInputs(harness.namespace, name, inputs));
  }

  for (const [what, bucketName, text] of [
    ["is being deleted", rookClaim.bucketName, /\[AdoptionFailed\].*ObjectBucket .* terminating/],
    ["is of another bucket", "another", /\[AdoptionFailed\].*bucket "another".*"photos-/],
  ] as const) {
    it(`is rejected before any state is written if its ObjectBucket ${what}`, async () => {
      const { client } = harness.cluster;
      const { name, storageClassName } = await putClaim({}, undefined, { bucketName });
      const reference = { namespace: harness.namespace, name };
      await client.patchStatus(objectBucketClaimKind, reference, { phase: "Bound" });
      const object = { name: `obc-${harness.namespace}-${name}` };
      if (bucketName !== "another") await client.delete(objectBucketKind, object);
      await assert.rejects(adopt(name, { storageClassName }), text);
    });
  }

  it("warns about labels that are not applied, but not about those it already has", async () => {
    const { name, storageClassName } = await putClaim({});
    const { client } = harness.cluster;
    const reference = { namespace: harness.namespace, name };
    await client.patchStatus(objectBucketClaimKind, reference, { phase: "Bound" });
    const taken = (labels: Properties): Promise<string[]> =>
      printed(() => adopt(name, { storageClassName, labels, annotations: { "example.com/note": "ours" } }));
    assert.deepEqual(await taken({ team: "web" }), []);
    const [line = "", ...others] = await taken({ team: "other", tier: "gold" });
    assert.deepEqual(others, []);
    assert.match(line, /not written: label team, label tier\./);
  });
});
