import assert from "node:assert/strict";
import * as cosi from "../../../index";
import { stringAt } from "../../../provider/kubernetes/fields";
import { createProvider } from "../../../provider/resources/controller/bucket-access";
import { parseBucketInfo } from "../../../provider/resources/controller/bucket-info";
import { createProvider as guardProvider } from "../../../provider/resources/kubernetes/name-guard";
import { RunContext } from "../../../provider/run/context";
import { assertCode, errorWith } from "../../support/errors";
import { Lifecycle, printed } from "../../support/lifecycle";
import { only, run, type Answer } from "../objectstorage/mocks";

const { Bucket, BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
const { ObjectBucketClaim, StorageClass } = cosi.objectbucket;
const namespace = "shop";
const mode = "controller";
const protocols = ["S3"];

/** As upstream's v0.2.2 sidecar writes it for an access without a protocol. */
const bucketInfo =
  '{"metadata":{"name":"bc-1","creationTimestamp":null},"spec":{"bucketName":"bucket-1","authenticationType":"Key","secretS3":' +
  '{"endpoint":"http://store:8333","region":"us-east-1","accessKeyID":"AKIA","accessSecretKey":"s3cr3t"},"secretAzure":null,"protocols":[""]}}';

const answer: Answer = ({ type, inputs }) => {
  if (!/controller:|:Lookup/.test(type)) return undefined;
  const outputs = {
    bucketName: "bucket-1",
    bucketId: "id-1",
    configMapData: {},
    deletionPolicy: "Delete",
    parameters: { tier: "hot" },
  };
  return {
    id: "uid/id-1",
    state: { ...(inputs as object), ...parseBucketInfo("creds", bucketInfo), ...outputs },
  };
};
const declare = (program: () => unknown) => run(program, { answer });
const children = async (program: () => unknown) =>
  (await declare(program))
    .map(({ type }) => type)
    .filter((type) => !/^(cosi|pulumi):/.test(type))
    .map((type) => type.replace(/.*\//, ""));

const driver = () => new cosi.Driver("store", {});
const claim = (more = {}) =>
  new BucketClaim("photos", { mode, namespace, bucketClassName: "gold", protocols, ...more });
const access = (more = {}, bucketClaim = claim()) =>
  new BucketAccess("rw", {
    namespace,
    bucketClaim,
    bucketAccessClassName: "keys",
    credentialsSecretName: "creds",
    ...more,
  });
const obc = (more = {}) =>
  new ObjectBucketClaim("logs", {
    mode,
    namespace,
    storageClassName: "gold",
    generateBucketName: "logs",
    ...more,
  });

describe("components in controller mode", () => {
  it("declare one object per claim and access, and an anchor for workloads [OS1-082] [OBC-108]", async () => {
    const [crds, anchor] = ["kubernetes:CustomResourceDefinitions", "kubernetes:WorkloadAnchor"];
    assert.deepEqual(await children(access), [
      crds,
      "controller:BucketClaim",
      "controller:BucketAccess",
      anchor,
    ]);
    assert.deepEqual(await children(obc), [crds, "controller:ObjectBucketClaim", anchor]);
  });

  it("take the mode from install or from the class [OS1-005]", async () => {
    const types = await children(() => {
      cosi.objectstorage.install({ mode });
      const bucketClass = new BucketClass("gold", { driverName: "s3.example.com" });
      const existingBucket = new Bucket("old", { bucketClass, existingBucketId: "old", protocols });
      new BucketClaim("old", { namespace, existingBucket, protocols });
      new ObjectBucketClaim("logs", {
        namespace,
        storageClass: new StorageClass("rook", { mode }),
        bucketName: "logs",
      });
    });
    assert.deepEqual(types.filter((type) => /Claim$|^cosi:/.test(type)).sort(), [
      "controller:BucketClaim",
      "controller:ObjectBucketClaim",
    ]);
  });

  it("write layouts and overrides to their own Secret and ConfigMap", async () => {
    const endpointOverride = "https://s3.example.com";
    const { inputs } = only(
      await declare(() => access({ extraKeys: ["aws-environment"], endpointOverride })),
      "Secret",
    );
    assert.equal(inputs["name"], "creds-app");
    assert.match(
      JSON.stringify(inputs["data"]),
      /"AWS_ENDPOINT_URL_S3":"https:\/\/s3\.example\.com".*"BUCKET_NAME":"id-1"/,
    );
    const configMap = only(await declare(() => obc({ endpointOverride })), "ConfigMap").inputs;
    assert.deepEqual(
      [configMap["name"], stringAt(configMap, "data", "BUCKET_HOST")],
      ["logs-app", "s3.example.com"],
    );
  });

  for (const [kind, declareClass, advice] of [
    [
      "StorageClass",
      (reclaimPolicy: string) => new StorageClass("rook", { mode, reclaimPolicy }),
      /ObjectBuckets/,
    ],
    [
      "BucketClass",
      (deletionPolicy: string) =>
        new BucketClass("gold", { mode, driverName: "s3.example.com", deletionPolicy }),
      /on its Bucket/,
    ],
  ] as const) {
    it(`say what else to set when the policy of a ${kind} changes`, async () => {
      const inputsWith = async (policy: string) =>
        only(await declare(() => declareClass(policy)), "NameGuard").inputs;
      const [deleting, retaining] = [await inputsWith("Delete"), await inputsWith("Retain")];
      const guard = new Lifecycle(guardProvider(new RunContext()));
      assert.deepEqual(await printed(() => guard.check({}, retaining)), []);
      assert.deepEqual(await printed(() => guard.check(retaining, retaining)), []);
      assert.match((await printed(() => guard.check(deleting, retaining))).join(), advice);
    });
  }

  it("pass repairStatus to a claim's accesses, and a declared class's policy to its claims", async () => {
    const declared = await declare(() => access({}, claim({ repairStatus: false })));
    const controlled = declared.filter(({ type }) => type.includes("controller:"));
    assert.deepEqual(
      controlled.map(({ inputs }) => inputs["repairStatus"]),
      [false, false],
    );
    const withClass = await declare(() =>
      obc({ storageClassName: undefined, storageClass: new StorageClass("rook", { mode }) }),
    );
    assert.equal(withClass.find(({ type }) => type.includes("controller:"))?.inputs["classPolicy"], "Retain");
  });

  const unsupported: [string, () => unknown][] = [
    ["settings", () => claim({ settings: { versioning: true } })],
    ["deletionPolicy", () => claim({ deletionPolicy: "Retain" })],
    ["driver", () => claim({ driver: driver() })],
    ["additionalBucketClaims", () => access({ additionalBucketClaims: [] })],
    ["revokeNotFound", () => access({ revokeNotFound: "ignore" })],
    [
      "rotation, settings, reclaimPolicy",
      () => obc({ rotation: { trigger: 1 }, settings: {}, reclaimPolicy: "Retain" }),
    ],
    [
      "keys: driver",
      () => new BucketAccessClass("keys", { mode, driver: driver(), authenticationType: "Key" }),
    ],
    [
      "bucketClass",
      () =>
        new BucketClaim("a", {
          mode,
          namespace,
          protocols,
          bucketClass: new BucketClass("gold", { driver: driver() }),
        }),
    ],
    ["adopt", () => claim({ mode: "direct", driver: driver(), adopt: true })],
  ];
  for (const [argument, program] of unsupported) {
    it(`reject ${argument} in the wrong mode`, () =>
      assert.rejects(declare(program), errorWith("UnsupportedInMode", argument)));
  }

  it("never write to the controller's Secret", async () => {
    const { inputs } = only(
      await declare(() => access({ secretName: "creds" })).then((all) =>
        all.filter(({ type }) => type.includes("controller")),
      ),
      "BucketAccess",
    );
    const { failures } = await new Lifecycle(createProvider(new RunContext())).check({}, inputs);
    assertCode(failures.join(), "InvalidArgument", "secretName", "creds");
  });

  it("read the sidecar's BucketInfo [OS1-084]", () => {
    assert.deepEqual(parseBucketInfo("creds", bucketInfo).credentials, {
      protocol: "S3",
      accessKeyId: "AKIA",
      accessSecretKey: "s3cr3t",
      endpoint: "http://store:8333",
      region: "us-east-1",
      accessToken: null,
      expiry: null,
    });
    const { credentials } = parseBucketInfo(
      "creds",
      '{"spec":{"secretS3":null,"secretAzure":{"accessToken":"sas","expiryTimeStamp":null}}}',
    );
    assert.deepEqual(
      [credentials?.protocol, credentials?.accessToken, credentials?.expiry],
      ["Azure", "sas", null],
    );
    assert.throws(
      () => parseBucketInfo("creds", "s3cr3t"),
      errorWith("UnusableCredentials", /^(?!.*s3cr3t)/),
    );
  });
});

describe("classes by name in direct mode", () => {
  it("require a driver", () =>
    assert.rejects(
      declare(() => claim({ mode: "direct" })),
      errorWith("InvalidArgument", "driver", "bucketClassName"),
    ));

  it("pass the cluster's values to the bucket and the account", async () => {
    const all = await declare(() => access({}, claim({ mode: "direct", driver: driver() })));
    const core = all
      .filter(({ type }) => type.includes("/cosi:Bucket"))
      .map(({ inputs }) => [inputs["parameters"], inputs["deletionPolicy"] ?? inputs["authenticationType"]]);
    assert.deepEqual(core, [
      [{ tier: "hot" }, "Delete"],
      [{ tier: "hot" }, "Key"],
    ]);
  });

  it("look up the classes and static Deployment of the deployment model", async () => {
    const { DeploymentAccess, DeploymentRequest } = cosi.deployment;
    const program = () => {
      const postgres = new cosi.Driver("postgres", { contract: "deployment.v1alpha1" });
      new DeploymentRequest("orders", { namespace, driver: postgres, deploymentClassName: "small" });
      const deploymentRequest = new DeploymentRequest("books", {
        namespace,
        driver: postgres,
        existingDeploymentName: "ledger",
      });
      new DeploymentAccess("rw", {
        namespace,
        deploymentRequest,
        deploymentAccessClassName: "login",
        credentialsSecretName: "rw",
      });
    };
    const all = await run(program, { answer, preview: true });
    const lookups = all
      .filter(({ type }) => type.endsWith(":Lookup"))
      .map(({ inputs }) => [stringAt(inputs, "kind", "kind"), inputs["name"]].join(" "));
    assert.deepEqual(lookups.sort(), [
      "Deployment ledger",
      "DeploymentAccessClass login",
      "DeploymentClass small",
    ]);
    assert.ok(all.some(({ inputs }) => inputs["existingDeploymentId"] === "id-1"));
  });
});
