import assert from "node:assert/strict";
import { Driver } from "pulumi-cosi";
import { AcmeAppBucket, StoragePlatform, type AcmeAppBucketArgs } from "../src";
import { run, valueOf, type ProgramRun } from "./program";

const s3 = { endpoint: "https://s3.example.com", credentialsFromEnv: "STORE" };

/** Runs a team's program with the given arguments. */
function program(source: "driver" | "classes", args: Partial<AcmeAppBucketArgs> = {}) {
  return run(() => {
    const driver = source === "driver" ? new Driver("store", { s3 }) : undefined;
    const team = { team: "web", namespace: "shop", environment: "development" } as const;
    return new AcmeAppBucket("photos", { ...team, driver, ...args });
  });
}

/** The inputs of the resources whose type ends with this text. */
const inputsOf = ({ registered }: ProgramRun<unknown>, type: string) =>
  registered.filter((resource) => resource.type.endsWith(type)).map(({ inputs }) => inputs);

const optionsOf = ({ options }: ProgramRun<unknown>) => options.get("cosi:index:AppBucket::photos");

describe("AcmeAppBucket", () => {
  for (const source of ["driver", "classes"] as const) {
    it(`writes Secrets of fixed names, and is protected in production only, with ${source}`, async () => {
      const ran = await program(source, { readers: true });
      const secrets = inputsOf(ran, "cosi/kubernetes:Secret").map(({ name }) => String(name));
      assert.deepEqual(secrets.sort(), ["photos-bucket", "photos-bucket-reader"]);
      assert.equal(await valueOf(ran.result.secretName), "photos-bucket");
      assert.equal(optionsOf(ran)?.protect, undefined);
      assert.equal(optionsOf(await program(source, { environment: "production" }))?.protect, true);
    });
  }

  it("gives a driver's bucket the company's name, its quota and its environment's policy", async () => {
    const bucketOf = async (args: Partial<AcmeAppBucketArgs>) =>
      inputsOf(await program("driver", args), "cosi:Bucket").map((inputs) => [
        inputs["name"],
        inputs["settings"],
        inputs["deletionPolicy"],
      ]);
    assert.deepEqual(await bucketOf({}), [
      ["acme-web-stack-photos", { quota: { maxSize: "10G" } }, "Delete"],
    ]);
    assert.deepEqual(await bucketOf({ size: "large", environment: "production" }), [
      ["acme-web-stack-photos", { quota: { maxSize: "1T" } }, "Retain"],
    ]);
  });

  it("passes a rotation to both keys", async () => {
    const ran = await program("driver", { readers: true, rotation: { trigger: "leak" } });
    const rotations = inputsOf(ran, "cosi:BucketAccess").map((inputs) => inputs["rotation"]);
    assert.deepEqual(rotations, [{ trigger: "leak" }, { trigger: "leak" }]);
  });

  it("rejects a team whose name makes the bucket's name invalid", async () => {
    await assert.rejects(program("driver", { team: "web_shop" }), /InvalidArgument.*acme-web_shop/);
  });

  it("uses the classes that StoragePlatform creates", async () => {
    const platform = await run(
      () => new StoragePlatform("storage", { environment: "production", driverName: "s3.pulumi-cosi.dev" }),
    );
    const parameters = new Map(
      ["v1alpha1:BucketClass", "v1alpha1:BucketAccessClass"]
        .flatMap((type) => inputsOf(platform, type))
        .map((inputs) => [(inputs["metadata"] as { name: string }).name, inputs["parameters"]]),
    );
    const ran = await program("classes", { size: "large", readers: true });
    const used = (type: string, field: string) =>
      inputsOf(ran, type).map(({ spec }) => parameters.get((spec as Record<string, string>)[field] ?? ""));
    assert.deepEqual(used("controller:BucketClaim", "bucketClassName"), [{ maxSize: "1T" }]);
    assert.deepEqual(
      new Set(used("controller:BucketAccess", "bucketAccessClassName")),
      new Set([{ accessMode: "rw" }, { accessMode: "ro" }]),
    );
  });

  it("keeps the class of an existing bucket, unless the team has chosen a size", async () => {
    assert.deepEqual(optionsOf(await program("classes"))?.ignoreChanges, ["bucketClassName"]);
    assert.deepEqual(optionsOf(await program("classes", { size: "large" }))?.ignoreChanges, []);
  });
});
