import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { assertCode } from "../../../support/errors";
import { kinds } from "../../../support/models/cosi-2020-02/crds";
import {
  className,
  Fixture202002,
  statusOf,
  type BucketStack,
} from "../../../support/models/cosi-2020-02/fixture";
import { assertSucceeded } from "../../../support/program-stack";

const isClassExternal = true;

const rejected: readonly [what: string, error: RegExp, ...Parameters<Fixture202002["stack"]>][] = [
  [
    "a missing class [K02-024]",
    /\[ClassNotFound\].* BucketClass "nowhere"/,
    "greenfield",
    { isClassExternal, bucket: { bucketClassName: "nowhere" } },
  ],
  [
    "a protocol that the class does not support [K02-028]",
    /\[IncompatibleClass\].* "s3".* "swift", "GCS"/,
    "greenfield",
    { isClassExternal, bucketClass: { supportedProtocols: ["swift", "GCS"] } },
  ],
  [
    "a static class with a driver",
    /\[IncompatibleClass\].* driver .* static/,
    "static",
    { isClassExternal, hasDriver: true },
  ],
  [
    "any other class without a driver",
    /\[IncompatibleClass\].* greenfield.*"rgw.example.com"/,
    "greenfield",
    { isClassExternal, hasDriver: false },
  ],
  [
    "a class whose provisioner has no registered driver [K02-007]",
    /\[IncompatibleClass\].* provisioner "other.example.com"/,
    "greenfield",
    { isClassExternal, bucketClass: { provisioner: "other.example.com" } },
  ],
  [
    "a missing credentials namespace [K02-020]",
    /\[ObjectMissing\].* namespace not-there/,
    "greenfield",
    { bucketClass: { sourceSecretNamespace: "not-there" } },
  ],
  [
    "a static Bucket if the admin's Secret is missing [K02-080]",
    /\[ObjectMissing\].* Secret default\/missing/,
    "static",
    { bucketClass: { secretRef: { namespace: "default", name: "missing" } } },
  ],
  [
    "a class that makes the BucketContent's name too long [K02-031]",
    /\[InvalidArgument\].* 2\d\d characters.* 253/,
    "greenfield",
    { bucketClass: { name: `${"long.".repeat(44)}class` } },
  ],
];

describe("Bucket validation before anything is created (COSI proposal of 2020-02-27)", function () {
  this.timeout(180_000);
  let fixture: Fixture202002;

  before(async () => {
    fixture = await Fixture202002.start();
  });

  beforeEach(() => {
    fixture.reset();
  });

  after(() => fixture.stop());

  /** Asserts that `up` fails, and that it creates nothing in the driver and no BucketContent. */
  async function assertRejected(photos: BucketStack, error: RegExp): Promise<void> {
    assert.match((await photos.stack.up()).message, error);
    assert.deepEqual(fixture.driver.rpcs(), []);
    const { uid, bucket } = await fixture.objects(photos);
    assert.equal(bucket?.metadata.finalizers, undefined);
    assert.deepEqual(statusOf(bucket), { phase: "Pending" });
    const contents = await fixture.cluster.client.list(kinds.bucketContent);
    assert.ok(contents.every(({ metadata }) => !metadata.name.endsWith(uid)));
  }

  for (const [what, error, ...program] of rejected) {
    it(`rejects ${what}`, async () => {
      await assertRejected(await fixture.stack(...program), error);
    });
  }

  it("waits until a foreign Secret frees the name, and leaves it unchanged after the timeout [K02-026]", async () => {
    const { client } = fixture.cluster;
    const photos = await fixture.stack("greenfield", { bucket: { secretTimeout: 0.1 } });
    const metadata = { namespace: photos.namespace, name: "photos-creds" };
    const foreign = await client.create(secretKind, { metadata, data: { a: "YQ==" } });
    await assertRejected(photos, /ForeignObject.* Secret .*\/photos-creds .*secretTimeout/);
    assert.deepEqual((await fixture.objects(photos)).copy, foreign);

    fixture.rewrite(photos, { bucket: { secretTimeout: 60 } });
    let reads = 0;
    let callsWhileTaken: string[] | undefined;
    fixture.api.atRead = async (path) => {
      if (!path.endsWith("/secrets/photos-creds") || ++reads !== 2) return;
      callsWhileTaken = fixture.driver.rpcs();
      await client.delete(secretKind, metadata);
    };
    assertSucceeded(await photos.stack.up());
    assert.deepEqual([callsWhileTaken, fixture.driver.rpcs()], [[], ["create"]]);
  });

  it("never adopts a foreign BucketContent, even one with its name [K02-009] [K02-030] [K02-038]", async () => {
    const { client } = fixture.cluster;
    const photos = await fixture.stack();
    const bucketClassName = className(photos.namespace);
    const spec = { releasePolicy: "Delete", accessMode: "rw", bucketClassName, protocol: "s3" };
    const create = (name: string) => client.create(kinds.bucketContent, { metadata: { name }, spec });
    const leftOver = await create(`${bucketClassName}-left-over`);
    await photos.stack.up({ stepFault: { at: 1, file: "content-binding" } });
    const namesake = await create((await fixture.objects(photos)).contentName);
    assertCode((await photos.stack.up()).message, "ForeignObject", "BucketContent");
    assert.deepEqual((await fixture.objects(photos)).content, namesake);

    await client.delete(kinds.bucketContent, namesake.metadata);
    assertSucceeded(await photos.stack.up());
    await fixture.assertBound(photos);
    assert.deepEqual(await client.get(kinds.bucketContent, leftOver.metadata), leftOver);
  });
});
