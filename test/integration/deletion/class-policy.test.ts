import assert from "node:assert/strict";
import { fieldAt, stringAt } from "../../../provider/kubernetes/fields";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { objectBucketKind } from "../../../provider/models/objectbucket/kinds";
import { bucketKind } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { readList } from "../../../provider/util/values";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { environmentOf } from "../../../tools/local/postgres-access";
import { query } from "../../support/drivers/postgres-query";
import { seedObjects } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";

describe("an edit of the policy of the program's class, with a simulated engine", function () {
  const { driver, store, cluster, secrets, state, up } = useSimulatedStack("minio");
  const namespace = "staging";
  const declare = (type: string, name: string, args: object) => ({ type, name, args });
  const parameters = { emptyOnDelete: "true" };
  const gold = { $resource: "gold" };

  /** The policies of the cluster's objects of one kind, sorted. */
  async function livePolicies({ apiVersion, plural }: typeof bucketKind, field: string) {
    const list = await cluster().issuer.send("GET", `/apis/${apiVersion}/${plural}`);
    return readList(fieldAt(list, "items"))
      .map((object) => stringAt(object, "spec", field))
      .sort();
  }

  const models = [
    {
      title: "BucketClaim [OS1-011]",
      live: () => livePolicies(bucketKind, "deletionPolicy"),
      program(deletionPolicy: string) {
        const claim = (name: string, args: object) =>
          declare("objectstorage.BucketClaim", name, {
            namespace,
            bucketName: name,
            protocols: ["S3"],
            ...args,
          });
        return [
          claim("named", { driver, bucketClassName: "gold" }),
          declare("objectstorage.BucketClass", "gold", { driver, deletionPolicy, parameters }),
          claim("passed", { bucketClass: gold }),
          claim("own", { bucketClass: gold, deletionPolicy: "Delete" }),
          declare("objectstorage.BucketAccessClass", "keys", { driver, authenticationType: "Key" }),
          declare("objectstorage.BucketAccess", "app", {
            namespace,
            bucketClaim: { $resource: "passed" },
            bucketAccessClass: { $resource: "keys" },
            credentialsSecretName: "app",
          }),
        ];
      },
    },
    {
      title: "ObjectBucketClaim [OBC-030] [OBC-039] [OBC-088]",
      live: () => livePolicies(objectBucketKind, "reclaimPolicy"),
      program(reclaimPolicy: string) {
        const claim = (name: string, args: object) =>
          declare("objectbucket.ObjectBucketClaim", name, { namespace, bucketName: name, ...args });
        return [
          declare("objectbucket.StorageClass", "gold", { driver, reclaimPolicy, parameters }),
          claim("named", { driver, storageClassName: { ...gold, output: "className" } }),
          claim("passed", { storageClass: gold }),
          claim("own", { storageClass: gold, reclaimPolicy: "Delete" }),
        ];
      },
    },
  ];

  for (const model of models) {
    describe(`for a ${model.title}`, () => {
      const program = (policy: string) => model.program(policy);
      beforeEach(async () => {
        // A claim that names its class does not depend on it.
        await up(program("Delete").filter(({ name }) => name === "gold"));
        await up(program("Delete"));
        for (const bucket of ["named", "passed", "own"]) await store().seed(bucket);
      });
      async function assertOnlyInheritorsRetained() {
        assert.deepEqual((await store().buckets()).sort(), ["named", "passed"]);
        for (const bucket of ["named", "passed"])
          assert.deepEqual((await store().view(bucket)).objects, seedObjects);
      }

      it("retains the objects of the claims without their own policy, also after a change back to Delete", async () => {
        const keys = await secrets();
        assert.doesNotMatch(await up(program("Retain")), /warning/);
        assert.deepEqual(await model.live(), ["Delete", "Retain", "Retain"]);
        assert.deepEqual(await secrets(), keys);
        // The fault would fail the first create, update or delete.
        await up(program("Retain"), { stepFault: { at: 1 } });

        assert.match(await up(program("Delete"), { refresh: true }), /bucket passed: keeps \w+ "Retain"/);
        assert.deepEqual(await model.live(), ["Delete", "Retain", "Retain"]);
        await up([], { command: "destroy" });
        await assertOnlyInheritorsRetained();
      });

      it("retains them in a destroy that runs the edited program", async () => {
        await up(program("Retain"), { command: "destroy", runProgram: true });
        await assertOnlyInheritorsRetained();
      });
    });
  }

  it("retains the database of a DeploymentRequest without its own policy [DEP-092]", async () => {
    const postgres = await startLocalPostgres();
    const program = (deletionPolicy: string) => [
      declare("Driver", "server", {
        command: ["deployment-driver-postgres"],
        contract: "deployment.v1alpha1",
        environment: environmentOf(postgres),
      }),
      declare("deployment.DeploymentClass", "gold", { driver: { $resource: "server" }, deletionPolicy }),
      declare("deployment.DeploymentRequest", "orders", { namespace, deploymentClass: gold }),
      declare("deployment.DeploymentRequest", "own", {
        namespace,
        deploymentClass: gold,
        deletionPolicy: "Delete",
      }),
    ];
    try {
      await up(program("Delete"));
      const orders = (await state()).find(({ urn }) => urn.endsWith("cosi:Deployment::orders"));
      await up(program("Retain"));
      await up(program("Delete"));
      assert.deepEqual(await livePolicies(kindsOf(defaultGroup).deployment, "deletionPolicy"), [
        "Delete",
        "Retain",
      ]);
      await up([], { command: "destroy" });
      const left = await query(postgres, "SELECT datname FROM pg_database WHERE datname LIKE 'deployment%'");
      assert.deepEqual(left, [{ datname: orders?.outputs["deploymentId"] }]);
    } finally {
      await postgres.stop();
    }
  });
});
