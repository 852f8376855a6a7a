import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import type { KubernetesObject } from "../../../../provider/kubernetes/object";
import { driverEnvironment } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { iamClient, s3Client } from "../../../../tools/local/stores/clients";
import { FakeAws, boundaryArn } from "../../../support/stores/aws/fake-aws";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";
import { assertDenied, assertWorks, inventory } from "../../../support/stores/probes";
import { TokenIssuer, audience } from "../../../support/stores/token-issuer";

describe("AppBucket, with the Pulumi CLI on a fake of AWS", function () {
  this.timeout(900_000);
  const cleanup: (() => unknown)[] = [];

  after(async () => {
    for (const stop of cleanup) await stop();
  });

  it("gets a key and a role despite stale reads, late buckets and throttling, and leaves nothing [DATA-017]", async function () {
    const aws = await FakeAws.start(this, 7);
    const { store } = aws;
    cleanup.unshift(store.stop);
    const cluster = await TokenIssuer.start();
    cleanup.unshift(cluster.plane.stop);
    await cluster.token("shop/app");
    const issuer = "https://oidc.example.com";
    const iam = iamClient(store);
    await iam.createOpenIDConnectProvider({
      Url: issuer,
      ClientIDList: [audience],
      ThumbprintList: ["0".repeat(40)],
    });
    const before = await inventory(administratorOf(store));
    Object.assign(aws, { lateRequests: 3, throttling: 0.2 });
    aws.stale.randomize(7, 4);

    const env = driverEnvironment(store);
    const s3 = {
      region: store.region,
      credentialsFromEnv: "STORE",
      iamPath: "/cosi/",
      permissionsBoundary: boundaryArn,
      caFile: env["S3_DRIVER_CA_FILE"],
      oidc: { issuer, audience },
    };
    const source = `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("aws", { s3: ${JSON.stringify(s3)} });
const common = { driver, namespace: "shop", deletionPolicy: "Delete" } as const;
new cosi.AppBucket("assets", { ...common, settings: { publicRead: true, tags: { team: "web" }, emptyOnDelete: true } });
new cosi.AppBucket("photos", { ...common, serviceAccountName: "app" });
`;
    const stack = await Stack.create(
      { source },
      {
        ...quickProgram,
        ...Object.fromEntries(Object.entries(env).filter(([name]) => /_PROXY$|^NODE_|METADATA/.test(name))),
        KUBECONFIG: cluster.plane.kubeconfig,
        STORE_ACCESS_KEY_ID: env["AWS_ACCESS_KEY_ID"] ?? "",
        STORE_SECRET_ACCESS_KEY: env["AWS_SECRET_ACCESS_KEY"] ?? "",
      },
    );
    cleanup.unshift(() => stack.remove());
    await stack.up();
    assert.ok(aws.injected.late > 0 && aws.injected.throttled > 0 && aws.stale.count > 0);
    aws.stale.settle();
    await stack.succeed(["preview", "--refresh", "--expect-no-changes"]);

    const secret = async (name: string) =>
      decoded(
        secretFormat,
        (await cluster.send("GET", `/api/v1/namespaces/shop/secrets/${name}`)) as KubernetesObject,
      );
    const [assets, photos] = [await secret("assets"), await secret("photos")];
    assert.equal(assets["AWS_ENDPOINT_URL_S3"], "https://s3.eu-west-1.amazonaws.com");
    // The test uses the Secret's values at moto's own address.
    const key = {
      endpoint: store.endpoint,
      region: store.region,
      bucket: assets["BUCKET_NAME"] ?? "",
      accessKeyId: assets["AWS_ACCESS_KEY_ID"] ?? "",
      secretAccessKey: assets["AWS_SECRET_ACCESS_KEY"] ?? "",
    };
    await assertWorks(key);
    await assertDenied({ ...key, bucket: photos["BUCKET_NAME"] ?? "" });
    assert.match(
      (await s3Client(store).getBucketPolicy({ Bucket: key.bucket })).Policy ?? "",
      /"Principal": ?"\*"/,
    );

    // moto verifies no tokens, so the role's documents are compared instead.
    assert.ok(!("AWS_SECRET_ACCESS_KEY" in photos));
    const RoleName = photos["AWS_ROLE_ARN"]?.split("/").at(-1) ?? "";
    const { Role } = await iam.getRole({ RoleName });
    assert.equal(Role?.Arn, photos["AWS_ROLE_ARN"]);
    assert.match(
      decodeURIComponent(Role?.AssumeRolePolicyDocument ?? ""),
      /"oidc.example.com:sub": ?"system:serviceaccount:shop:app"/,
    );
    const { AttachedPolicies: [{ PolicyArn } = {}] = [] } = await iam.listAttachedRolePolicies({ RoleName });
    const { Versions = [] } = await iam.listPolicyVersions({ PolicyArn });
    const VersionId = Versions.find(({ IsDefaultVersion }) => IsDefaultVersion)?.VersionId;
    const { PolicyVersion } = await iam.getPolicyVersion({ PolicyArn, VersionId });
    assert.ok(
      decodeURIComponent(PolicyVersion?.Document ?? "").includes(`arn:aws:s3:::${photos["BUCKET_NAME"]}/*`),
    );

    await stack.destroy();
    assert.deepEqual(await inventory(administratorOf(store)), before);
    assert.deepEqual([(await iam.listRoles()).Roles, aws.denied], [[], []]);
  });
});
