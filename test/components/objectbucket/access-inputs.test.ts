import assert from "node:assert/strict";
import { AppBucketAccess } from "../../../components/app";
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

  it("gives an AppBucketAccess the claim's namespace and cluster", async () => {
    let secret: { namespace?: string; __kubernetes?: { context?: string } } = {};
    await run(
      () => {
        const cluster = { context: "west" };
        const storageClass = new StorageClass("gold", { driver: makeDriver(), ...cluster });
        const bucket = new ObjectBucketClaim("app", {
          namespace: "shop",
          bucketName: "app",
          storageClass,
          ...cluster,
        });
        new AppBucketAccess("reader", { bucket });
      },
      {
        preview: true,
        answer({ type, name, inputs }) {
          if (type.endsWith("Secret") && name === "reader") secret = inputs as typeof secret;
          return type.startsWith("pulumi-nodejs:") && !type.endsWith(":Driver")
            ? { id: "", state: {} }
            : undefined;
        },
      },
    );
    assert.deepEqual([secret.namespace, secret.__kubernetes?.context], ["shop", "west"]);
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
