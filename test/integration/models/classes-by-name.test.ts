import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { secretKind } from "../../../provider/kubernetes/object";
import { bucketKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { startLocalStore } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { Cluster } from "../../support/kubernetes/cluster";
import { ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket, database, minioServer, request, type Server } from "../../support/recovery/advice/servers";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

// controller-mode/advice.test.ts has the cases with a controller.
const refresh = { refresh: true };

describe("a platform's classes in a team's stack, with a simulated engine and no controller", function () {
  this.timeout(180_000);
  const stops: (() => Promise<void>)[] = [];
  let minio: LocalStore, cluster: Cluster, executor: Executor, store: Server;
  let count = 0;
  /** Of the test's classes and claims. */
  let name: string;

  before(async function () {
    minio = await skipIfUnavailable(this, "minio", startLocalStore("minio"));
    stops.unshift(() => minio.stop());
    store = minioServer(minio);
    cluster = await Cluster.start({ controllerManager: false });
    stops.unshift(() => cluster.stop());
    await Promise.all([cluster.installDefinitions(), cluster.createNamespace("staging")]);
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  beforeEach(() => {
    name = `shop${++count}`;
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function stacks(driver = bucket.driver, server = store) {
    const variables = { ...server.variables, ...cluster.variables };
    const engine = await executor.createStack(`team-${name}`);
    return {
      platform: new ScriptStack(await executor.createStack(`platform-${name}`), driver, variables),
      team: new ScriptStack(engine, driver, variables),
      /** Gives the claim the copy of a class that another release has stored. */
      storeCopy: async (output: string, parameters: object) => {
        const copies = (await engine.state()).flatMap(({ outputs }) => outputs[output] ?? []);
        Object.assign(copies[0] ?? assert.fail(`no ${output}`), { parameters });
      },
    };
  }

  const declare = (type: string, args: string) => `new cosi.${type}("${name}", { ${args} })`;
  const invalid = (key: string) => new RegExp(`Class ${name} has invalid parameters.*did you mean "${key}"`);
  const advice = (key: string) => new RegExp(`${invalid(key).source}.*pulumi up --refresh`);

  async function assertVersioned(id: unknown): Promise<void> {
    const { endpoint, region } = minio;
    const administrator = {
      ...store.variables,
      S3_ENDPOINT_URL: endpoint,
      AWS_REGION: region,
      BUCKET_NAME: String(id),
    };
    assert.match(await request(administrator, "GET", "?versioning="), /Enabled/);
  }

  const bucketClass = (key: string, policy = "Retain") =>
    declare(
      "objectstorage.BucketClass",
      `driver, deletionPolicy: "${policy}", parameters: { ${key}: "true" }`,
    );
  const claim = (source = `driver, bucketClassName: "${name}"`) =>
    declare("objectstorage.BucketClaim", `namespace, protocols: ["S3"], ${source}`);

  it("leads an AppBucket from class names to a driver", async () => {
    const { platform, team } = await stacks();
    await platform.up(bucketClass("versioning"));
    const classes = `namespace, bucketClassName: "${name}", bucketAccessClassName: "keys"`;
    assert.match(
      await team.fails(declare("AppBucket", `driver, ${classes}`)),
      /need COSI's controller.*Without one, remove the class names, or use cosi.objectstorage.BucketClaim/,
    );
    assert.match(
      await team.fails(declare("AppBucket", `${classes}, timeoutSeconds: 1`)),
      /ControllerTimeout/,
    );
    const direct = declare("AppBucket", "namespace, driver");
    const changed = await team.fails(direct);
    assert.match(changed, /SourceChanged.*Remove it from the program, run `pulumi up`, and add it again/);
    assert.doesNotMatch(changed, /copy/);
    await team.up("");
    await team.up(direct);
    await bucket.write(decoded(secretFormat, await cluster.get(secretKind, name, "staging")));
  });

  it("gives a BucketClaim and its access their corrected classes", async () => {
    const { platform, team } = await stacks();
    const keys = (key: string) =>
      `;${declare("objectstorage.BucketAccessClass", `driver, authenticationType: "Key", parameters: { ${key}: "ro" }`)}`;
    const program = declare(
      "objectstorage.BucketAccess",
      `namespace, bucketClaim: ${claim()}, bucketAccessClassName: "${name}", credentialsSecretName: "${name}"`,
    );
    assert.match(
      await platform.up(bucketClass("versionning", "Delete") + keys("acessMode")),
      invalid("versioning"),
    );
    assert.match(await team.fails(program), advice("versioning"));
    assert.match(await platform.up(bucketClass("versioning") + keys("acessMode")), invalid("accessMode"));
    assert.match(await team.fails(program, { ...refresh, exportFails: true }), advice("versioning"));
    assert.match(await team.fails(program, refresh), advice("accessMode"));
    assert.equal(await platform.up(bucketClass("versioning") + keys("accessMode")), "");
    await team.up(program, refresh);
    const [id] = await team.ids();
    const object = await cluster.get(bucketKind, String(id));
    assert.deepEqual(fieldAt(object, "spec", "parameters"), { versioning: "true" });
    await team.destroy();
    await assertVersioned(id);
  });

  it("accepts an IAM class that names its ServiceAccount, as the sidecar needs", async () => {
    const { platform, team } = await stacks();
    const roles = (type: string) =>
      `${bucketClass("versioning")};${declare(
        "objectstorage.BucketAccessClass",
        `driver, authenticationType: "${type}", parameters: { "pulumi-cosi/service-account": "staging/web" }`,
      )}`;
    assert.match(await platform.up(roles("Key")), /invalid parameters.*unknown parameter/);
    assert.equal(await platform.up(roles("IAM")), "");
    const access = declare(
      "objectstorage.BucketAccess",
      `namespace, bucketClaim: ${claim()}, bucketAccessClassName: "${name}", credentialsSecretName: "${name}", serviceAccountName: "web"`,
    );
    // The access passes the validation of its class. This store has no OIDC provider, so it cannot issue the role.
    const output = await team.fails(access);
    assert.match(output, /S3_DRIVER_OIDC_ISSUER|s3\.oidc/);
    assert.doesNotMatch(output, /parameters/);
  });

  it("keeps a valid copy, whose create may have been sent", async () => {
    const { team } = await stacks();
    const stepFault = { at: 1, file: "bucket/provider", on: "create" };
    assert.match(
      await team.fails(claim(`bucketClass: ${bucketClass("versioning")}`), { stepFault }),
      /injected/,
    );
    await team.up(claim(`bucketClass: ${bucketClass("emptyOnDelete")}`));
    await assertVersioned((await team.ids())[0]);
  });

  it("gives an ObjectBucketClaim its corrected class, unless it has a bucket", async () => {
    const { platform, team, storeCopy } = await stacks();
    const storageClass = (key: string) =>
      declare("objectbucket.StorageClass", `driver, parameters: { ${key}: "true" }`);
    const program = declare(
      "objectbucket.ObjectBucketClaim",
      `namespace, driver, storageClassName: "${name}", generateBucketName: "shop"`,
    );
    assert.match(await platform.up(storageClass("versionning")), invalid("versioning"));
    assert.match(await team.fails(program), advice("versioning"));
    await platform.up(storageClass("versioning"));
    assert.match(await team.fails(program, { stepFault: { at: 1, file: "bucket/provider" } }), /injected/);
    await storeCopy("storageClass", { versionning: "true" });
    await team.up(program, refresh);
    await assertVersioned((await team.ids())[0]);

    // The bucket would be unchanged if the claim took the class again.
    await storeCopy("storageClass", { versionning: "true" });
    assert.match(await team.fails(program, refresh), /ImmutableParameters/);
  });

  it("gives a DeploymentRequest its corrected class", async function () {
    const postgres = await skipIfUnavailable(this, "PostgreSQL", database.start());
    stops.push(() => postgres.stop());
    const { platform, team } = await stacks(database.driver, postgres);
    const databases = (parameters: string) =>
      declare("deployment.DeploymentClass", `driver, parameters: { ${parameters} }`);
    const program = declare(
      "deployment.DeploymentRequest",
      `namespace, driver, deploymentClassName: "${name}"`,
    );
    const masked = await platform.up(databases('onDelete: require("@pulumi/pulumi").secret("hunter2")'));
    assert.match(masked, /"onDelete": its secret value is invalid/);
    assert.doesNotMatch(masked, /hunter2/);
    assert.match(await platform.up(databases('ondelete: "drop"')), invalid("onDelete"));
    assert.match(await team.fails(program), advice("onDelete"));
    await platform.up(databases('onDelete: "drop"'));
    await team.up(program, refresh);
    assert.equal((await postgres.ids()).length, 1);
  });
});
