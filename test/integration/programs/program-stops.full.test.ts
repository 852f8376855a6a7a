import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { assertCode } from "../../support/errors";
import { linkPlugin } from "../../support/linked-plugin";
import { languageVariables } from "../../support/programs/languages/project";
import { quickProgram } from "../../support/programs/program";
import { TestCluster } from "../../support/sequences/stores/test-cluster";
import { TestStore } from "../../support/sequences/stores/test-store";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const source = `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
import * as k8s from "@pulumi/kubernetes";
const mistake = process.env["MISTAKE"];
const other = new pulumi.StackReference(\`organization/\${pulumi.getProject()}/\${pulumi.getStack()}\`);
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
const app = { namespace: "staging", driver, deletionPolicy: "Delete" } as const;
const prefix = mistake === "output" ? other.getOutput("prefx") : "data/";
const photos = new cosi.AppBucket("photos", { ...app, prefix });
const logs = new cosi.AppBucket("logs", app);
const { envFrom } = cosi.podInputs([photos, mistake === "podInputs" ? logs : { component: logs, prefix: "LOGS_" }]);
const annotations = { "pulumi.com/deletionPropagationPolicy": "background" };
const data = { envFrom: pulumi.jsonStringify(envFrom) };
new k8s.core.v1.ConfigMap("workload", { metadata: { namespace: "staging", name: "workload", annotations }, data });
`;

describe("a mistake that the program passes to a provider, on the real engine", function () {
  this.timeout(600_000);
  const stops: (() => Promise<unknown>)[] = [];
  const up = ["up", "--yes", "--skip-preview"];
  let cluster: TestCluster, store: TestStore;

  before(async function () {
    cluster = await TestCluster.start();
    stops.unshift(() => cluster.issuer.plane.stop());
    store = await skipIfUnavailable(
      this,
      "MinIO",
      TestStore.start("minio", () => Promise.resolve(cluster.issuer)),
    );
    stops.unshift(() => store.server.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  beforeEach(() => Promise.all([store.clear(), cluster.clear()]));

  async function createStack(variables: Record<string, string>): Promise<Stack> {
    const stack = await Stack.create({ source }, { ...cluster.variables, ...store.variables, ...variables });
    stops.unshift(() => stack.remove());
    return stack;
  }

  for (const [MISTAKE, code] of [
    ["output", "MissingOutput"],
    ["podInputs", "SecretHidden"],
  ] as const) {
    it(`changes nothing with ${code}, and blocks no refresh or destroy`, async () => {
      const stack = await createStack(quickProgram);
      await stack.succeed(up);
      const deployed = async () =>
        (await stack.state()).resources
          .map(({ urn, id, inputs }) => JSON.stringify([urn, id, urn.endsWith("::workload") && inputs]))
          .sort();
      const [secrets, resources] = [await cluster.secrets(), await deployed()];
      assertCode(await stack.fail(["preview"], { MISTAKE }), code);
      assertCode(await stack.fail([...up, "--continue-on-error"], { MISTAKE }), code);
      assert.deepEqual([await cluster.secrets(), await deployed()], [secrets, resources]);

      await stack.succeed(["refresh", "--yes", "--skip-preview", "--run-program"], { MISTAKE });
      const stored = (await stack.state()).resources.map(({ type, inputs, outputs }) => [
        type,
        inputs,
        outputs,
      ]);
      assert.doesNotMatch(JSON.stringify(stored), /__stop|cosi:Stop/);
      await stack.succeed(["destroy", "--yes", "--run-program"], { MISTAKE });
      assert.deepEqual(
        [await store.buckets(), await store.accounts(), (await stack.state()).resources],
        [[], [], []],
      );
    });
  }

  it("stops a component in YAML", async () => {
    const stack = await createStack(await languageVariables("yaml"));
    linkPlugin(stack);
    const write = (prefix: string) => {
      const resources = {
        other: { type: "pulumi:pulumi:StackReference", properties: { name: "organization/program/test" } },
        store: { type: "cosi:Driver", properties: { command: ["cosi-driver-s3"] } },
        photos: {
          type: "cosi:AppBucket",
          properties: { namespace: "staging", driver: "${store.reference}", prefix },
        },
      };
      fs.writeFileSync(
        path.join(stack.folder, "Pulumi.yaml"),
        JSON.stringify({
          name: "program",
          runtime: "yaml",
          plugins: { providers: [{ name: "cosi", path: "plugins" }] },
          resources,
        }),
      );
    };
    write('${other.outputs["prefx"]}');
    assertCode(await stack.fail(up), "MissingOutput", "AppBucket photos: prefix");
    assert.deepEqual(await store.accounts(), []);
    write("");
    await stack.succeed(up);
  });
});
