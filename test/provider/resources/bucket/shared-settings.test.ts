import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";

/** Declares buckets in a program of their own, and returns the settings that each registers as shared. */
function sharedSettings(declarations: string): unknown {
  const script = `
    const pulumi = require("@pulumi/pulumi");
    const cosi = require("pulumi-cosi/core");
    const shared = {};
    const newResource = ({ name, inputs }) => {
      shared[name] = JSON.parse(inputs.__internal.replaceAll("'", '"')).sharedSettings;
      return { id: name, state: inputs };
    };
    pulumi.runtime.setMocks({ newResource, call: () => ({}) }).then(() => {
      const driver = new cosi.Driver("store", { endpoint: "unix:///run/cosi.sock" });
      ${declarations}
    });
    process.on("exit", () => console.log(JSON.stringify(shared)));`;
  return JSON.parse(execFileSync(process.execPath, ["-e", script], { encoding: "utf8" }));
}

describe("the settings that a bucket may share with another resource", () => {
  it("are those of the adopting resources, or of all resources if it adopts", () => {
    const shared = sharedSettings(`
      const owner = new cosi.Bucket("owner", { driver, settings: { tags: {} } });
      new cosi.Bucket("guest", { driver, existingBucketId: owner.bucketId, settings: { versioning: true, publicRead: true } });`);
    assert.deepEqual(shared, { owner: ["versioning", "policy"], guest: ["tags"] });
  });

  it("are none in a program that adopts no bucket", () => {
    const shared = sharedSettings(`
      new cosi.Bucket("first", { driver });
      new cosi.Bucket("second", { driver, settings: { publicRead: true } });`);
    assert.deepEqual(shared, {});
  });
});
