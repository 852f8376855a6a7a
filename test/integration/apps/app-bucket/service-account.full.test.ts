import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Review } from "../../../../cli/review/review";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import type { LocalStore } from "../../../../tools/local/store-access";
import { reviewOf } from "../../../support/cli/review";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { TokenIssuer, audience } from "../../../support/stores/token-issuer";

/** The workload has no configuration but its environment. */
const workload = `
const { S3 } = require("@aws-sdk/client-s3");
const [s3, object] = [new S3(), { Bucket: process.env.BUCKET_NAME, Key: "greeting" }];
s3.putObject({ ...object, Body: "hello" })
  .then(() => s3.getObject(object))
  .then(({ Body }) => Body.transformToString())
  .then(console.log, (error) => console.log(error.$metadata?.httpStatusCode ?? error.message));
`;

describe("AppBucket for a ServiceAccount, with the Pulumi CLI on MinIO", function () {
  this.timeout(900_000);
  const cleanup: (() => unknown)[] = [];
  let issuer: TokenIssuer;
  let store: LocalStore;

  before(async function () {
    issuer = await TokenIssuer.start();
    cleanup.unshift(issuer.plane.stop);
    store = await skipIfUnavailable(this, "minio", issuer.startStore("minio"));
    cleanup.unshift(store.stop);
  });
  after(async () => {
    for (const stop of cleanup) await stop();
  });

  const program = (serviceAccountName: string) => `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", {
  s3: { endpoint: "${store.endpoint}", credentialsFromEnv: "STORE", oidc: { issuer: "${issuer.url}", audience: "${audience}" } },
});
new cosi.AppBucket("photos", { driver, namespace: "shop", serviceAccountName: "${serviceAccountName}" });

const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
const bucketClass = new BucketClass("standard", { driver, deletionPolicy: "Retain" });
new BucketAccess("logs", {
  namespace: "shop",
  bucketClaim: new BucketClaim("logs", { namespace: "shop", bucketClass, protocols: ["S3"] }),
  bucketAccessClass: new BucketAccessClass("roles", { driver, authenticationType: "IAM" }),
  credentialsSecretName: "logs",
  serviceAccountName: "${serviceAccountName}",
});
`;

  async function secret(name: string): Promise<Record<string, string>> {
    return decoded(
      secretFormat,
      (await issuer.send("GET", `/api/v1/namespaces/shop/secrets/${name}`)) as KubernetesObject,
    );
  }

  /** No kubelet runs, so the token is in another file than in a Pod. */
  async function runAs(serviceAccount: string, variables: Record<string, string>): Promise<string> {
    assert.equal(variables["AWS_ENDPOINT_URL_STS"], store.endpoint);
    assert.equal(variables["AWS_ENDPOINT_URL_S3"], store.endpoint);
    assert.ok("AWS_WEB_IDENTITY_TOKEN_FILE" in variables && !("AWS_SECRET_ACCESS_KEY" in variables));
    const file = join(store.folder, "token");
    writeFileSync(file, await issuer.token(serviceAccount));
    const env = {
      ...variables,
      AWS_WEB_IDENTITY_TOKEN_FILE: file,
      AWS_EC2_METADATA_DISABLED: "true",
      HOME: store.folder,
    };
    const { stdout } = await promisify(execFile)(process.execPath, ["-e", workload], { env, cwd: __dirname });
    return stdout.trim();
  }

  /** What each ServiceAccount gets with the Secrets of the AppBucket and of the BucketAccess. */
  async function results(): Promise<Record<string, string[]>> {
    const [photos, logs] = [await secret("photos"), await secret("logs")];
    const of = async (account: string) => [await runAs(account, photos), await runAs(account, logs)];
    return { app: await of("shop/app"), web: await of("shop/web") };
  }

  it("lets an unchanged AWS SDK in with the Secret and a token, until the ServiceAccount changes", async () => {
    await issuer.token("shop/app");
    const stack = await Stack.create(
      { source: program("app") },
      {
        ...quickProgram,
        KUBECONFIG: issuer.plane.kubeconfig,
        STORE_ACCESS_KEY_ID: store.accessKeyId,
        STORE_SECRET_ACCESS_KEY: store.secretAccessKey,
      },
    );
    cleanup.unshift(() => stack.remove());
    await stack.up();
    assert.deepEqual(await results(), { app: ["hello", "hello"], web: ["403", "403"] });

    stack.write(program("web"));
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    assert.deepEqual(
      findings.filter(({ category }) => category === "access-widening").map(({ what }) => what),
      Array(2).fill("ServiceAccount shop/web can use the account"),
    );
    await stack.up();
    assert.deepEqual(await results(), { app: ["403", "403"], web: ["hello", "hello"] });

    const last = await secret("photos");
    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
    assert.equal(await runAs("shop/web", last), "403");
  });
});
