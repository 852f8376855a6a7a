import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Review } from "../../../cli/review/review";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import type { LocalStore } from "../../../tools/local/store-access";
import { reviewOf } from "../../support/ci/review";
import { quickProgram } from "../../support/end-to-end/program";
import { Stack } from "../../support/stack";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { TokenIssuer, audience } from "../../support/stores/token-issuer";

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
`;

  async function secret(): Promise<Record<string, string>> {
    return decoded(
      secretFormat,
      (await issuer.send("GET", "/api/v1/namespaces/shop/secrets/photos")) as KubernetesObject,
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
    const first = await secret();
    assert.deepEqual([await runAs("shop/app", first), await runAs("shop/web", first)], ["hello", "403"]);

    stack.write(program("web"));
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    assert.deepEqual(
      findings.filter(({ category }) => category === "access-widening").map(({ what }) => what),
      ["ServiceAccount shop/web can use the account"],
    );
    await stack.up();
    const second = await secret();
    assert.deepEqual([await runAs("shop/app", second), await runAs("shop/web", second)], ["403", "hello"]);

    await stack.succeed(["destroy", "--yes", "--skip-preview"]);
    assert.equal(await runAs("shop/web", second), "403");
  });
});
