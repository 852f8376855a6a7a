import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as deployment from "../../../components/deployment";
import * as objectstorage from "../../../components/objectstorage";
import { Driver } from "../../../provider/resources/driver/driver";
import { errorWith } from "../../support/errors";
import { custom, dynamic, postgres, program, runs, type Changes } from "./mocks";

/** Simulates input from an untyped program. */
const untyped = (value: unknown) => value as never;
const nothing = untyped(undefined);
const laterNothing = untyped(pulumi.output(undefined));

describe("arguments of the platform.plural.sh/v1alpha1 components", () => {
  const rejected: [string, Changes, RegExp][] = [
    [
      "a policy in another spelling",
      { deploymentClass: { deletionPolicy: "delete" } },
      /\[InvalidArgument\] .*DeploymentClass small: deletionPolicy is "delete".*"Retain", "Delete"/,
    ],
    [
      "a request's policy in another spelling",
      { request: { deletionPolicy: "retain" } },
      /\[InvalidArgument\] .*DeploymentRequest orders: deletionPolicy is "retain".*"Retain", "Delete"/,
    ],
    [
      "a driver's name that is too long",
      { deploymentClass: { driverName: "a".repeat(64) } },
      /\[InvalidArgument\] .*driverName is "a{64}".*1 to 63/,
    ],
    [
      "the name of another driver",
      { deploymentClass: { driverName: "other.example.com" } },
      /\[InvalidArgument\] .*driverName is "other\.example\.com".* "cosi\.example\.com"/,
    ],
    [
      "another authentication [DEP-005]",
      { accessClass: { authenticationType: "login" } },
      /\[InvalidArgument\] .*DeploymentAccessClass login: authenticationType is "login".*"Key", "IAM"/,
    ],
    [
      "a class without driver",
      { deploymentClass: { driver: nothing } },
      /DeploymentClass small: driver is required/,
    ],
    [
      "an access class without driver",
      { accessClass: { driver: nothing } },
      /DeploymentAccessClass login: driver is required/,
    ],
    [
      "an access class without authentication",
      { accessClass: { authenticationType: nothing } },
      /DeploymentAccessClass login: authenticationType is missing/,
    ],
    [
      "a request of neither class nor Deployment",
      { request: { deploymentClass: nothing } },
      /DeploymentRequest orders: deploymentClass is missing/,
    ],
    [
      "a request without namespace",
      { request: { namespace: nothing } },
      /DeploymentRequest orders: namespace is missing/,
    ],
    [
      "a request whose namespace turns out to be nothing",
      { request: { namespace: laterNothing } },
      /DeploymentRequest orders: namespace is missing/,
    ],
    [
      "an access in another namespace than its request",
      { access: { namespace: "other" } },
      /\[InvalidArgument\] .*DeploymentAccess orders-rw: namespace is "other".* "shop"/,
    ],
    ...(["namespace", "deploymentRequest", "deploymentAccessClass", "credentialsSecretName"] as const).map(
      (argument): [string, Changes, RegExp] => [
        `an access without ${argument}`,
        { access: { [argument]: nothing } },
        new RegExp(`DeploymentAccess orders-rw: ${argument} is (missing|required)`),
      ],
    ),
    [
      "an access whose Secret's name turns out to be nothing",
      { access: { credentialsSecretName: laterNothing } },
      /DeploymentAccess orders-rw: credentialsSecretName is missing/,
    ],
  ];
  for (const [what, changes, message] of rejected) {
    it(`reject ${what}, in preview and up`, async () => {
      for (const preview of [true, false])
        await assert.rejects(program(changes, { preview }), errorWith("InvalidArgument", message));
    });
  }

  it("reject a class and an existing Deployment together", async () => {
    const source = () => {
      const deploymentClass = new deployment.DeploymentClass("small", { driver: postgres() });
      const existingDeployment = new deployment.Deployment("ledger", {
        deploymentClass,
        existingDeploymentId: "ledger",
      });
      new deployment.DeploymentRequest("books", { namespace: "shop", deploymentClass, existingDeployment });
    };
    await assert.rejects(
      runs(source),
      errorWith("InvalidArgument", "deploymentClass and existingDeployment", "both set"),
    );
  });

  it("accept a driver of the sister package", async () => {
    await runs(() => {
      const driver = new Driver("db", { contract: "database.v1alpha1", endpoint: "unix:///run/db/db.sock" });
      new deployment.DeploymentClass("small", { driver });
    });
  });

  it("reject a bucket driver, as bucket components reject a deployment driver", async () => {
    const buckets = () => new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
    const makesBuckets = /Class of-buckets: driver .*contract cosi\.v1alpha1.*cosi\.Bucket/;
    const wrong: [() => void, RegExp][] = [
      [() => new deployment.DeploymentClass("of-buckets", { driver: buckets() }), makesBuckets],
      [
        () =>
          new deployment.DeploymentAccessClass("of-buckets", {
            driver: buckets(),
            authenticationType: "Key",
          }),
        makesBuckets,
      ],
      [
        () => new objectstorage.BucketClass("gold", { driver: postgres() }),
        /BucketClass gold: driver .*contract deployment\.v1alpha1.*cosi\.Deployment/,
      ],
    ];
    for (const [source, message] of wrong)
      await assert.rejects(runs(source), errorWith("InvalidArgument", message));
  });

  it("reject a class whose driver differs from the deployment's", async () => {
    const source = () => {
      const driver = postgres();
      const small = new deployment.DeploymentClass("small", { driver });
      const orders = new deployment.DeploymentRequest("orders", {
        namespace: "shop",
        deploymentClass: small,
      });
      const other = new deployment.DeploymentAccessClass("other", { driver, authenticationType: "Key" });
      // Simulates a class with a different driver.
      Object.assign(other, { driverName: pulumi.output("other.example.com") });
      new deployment.DeploymentAccess("orders-rw", {
        namespace: "shop",
        deploymentRequest: orders,
        deploymentAccessClass: other,
        credentialsSecretName: "orders-login",
      });
    };
    await assert.rejects(
      runs(source),
      /\[InvalidArgument\] .*deploymentAccessClass.* "other\.example\.com".* "cosi\.example\.com"/,
    );
  });

  it("reject an invalid group and a second installation", async () => {
    await assert.rejects(
      program({ install: { group: "Plural" } }),
      errorWith("InvalidArgument", /deployment\.install: group is "Plural".*"deployment\.example\.com"/),
    );
    const twice = runs(() => {
      deployment.install({ removeCrds: true });
      deployment.install();
    });
    await assert.rejects(twice, errorWith("InvalidArgument", "deployment.install", "called after"));
  });

  it("accept KEY with a warning [DEP-005]", async () => {
    const registered = await program({ accessClass: { authenticationType: "KEY" } });
    assert.equal(custom(registered, "DeploymentAccessClass").inputs["authenticationType"], "Key");
    assert.equal(dynamic(registered, "DeploymentAccess").inputs["authenticationType"], "Key");
    const warnings = registered.flatMap(({ inputs }) => (inputs["warnings"] ?? []) as string[]);
    assert.deepEqual(warnings, ['authenticationType "KEY" is written as "Key"']);
  });
});
