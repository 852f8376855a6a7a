import * as k8s from "@pulumi/kubernetes";
import { LocalWorkspace, type Stack } from "@pulumi/pulumi/automation";
import * as cosi from "pulumi-cosi";

const { STORE_ENDPOINT: endpoint } = process.env;
if (endpoint === undefined) throw new Error("Set STORE_ENDPOINT to the URL of the store.");

/** One stack per team, with a namespace, a bucket and a Secret. */
const programOf = (team: string) => () => {
  // Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
  const driver = new cosi.Driver("store", { s3: { endpoint, credentialsFromEnv: "STORE" } });

  // Classes are cluster-scoped, so their names must differ between stacks.
  const bucketClass = new cosi.objectstorage.BucketClass(`${team}-buckets`, {
    driver,
    deletionPolicy: "Retain",
  });
  const bucketAccessClass = new cosi.objectstorage.BucketAccessClass(`${team}-keys`, {
    driver,
    authenticationType: "Key",
  });

  const { metadata } = new k8s.core.v1.Namespace("namespace", { metadata: { name: `team-${team}` } });
  const bucketClaim = new cosi.objectstorage.BucketClaim("data", {
    namespace: metadata.name,
    bucketClass,
    protocols: ["S3"],
  });
  const access = new cosi.objectstorage.BucketAccess("data", {
    namespace: metadata.name,
    bucketClaim,
    bucketAccessClass,
    credentialsSecretName: "data",
    extraKeys: ["aws-environment"],
  });
  return Promise.resolve({ bucket: bucketClaim.bucketId, secret: access.secretName });
};

function stackOf(team: string): Promise<Stack> {
  const name = "teams";
  return LocalWorkspace.createOrSelectStack(
    { projectName: name, stackName: team, program: programOf(team) },
    // Pulumi resolves the dynamic providers from `main`.
    { projectSettings: { name, runtime: "nodejs", main: __dirname } },
  );
}

const commands: Readonly<Record<string, (stack: Stack) => Promise<unknown>>> = {
  preview: async (stack) => (await stack.preview()).changeSummary,
  up: async (stack) => {
    const { outputs } = await stack.up();
    // The Automation API returns secret outputs in plain text.
    return Object.fromEntries(
      Object.entries(outputs).map(([name, { value, secret }]) => [
        name,
        secret ? "[secret]" : (value as unknown),
      ]),
    );
  },
  destroy: async (stack) => (await stack.destroy()).summary.resourceChanges,
};

/** Runs a command for several teams in parallel. */
async function main([command = "", ...teams]: readonly string[]): Promise<void> {
  const run = commands[command];
  if (run === undefined) throw new Error(`Usage: teams.ts ${Object.keys(commands).join("|")} <team>...`);
  const results = await Promise.allSettled(teams.map(async (team) => run(await stackOf(team))));
  for (const [index, result] of results.entries()) {
    const team = teams[index] ?? "";
    if (result.status === "fulfilled") console.log(team, JSON.stringify(result.value));
    else {
      console.error(team, String(result.reason));
      process.exitCode = 1;
    }
  }
}

void main(process.argv.slice(2));
