import assert from "node:assert/strict";
import { kindOf } from "../../../provider/plugin/kinds";
import { check, previewOfCreate, previewOfUpdate } from "../../../provider/plugin/resource-calls";
import { containsUnknown } from "../../../provider/util/values";
import type { Properties } from "../../support/lifecycle";
import { secret, unknown } from "./support/wire-values";
import { ctx } from "../../support/run";

const reference = { contract: "cosi.v1alpha1", driverName: "cosi.example.com", seed: "00ff" };
const database = { ...reference, contract: "deployment.v1alpha1" };
const needed: Readonly<Record<string, Properties>> = {
  Bucket: { driver: reference },
  BucketAccess: { bucket: { name: "photos-1", bucketId: "photos-id", driver: reference } },
  Deployment: { driver: database },
  DeploymentAccess: { deployment: { name: "orders-1", deploymentId: "orders-id", driver: database } },
};

async function checked(type: string, inputs: Properties, olds: Properties = {}): Promise<Properties> {
  const urn = `urn:pulumi:dev::shop::cosi:index:${type}::one`;
  const news = { ...needed[type], ...inputs };
  const { inputs: judged, failures } = await check(ctx, kindOf(`cosi:index:${type}`), urn, olds, news);
  assert.deepEqual(failures, []);
  return judged;
}

/** The inputs in a saved plan, which omits names that start with two underscores. */
function planned(inputs: Properties): string[] {
  return Object.keys(inputs)
    .filter((name) => !name.startsWith("__") && inputs[name] !== undefined)
    .sort();
}

describe("a saved plan", () => {
  for (const type of Object.keys(needed)) {
    it(`has the same ${type} inputs as the update, with a secret parameter`, async () => {
      // Some SDKs drop the secret marker of an unknown value.
      const before = await checked(type, { parameters: { key: unknown } });
      const after = await checked(type, { parameters: { key: secret("hush") } });
      assert.deepEqual(planned(after), planned(before));
      assert.equal(after["__secretParameters"], true);
      assert.deepEqual(after["parameters"], { key: secret("hush") });
      const again = await checked(type, { parameters: { key: secret("hush") } }, after);
      assert.deepEqual(again, after);
    });
  }

  it("marks the unknown credentials of a new access as secret", async () => {
    const preview = async (type: string) =>
      previewOfCreate(kindOf(`cosi:index:${type}`), await checked(type, {}));
    const { accessKeyId, credentials, accountId } = await preview("BucketAccess");
    assert.deepEqual([accessKeyId, credentials, accountId], [secret(unknown), secret(unknown), unknown]);
    assert.deepEqual((await preview("DeploymentAccess"))["credentials"], secret(unknown));
  });

  it("has the same Driver inputs as the update, with a secret argument", async () => {
    const before = await checked("Driver", { command: ["cosi-driver-s3", unknown] });
    const after = await checked("Driver", { command: ["cosi-driver-s3", secret("--key=hush")] });
    assert.deepEqual(planned(after), planned(before));
    const { command, secretCommand } = previewOfCreate(kindOf("cosi:index:Driver"), after);
    assert.deepEqual([command, secretCommand], [["cosi-driver-s3", secret("--key=hush")], true]);
  });

  it("has the same BucketAccess inputs as the update, with a secret location", async () => {
    const before = await checked("BucketAccess", { endpoint: unknown, region: unknown });
    const after = await checked("BucketAccess", { endpoint: secret("https://u:p@s3"), region: secret("eu") });
    assert.deepEqual(planned(after), planned(before));
  });
});

describe("the update preview of a Driver", () => {
  const kind = kindOf("cosi:index:Driver");
  const settings = { endpoint: "unix:///run/cosi/cosi.sock", contract: "cosi.v1alpha1" };
  const stateOf = (demandedDriverName: string | null): Properties => ({
    ...settings,
    driverName: "cosi.example.com",
    demandedDriverName,
    seed: "00ff",
    logicalName: "store",
    schemaVersion: 1,
  });
  const previewed = async (demanded: string | null, inputs: Properties): Promise<Properties> => {
    const before = demanded === null ? {} : { driverName: demanded };
    const olds = { inputs: await checked("Driver", { ...settings, ...before }), outputs: stateOf(demanded) };
    const news = await checked("Driver", { ...settings, ...inputs }, olds.inputs);
    return previewOfUpdate(kind, olds, news)["reference"] as Properties;
  };

  // A partly unknown reference is entirely unknown to an access, which would then be replaced with its bucket.
  for (const [what, demanded, inputs, name] of [
    ["a name that it did not have", null, { driverName: "new.example.com" }, "new.example.com"],
    ["another name", "cosi.example.com", { driverName: "new.example.com" }, "new.example.com"],
    ["a name no more", "cosi.example.com", {}, "cosi.example.com"],
    ["the recorded name in other letters", null, { driverName: "COSI.example.com" }, "cosi.example.com"],
    ["another endpoint", null, { endpoint: "unix:///run/cosi/new.sock" }, "cosi.example.com"],
  ] as const) {
    it(`that requires ${what} has a fully known reference`, async () => {
      const told = await previewed(demanded, inputs);
      assert.ok(!containsUnknown(told), JSON.stringify(told));
      assert.deepEqual([told["driverName"], told["seed"]], [name, "00ff"]);
    });
  }

  it("that requires an unknown name has an unknown name but a known seed", async () => {
    const told = await previewed(null, { driverName: unknown });
    assert.deepEqual([told["driverName"], told["seed"]], [unknown, "00ff"]);
  });
});
