import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { expiringObjects, seedObjects } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("a value that goes missing, on MinIO", () => {
  const { driver, store, up, failingUp } = useSimulatedStack("minio");
  const app = (args: object, options = {}) => ({
    type: "AppBucket",
    name: "photos",
    args: { driver, namespace: "staging", bucketName: "photos", protectData: false, ...args },
    options,
  });
  const expiry = (rule: object = {}) => ({
    settings: { lifecycleRules: [{ id: "tmp", expirationDays: 1, ...rule }] },
  });
  const expiring = async () => expiringObjects(await store().view("photos"));
  const editInStore = (prefix: string) =>
    store().configure("photos", {
      lifecycle: `<LifecycleConfiguration><Rule><ID>tmp</ID><Filter><Prefix>${prefix}</Prefix></Filter><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>`,
    });
  /** Its output `checksum` is unknown in the preview of its create, and empty in the update. */
  const source = { type: "Bucket", name: "source", args: { driver } };
  const missing = { $resource: "source", output: "checksum" };

  it("stops an expiry that loses its filter before any write, until the rule has a new id", async () => {
    await up([app(expiry({ prefix: "tmp/" }))]);
    const before = await store().view("photos");
    assertCode(await failingUp([source, app(expiry({ prefix: missing }))]), "MissingOutput", "prefix");
    const edited = { ...expiry(), deletionPolicy: "Delete" };
    assertCode(await failingUp([source, app(edited)]), "DataProtected", "photos", '"tmp"', "new id");
    assertCode(await failingUp([source, app(edited)], { skipPreview: true }), "DataProtected");
    assert.deepEqual(await store().view("photos"), before);
    await up([app(expiry({ id: "all" }))]);
    assert.deepEqual(await expiring(), seedObjects);
  });

  it("ignores a filter that only a refresh found", async () => {
    await up([app(expiry())]);
    await editInStore("tmp/");
    await up([], { command: "refresh" });
    await up([app(expiry())], { refresh: true });
    assert.deepEqual(await expiring(), seedObjects);
    await up([app(expiry({ prefix: "tmp/" }))]);
    assertCode(await failingUp([app(expiry())]), "DataProtected");
  });

  it("compares with the declared filter after a refresh, unless ignoreChanges covers it", async () => {
    await up([app(expiry({ prefix: "tmp/" }))]);
    await editInStore("");
    await up([], { command: "refresh" });
    assertCode(await failingUp([app(expiry())]), "DataProtected");
    await up([app(expiry(), { ignoreChanges: ["settings"] })]);
  });

  const narrow = { prefix: "data/", accessMode: "ro" };
  const gains = /warning: access photos: .*rights to: write; access the whole bucket; delete objects/;

  it("stops a key whose limits go missing, and names the rights that it gains without them", async () => {
    await up([app(narrow)]);
    assertCode(await failingUp([source, app({ prefix: missing, accessMode: missing })]), "MissingOutput");
    assert.match(await up([app({ prefix: "", accessMode: "rw" })]), gains);
    assert.doesNotMatch(await up([app(narrow)]), /gains/);
  });

  it("names those rights under --replace", async () => {
    await up([app(narrow)]);
    assert.match(await up([app({})], { replace: ":BucketAccess::photos" }), gains);
  });

  it("names those rights for a claim's access that gets another class", async () => {
    const program = (name: string, parameters: object) => [
      { type: "objectstorage.BucketClass", name: "class", args: { driver } },
      {
        type: "objectstorage.BucketAccessClass",
        name,
        args: { driver, authenticationType: "Key", parameters },
      },
      {
        type: "objectstorage.BucketClaim",
        name: "claim",
        args: { namespace: "staging", bucketClass: { $resource: "class" }, protocols: ["S3"] },
      },
      {
        type: "objectstorage.BucketAccess",
        name: "photos",
        args: {
          namespace: "staging",
          bucketClaim: { $resource: "claim" },
          bucketAccessClass: { $resource: name },
          credentialsSecretName: "key",
        },
      },
    ];
    await up(program("narrow", narrow));
    assert.match(await up(program("wide", {})), gains);
  });
});
