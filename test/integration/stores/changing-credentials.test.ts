import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { driverEnvironment, type LocalStore } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { garageCall } from "../../../tools/local/stores/garage";
import { stringAt } from "../../../provider/kubernetes/fields";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";
import { inventory } from "../../support/stores/probes";
import { startStoreOrSkip } from "../../support/stores/start-or-skip";

const source = `
import { readFileSync } from "node:fs";
import * as cosi from "pulumi-cosi";

const environment = JSON.parse(readFileSync(process.env.STORE_FILE!, "utf8"));
const s3 = {
  endpoint: environment.S3_DRIVER_S3_ENDPOINT,
  adminEndpoint: environment.S3_DRIVER_ADMIN_ENDPOINT,
  // Like a token that the program fetches.
  adminToken: new Promise<string>((resolve) => setTimeout(resolve, 100, environment.S3_DRIVER_ADMIN_TOKEN)),
};
for (const [name, args] of Object.entries({ inline: { s3 }, command: { command: ["cosi-driver-s3"], environment } })) {
  const driver = new cosi.Driver(name, args);
  const bucket = new cosi.Bucket(name, { driver, name, deletionPolicy: "Delete" });
  new cosi.BucketAccess(name, { bucket });
}
`;

describe("an administrator's token that changes between runs", function () {
  this.timeout(600_000);
  let store: LocalStore | undefined, other: LocalStore | undefined, stack: Stack | undefined;
  after(() => Promise.all([store?.stop(), other?.stop(), stack?.remove()]));

  it("is used by refresh and destroy with --run-program, and only for the recorded store [DATA-011]", async function () {
    const garage = (store = await startStoreOrSkip(this, "garage"));
    other = await startStoreOrSkip(this, "garage");
    const admin = garage.admin ?? assert.fail("Garage has an admin API.");
    const tokens: string[] = [];
    let tokenId: string | null = null;
    function declare(settings: object) {
      const file = join(garage.folder, "declared.json");
      writeFileSync(file, JSON.stringify(settings), { mode: 0o600 });
      return { STORE_FILE: file };
    }
    /** Ends the previous token, and returns the program's variables with a new one. */
    async function nextToken() {
      if (tokenId !== null) await garageCall(admin, `DeleteAdminToken?id=${tokenId}`, {});
      const created = await garageCall<unknown>(admin, "CreateAdminToken", {
        name: "ci",
        scope: ["*"],
        neverExpires: true,
      });
      tokenId = stringAt(created, "id");
      const token = stringAt(created, "secretToken") ?? assert.fail("Garage returned no token.");
      tokens.push(token);
      return declare({ ...driverEnvironment(garage), S3_DRIVER_ADMIN_TOKEN: token });
    }
    const contents = () => inventory(administratorOf(garage));
    const empty = await contents();
    stack = await Stack.create({ source }, { ...quickProgram, AWS_EC2_METADATA_DISABLED: "true" });
    const now = ["--yes", "--skip-preview"];
    const created = await stack.succeed(["up", ...now], await nextToken());
    assert.doesNotMatch(created, /SettingsNotice/);
    const deployed = await contents();

    const refreshed = await stack.succeed(["refresh", ...now, "--run-program"], await nextToken());
    assert.doesNotMatch(refreshed, /warning/);
    const state = await stack.succeed(["stack", "export"]);

    const elsewhere = declare(driverEnvironment(other));
    const rejected = await stack.fail(["destroy", ...now, "--run-program"], elsewhere);
    assertCode(rejected, "WrongStore");
    assert.deepEqual(await contents(), deployed);

    const destroyed = await stack.succeed(["destroy", ...now, "--run-program"], await nextToken());
    assert.deepEqual(await contents(), empty);
    const output = [created, refreshed, state, rejected, destroyed].join();
    assert.deepEqual(
      tokens.filter((token) => output.includes(token)),
      [],
    );
  });
});
