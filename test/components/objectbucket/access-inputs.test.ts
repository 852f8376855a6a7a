import assert from "node:assert/strict";
import { ObjectBucketClaim, StorageClass } from "../../../components/objectbucket";
import { errorWith } from "../../support/errors";
import { makeDriver, run } from "./mocks";

describe("the access of an ObjectBucketClaim", () => {
  async function accessInputs(parameters: Record<string, string>, entry = {}) {
    let found: { pathStyle?: boolean; additionalBuckets?: { accessMode?: string }[] } = {};
    await run(
      () => {
        const driver = makeDriver();
        const bucketClaim = new ObjectBucketClaim("logs", {
          namespace: "shop",
          bucketName: "logs",
          storageClass: new StorageClass("limited", { driver, parameters }),
        });
        new ObjectBucketClaim("app", {
          namespace: "shop",
          bucketName: "app",
          storageClass: new StorageClass("gold", { driver }),
          additionalBucketClaims: [{ bucketClaim, ...entry }],
          pathStyle: false,
        });
      },
      {
        preview: true,
        answer({ type, name, inputs }) {
          if (type.endsWith(":BucketAccess") && name === "app") found = inputs as typeof found;
          return type.startsWith("pulumi-nodejs:") && !type.endsWith(":Driver")
            ? { id: "", state: {} }
            : undefined;
        },
      },
    );
    return found;
  }

  it("keeps the mode of a listed claim's class", async () => {
    const modes = async (parameters: Record<string, string>) =>
      (await accessInputs(parameters)).additionalBuckets?.map(({ accessMode }) => accessMode);
    assert.deepEqual(await modes({ accessMode: "ro" }), ["ro"]);
    assert.deepEqual(await modes({}), [undefined]);
  });

  it("gets pathStyle", async () => {
    assert.equal((await accessInputs({})).pathStyle, false);
  });

  it("cannot exceed the mode of a listed claim's class", async () => {
    await assert.rejects(
      accessInputs({ accessMode: "ro" }, { accessMode: "rw" }),
      errorWith("InvalidArgument", "additionalBucketClaims[0].accessMode", '"ro"'),
    );
  });
});
