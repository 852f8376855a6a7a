// A saved plan accepts any value in place of an unknown input that is not marked as secret. Everything else must have the
// same shape and the same secret marks in the update. test/integration/programs/engine-modes.test.ts runs real plans.
import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { isUnknown } from "@pulumi/pulumi/output";
import * as cosi from "../../index";
import { fieldAt, listAt } from "../../provider/kubernetes/fields";
import { unknownOutput } from "../../provider/pulumi/derive";
import { holdsSecret } from "../../provider/util/values";
import { everyComponent } from "../support/programs/components/every-component";
import { only, run, type Registered } from "./objectstorage/mocks";

const namespace = "shop";
const endpoint = "unix:///run/cosi/cosi.sock";
const protocols = ["S3"];
const pending = <T>() => unknownOutput() as pulumi.Output<T>;
const objectsIn = (all: Registered[]) => all.filter(({ type }) => type.startsWith("kubernetes:"));
const dynamicIn = (all: Registered[]) => all.filter(({ type }) => type.startsWith("pulumi-nodejs:"));

describe("the inputs that a saved plan compares", () => {
  it("do not say whether a class's unknown parameters are secret", async () => {
    const program = () => {
      const driver = new cosi.Driver("store", { endpoint });
      const parameters = { token: pending<string>() };
      const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver, parameters });
      new cosi.objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols });
    };
    const { inputs } = only(await run(program, { preview: true }), "ClaimBinding");
    assert.ok(isUnknown(fieldAt(inputs, "bucketClass", "secretParameters")));
  });

  // The list decides whether the key is replaced and whether its Pods restart, and the policy pack counts its entries.
  it("name the additional buckets of an access even if a mode is unknown", async () => {
    const program = () => {
      const driver = new cosi.Driver("store", { endpoint });
      const additionalBuckets = [{ bucket: new cosi.Bucket("b", { driver }), accessMode: pending<"ro">() }];
      new cosi.BucketAccess("app", { bucket: new cosi.Bucket("a", { driver }), additionalBuckets });
    };
    const { inputs } = only(await run(program, { preview: true }), "BucketAccess");
    const entries = listAt(inputs, "additionalBuckets");
    assert.equal(entries.length, 1);
    assert.equal(typeof fieldAt(entries[0], "bucketName"), "string");
    assert.ok(isUnknown(fieldAt(entries[0], "accessMode")));
  });

  it("are not secret merely because the claim has a secret annotation", async () => {
    const registered = await run(() => {
      const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
      const driver = new cosi.Driver("store", { endpoint });
      const bucketClass = new BucketClass("gold", { driver });
      const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
      const annotations = { checksum: pulumi.secret("hidden") };
      const bucketClaim = new BucketClaim("photos", { namespace, bucketClass, protocols, annotations });
      new BucketAccess("app", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "app" });
    });
    assert.ok(holdsSecret(only(objectsIn(registered), "BucketClaim").inputs));
    assert.ok(!holdsSecret(only(objectsIn(registered), "BucketAccess").inputs));
    assert.ok(!holdsSecret(only(dynamicIn(registered), "ClaimBinding").inputs));
  });

  it("are secret in the preview if they take an output that is documented as secret", async () => {
    const names = ["credentials", "accessKeyId", "accessSecretKey", "secretAccessKey", "accessToken"];
    const found = new Map<string, Promise<boolean>>();
    const program = () => {
      const driver = new cosi.Driver("store", { endpoint });
      const controlled = { namespace, bucketClassName: "gold", bucketAccessClassName: "keys" };
      const bucket = new cosi.Bucket("keyed", { driver });
      const app = new cosi.AppBucket("app", { namespace, driver });
      const resources: Record<string, object> = {
        ...Object.fromEntries(everyComponent(cosi).map(({ what, create }, i) => [what, create(`r${i}`, {})])),
        // With any other contract, a bucket has no credentials.
        Bucket: new cosi.Bucket("february", {
          driver: new cosi.Driver("february", {
            endpoint,
            contract: "cosi-2020-02",
            driverName: "s3.example.com",
          }),
        }),
        app,
        appAccess: new cosi.AppBucketAccess("app-access", { bucket: app }),
        controlledApp: new cosi.AppBucket("controlled", controlled),
        rookApp: new cosi.AppBucket("rook", { namespace, storageClassName: "rook" }),
      };
      for (const [what, resource] of Object.entries(resources))
        for (const name of names.filter((each) => each in resource))
          found.set(
            `${what}.${name}`,
            pulumi.isSecret(Reflect.get(resource, name) as pulumi.Output<unknown>),
          );
      const { secretData } = new cosi.BucketAccess("keyed", { bucket, secretKeys: { KEY: "accessKeyId" } });
      found.set("secretData", pulumi.isSecret(secretData));
    };
    // Like the preview of a dynamic resource's create, which returns only the inputs.
    await run(program, { preview: true, answer: ({ inputs }) => ({ id: "", state: inputs as object }) });
    const plain = [];
    for (const [name, isSecret] of found) if (!(await isSecret)) plain.push(name);
    assert.deepEqual(plain, []);
    assert.ok(found.size > 25, String(found.size));
  });

  it("are not secret in the preview if they take an output that stays empty, and so is not secret later", async () => {
    let marks: Promise<boolean>[] = [];
    const program = () => {
      const oidc = { issuer: "https://cluster.example.com", audience: "store" };
      const s3 = { endpoint: "https://s3.example.com", credentialsFromEnv: "STORE", oidc };
      const driver = new cosi.Driver("store", { s3 });
      const bucket = new cosi.Bucket("keyed", { driver });
      const keyed = new cosi.BucketAccess("keyed", { bucket });
      const role = new cosi.AppBucket("role", { namespace, driver, serviceAccountName: "web" });
      const empty = [
        bucket.credentials,
        keyed.accessToken,
        keyed.issued,
        role.accessKeyId,
        role.secretAccessKey,
      ];
      const filled = [keyed.accessKeyId, keyed.accessSecretKey, role.credentials];
      marks = [...empty, ...filled].map((output: pulumi.Output<unknown>) => pulumi.isSecret(output));
    };
    await run(program, { preview: true, answer: ({ inputs }) => ({ id: "", state: inputs as object }) });
    assert.deepEqual(await Promise.all(marks), [false, false, false, false, false, true, true, true]);
  });

  it("have no empty parameters of a StorageClass, and no secret without a value", async () => {
    const registered = await run(() => {
      const driver = new cosi.Driver("store", { endpoint });
      new cosi.objectbucket.StorageClass("rook", { driver, parameters: pulumi.secret({}) });
    });
    assert.equal(only(objectsIn(registered), "StorageClass").inputs["parameters"] ?? null, null);
  });
});
