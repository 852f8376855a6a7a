import assert from "node:assert/strict";
import type { DriverReference } from "../../../../provider/driver/reference";
import { connectionSettingsOf } from "../../../../provider/driver/settings";
import { createProvider } from "../../../../provider/resources/driver/settings-notice";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, ctx, inCurrentRun } from "../../../support/run";
import { ProgramRun } from "../../../support/sequences/executors/program-run";

const notices = new Lifecycle(inCurrentRun(createProvider));
const recorded = { driverName: "store.example.com", seed: "00112233445566778899aabbccddeeff" };

/** Runs a program as `--run-program` does: the Driver gets its stored outputs. Returns what the provider then uses. */
async function runProgram(stored: Properties, declared: Properties) {
  beginRun();
  const bucket = { type: "Bucket", name: "photos", args: { driver: { $resource: "store" } } };
  const run = new ProgramRun(
    "test",
    { program: [{ type: "Driver", name: "store", args: declared }, bucket] },
    false,
  );
  const order: string[] = [];
  while (!run.hasFinished) {
    const next = await run.next();
    if (next === undefined) continue;
    const { goal, readId, respond } = next;
    const type = goal.type.split(":").at(-1) ?? "";
    if (readId === undefined) respond(type, type === "Driver" ? { ...stored, ...recorded } : {});
    else respond(readId, (await notices.read(goal.inputs, readId)).outputs);
    order.push(type);
  }
  const used = ctx.drivers.current({ ...stored, ...recorded } as DriverReference);
  return { used, order: order.filter((type) => type !== "Stack") };
}

describe("the declared settings of a Driver under --run-program", () => {
  const kinds: Record<string, (host: string, secret: string) => Properties> = {
    s3: (host, secret) => ({
      s3: { endpoint: `https://${host}`, accessKeyId: "admin", secretAccessKey: secret },
    }),
    postgres: (host, password) => ({ postgres: { host, user: "admin", password } }),
    command: (host, secret) => ({ command: ["driver"], environment: { HOST: host, TOKEN: secret } }),
    pod: (host, kubeconfig) => ({ pod: { namespace: "cosi", selector: `app=${host}`, kubeconfig } }),
  };

  for (const [kind, settings] of Object.entries(kinds)) {
    it(`reach the provider before any bucket, with their own address: ${kind}`, async () => {
      const declared = settings("new.example.com", "fresh-secret");
      const stored = {
        ...settings("old.example.com", "expired-secret"),
        ...(kind === "pod" && { clusterUid: "uid" }),
      };
      const { used, order } = await runProgram(stored, declared);
      assert.deepEqual(order, ["Driver", "SettingsNotice", "Bucket"]);
      const contract = kind === "postgres" ? "deployment.v1alpha1" : "cosi.v1alpha1";
      const { secretCommand: _, ...rest } = used;
      assert.deepEqual(rest, { ...connectionSettingsOf({ ...stored, ...declared, contract }), ...recorded });
    });

    it(`need no notice if the state has them: ${kind}`, async () => {
      const same = settings("old.example.com", "fresh-secret");
      assert.deepEqual((await runProgram(same, same)).order, ["Driver", "Bucket"]);
    });
  }

  it("are ignored with a warning if they are invalid", async () => {
    const stored = { endpoint: "unix:///run/cosi/cosi.sock" };
    const lines = await printed(async () => {
      const { used } = await runProgram(stored, { endpoint: "dns:///cosi.example.com:443" });
      assert.equal(used.endpoint, stored.endpoint);
    });
    assert.match(lines.join(), /uses its stored settings.*endpoint.*tls/i);
  });
});
