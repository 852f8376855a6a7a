// restricted-account.test.ts has the other cases. Only the CLI compares an update with a saved plan.
import assert from "node:assert/strict";
import { assertCode } from "../../support/errors";
import { quickProgram } from "../../support/programs/program";
import { useSimulatedStack } from "../../support/simulated-stack";
import { Stack } from "../../support/stack";

describe("a scheduled rotation of a disabled account, with the CLI [DATA-015]", function () {
  this.timeout(600_000);
  const { store, cluster, secrets } = useSimulatedStack("minio");
  const source = `import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const photos = new cosi.AppBucket("photos", { namespace: "staging", driver, rotation: { everyDays: 1e-9 } });
export const checksum = photos.checksum;
`;
  let stack: Stack | undefined;
  after(() => stack?.remove());

  it("keeps the key and its checksum, and also passes under a saved plan", async () => {
    const created = await Stack.create(
      { source },
      { ...quickProgram, ...store().variables, ...cluster().variables },
    );
    stack = created;
    const up = (...args: string[]) => created.succeed(["up", "--yes", "--skip-preview", ...args]);
    const checksum = () => created.succeed(["stack", "output", "checksum", "--show-secrets"]);
    await up();
    const [accounts, written, before] = [await store().accounts(), await secrets(), await checksum()];
    await store().minioAccounts?.setStatus(accounts[0] ?? "", "disabled");

    assertCode(await up(), "AccountChanged", "rotation.trigger");
    assert.equal(await checksum(), before);
    await created.succeed(["preview", "--save-plan", "plan.json"]);
    assertCode(await up("--plan", "plan.json"), "AccountChanged", "rotation.trigger");
    assert.deepEqual([await store().accounts(), await secrets()], [accounts, written]);
  });
});
