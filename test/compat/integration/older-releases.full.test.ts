import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { namespaceKind, secretKind } from "../../../provider/kubernetes/object";
import { createRunFolder } from "../../../tools/local/run-folder";
import { assertCode } from "../../support/errors";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { Checkout } from "../support/checkout";
import { buildRelease } from "../support/release-build";
import { Sandbox } from "../support/sandbox";

/** With NEW set, it also has the resources that the older releases would harm. */
const program = `
const { env } = require("node:process");
const cosi = require("pulumi-cosi");
const namespace = "shop";
const driver = new cosi.Driver("store", { s3: { endpoint: env.S3_DRIVER_S3_ENDPOINT, credentialsFromEnv: "STORE" } });
const postgres = new cosi.Driver("postgres", { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" });
const app = { namespace, deletionPolicy: "Delete", rotation: { trigger: env.TRIGGER ?? "1" } };
new cosi.AppBucket("photos", { ...app, driver });
const database = new cosi.AppDatabase("orders", { ...app, driver: postgres });
if (env.NEW) {
  new cosi.AppBucket("adopted", { ...app, driver, adoptSecret: true });
  new cosi.AppBucket("created", { ...app, driver, adoptSecret: true });
  new cosi.AppDatabaseAccess("connector", { database, accessMode: "connect" });
}
`;

describe("an older release on the state of this build", function () {
  this.timeout(900_000);
  const releases = new Map<string, Checkout>();
  const stops: (() => Promise<void>)[] = [];
  const versions = ["0.4.0", "0.5.0"];
  let sandbox: Sandbox;

  function install({ root }: Checkout): void {
    const link = path.join(sandbox.stack.folder, "node_modules");
    fs.unlinkSync(link);
    fs.symlinkSync(path.join(root, "node_modules"), link);
  }

  before(async function () {
    const folder = await createRunFolder("releases");
    stops.unshift(folder.remove);
    for (const version of versions)
      releases.set(version, await skipIfUnavailable(this, version, buildRelease(version, folder.path)));
    sandbox = await Sandbox.start(Checkout.current, program, "minio");
    stops.unshift(() => sandbox.stop());
    await (await sandbox.cluster.client()).create(namespaceKind, { metadata: { name: "shop" } });
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("rejects the resources that it would harm, and changes no Secret", async () => {
    const client = await sandbox.cluster.client();
    const secrets = async () =>
      (await client.list(secretKind, { namespace: "shop" })).map((each) => decoded(secretFormat, each));
    await client.create(secretKind, {
      metadata: { namespace: "shop", name: "adopted" },
      stringData: { A: "a" },
    });
    await sandbox.stack.up({ NEW: "1" });
    await client.patch(secretKind, { namespace: "shop", name: "created" }, { stringData: { B: "b" } });
    const before = await secrets();
    for (const release of releases.values()) {
      install(release);
      const refresh = await sandbox.stack.fail(["refresh", "--yes", "--skip-preview"]);
      const rejected = [...refresh.matchAll(/:(\w+ \(\w+\)):\n.*\[UnsupportedState\].*supports 1\)/g)];
      assert.deepEqual(
        rejected.map(([, resource]) => resource).sort(),
        ["DeploymentAccess (connector)", "Secret (adopted)", "Secret (created)"],
        refresh,
      );
      assert.deepEqual(await secrets(), before);
    }
    // The revert of a commit that upgraded the package and adopted the Secrets.
    for (const release of releases.values()) {
      install(release);
      assertCode(await sandbox.stack.fail(["up", "--yes", "--skip-preview"]), "UnsupportedState");
      const shared = (all: Record<string, string>[]) => all.filter((data) => "BUCKET_NAME" in data);
      assert.deepEqual(shared(await secrets()), shared(before));
    }
    install(Checkout.current);
    await sandbox.stack.destroy();
    assert.deepEqual(await secrets(), [{ A: "a" }, { B: "b" }]);
  });

  for (const version of versions) {
    it(`${version} rotates and destroys the other resources`, async () => {
      install(Checkout.current);
      const before = await sandbox.inventory();
      await sandbox.stack.up();
      install(releases.get(version) ?? assert.fail());
      await sandbox.stack.up({ TRIGGER: "2" });
      await sandbox.stack.destroy();
      assert.deepEqual(await sandbox.inventory(), before);
    });
  }
});
