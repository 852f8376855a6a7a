import assert from "node:assert/strict";
import { assertCode } from "../../../support/errors";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { beginRun } from "../../../support/run";
import { driverReference, quickSettings } from "../../../support/settings";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  deploymentAccessProvider,
  deploymentProvider,
  driverProvider,
} from "../../../support/providers";

const hush = "TOKEN=hush-hush-word";
const endpoint = "unix:///run/cosi/cosi.sock";
const driver = driverReference(endpoint);
const orders = driverReference(endpoint, { contract: "deployment.v1alpha1" });
const settings: Properties = { ...quickSettings(endpoint), endpoint: undefined, command: ["driver"] };
const ofBucket = { driver, bucketName: "b1", bucketId: "b1" };
const ofDeployment = { driver: orders, deploymentName: "d1", deploymentId: "d1" };

const resources = {
  Driver: { lifecycle: new Lifecycle(driverProvider), given: settings },
  Bucket: { lifecycle: new Lifecycle(bucketProvider), given: { driver } },
  BucketAccess: { lifecycle: new Lifecycle(accessProvider), given: ofBucket },
  Deployment: { lifecycle: new Lifecycle(deploymentProvider), given: { driver: orders } },
  DeploymentAccess: { lifecycle: new Lifecycle(deploymentAccessProvider), given: ofDeployment },
} as const;

/** Values passed as outputs, whose types only the provider can check. */
const wrong: readonly (readonly [type: keyof typeof resources, inputs: Properties, message: string])[] = [
  ["Driver", { command: hush }, "command must be a list, not a string"],
  ["Driver", { command: ["driver", { [hush]: 1 }] }, "command[1] must be a string, not a map"],
  ["Driver", { environment: hush }, "environment must be a map, not a string"],
  ["Driver", { environment: [hush] }, "environment must be a map, not a list"],
  [
    "Driver",
    { environment: { PORT: 8080 } },
    "environment.PORT must be a string, not a number. Put it in quotes",
  ],
  [
    "Driver",
    { command: undefined, endpoint: "dns:///store:443", tls: { key: [hush] } },
    "tls.key must be a string, not a list",
  ],
  ["Driver", { callTimeoutSeconds: hush }, "callTimeoutSeconds must be a number, not a string"],
  ["Driver", { endpoint: [hush], command: undefined }, "endpoint must be a string, not a list"],
  ["Bucket", { parameters: hush }, "parameters must be a map, not a string"],
  ["Bucket", { parameters: { size: [hush] } }, "parameters.size must be a string, not a list"],
  ["Bucket", { deleteTimeoutSeconds: hush }, "deleteTimeoutSeconds must be a number, not a string"],
  ["Bucket", { protocol: [hush] }, "protocol must be a string, not a list"],
  ["BucketAccess", { parameters: hush }, "parameters must be a map, not a string"],
  ["BucketAccess", { defaultEndpoint: [hush] }, "endpoint must be a string, not a list"],
  ["BucketAccess", { rotation: { everyDays: hush } }, "rotation.everyDays must be a number, not a string"],
  [
    "BucketAccess",
    { existingAccount: hush },
    "existingAccount must be a map with accountId, accessKeyId, secretAccessKey, accessSecretKey, accessToken, waitForPods, not a string",
  ],
  [
    "BucketAccess",
    { existingAccount: { accountId: "u", accessToken: [hush] } },
    "existingAccount.accessToken must be a string, not a list",
  ],
  ["Deployment", { parameters: [hush] }, "parameters must be a map, not a list"],
  ["Deployment", { existingDeploymentId: [hush] }, "existingDeploymentId must be a string, not a list"],
  [
    "DeploymentAccess",
    { existingAccount: { accountId: "u", credentials: { store: hush } } },
    "existingAccount.credentials.store must be a map, not a string",
  ],
];

describe("inputs passed as outputs", () => {
  beforeEach(beginRun);

  for (const [type, inputs, message] of wrong) {
    it(`are rejected for a wrong type without printing the value: ${type}, ${message}`, async () => {
      const { lifecycle, given } = resources[type];
      const { failures } = await lifecycle.check({}, { ...given, logicalName: "one", ...inputs });
      assert.deepEqual(failures, [`[InvalidArgument] ${message}`]);
    });
  }

  for (const [type, { lifecycle, given }] of Object.entries(resources)) {
    it(`are accepted with the correct type: ${type}`, async () => {
      const { failures } = await lifecycle.check({}, { ...given, logicalName: "one" });
      assert.deepEqual(failures, []);
    });
  }

  it("have all their errors reported together", async () => {
    const { lifecycle, given } = resources.Driver;
    const inputs = { ...given, logicalName: "one", command: hush, environment: hush, largeFields: "yes" };
    const { failures } = await lifecycle.check({}, inputs);
    assert.equal(failures.length, 3);
    assertCode(failures[0], "InvalidArgument", "command", "list, not a string");
    assertCode(failures[1], "InvalidArgument", "environment", "map, not a string");
    assertCode(failures[2], "InvalidArgument", "largeFields", "true or false");
    assert.ok(!failures.join().includes(hush));
  });
});
