import assert from "node:assert/strict";
import type { ContractName } from "../../../../provider/contracts/contract";
import { answers } from "../../../support/cosi-v1alpha1";
import { Http2Recorder } from "../../../support/http2-recorder";
import { Lifecycle } from "../../../support/lifecycle";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";
import { deploymentAccessProvider, deploymentProvider } from "../../../support/providers";

const bytes = (text: string): Buffer => Buffer.from(text, "hex");

/** Paths of both packages, written out. */
const served = {
  "deployment.v1alpha1": {
    info: "/deployment.v1alpha1.Identity/DriverGetInfo",
    create: "/deployment.v1alpha1.Provisioner/DriverCreateDeployment",
    status: "/deployment.v1alpha1.Provisioner/DriverGetDeploymentStatus",
    grant: "/deployment.v1alpha1.Provisioner/DriverGrantDeploymentAccess",
    revoke: "/deployment.v1alpha1.Provisioner/DriverRevokeDeploymentAccess",
    delete: "/deployment.v1alpha1.Provisioner/DriverDeleteDeployment",
  },
  "database.v1alpha1": {
    info: "/database.v1alpha1.Identity/DriverGetInfo",
    create: "/database.v1alpha1.Provisioner/DriverCreateDatabase",
    status: "/database.v1alpha1.Provisioner/DriverGetDatabaseStatus",
    grant: "/database.v1alpha1.Provisioner/DriverGrantDatabaseAccess",
    revoke: "/database.v1alpha1.Provisioner/DriverRevokeDatabaseAccess",
    delete: "/database.v1alpha1.Provisioner/DriverDeleteDatabase",
  },
} as const;

describe("the packages deployment.v1alpha1 and database.v1alpha1", () => {
  const deployment = new Lifecycle(deploymentProvider);
  const access = new Lifecycle(deploymentAccessProvider);

  beforeEach(beginRun);
  afterEach(closeConnections);

  /** Paths and bodies that a raw server receives in the lifecycle of a deployment and an access. */
  async function requests(contract: ContractName & keyof typeof served): Promise<[string, string][]> {
    const { info, create, grant, status } = served[contract];
    const name = answers.info();
    assert.ok(name instanceof Uint8Array);
    const recorder = await new Http2Recorder({
      [info]: name,
      [create]: bytes("0a026231"),
      [status]: bytes("0a02623112020801"),
      [grant]: bytes("0a017512100a046372656412080a060a0161120162"),
    }).start();
    try {
      beginRun();
      const driver = driverReference(recorder.endpoint, { contract });
      const parameters = { k: "v" };
      const given = { driver, logicalName: "b1", name: "b1", parameters };
      const created = await deployment.create({ ...given, deletionPolicy: "Delete", waitUntilReady: true });
      const { deploymentId } = created.outputs;
      const deploymentRef = {
        driver,
        logicalName: "a",
        name: "a",
        deploymentName: "b1",
        deploymentId,
        parameters,
      };
      const granted = await access.create(deploymentRef);
      assert.deepEqual(granted.outputs["credentials"], { cred: { a: "b" } });
      beginRun();
      await access.delete(granted.outputs);
      await deployment.delete(created.outputs);
      return recorder.requests.map(({ path, body }) => [path, body.toString("hex")]);
    } finally {
      await closeConnections();
      recorder.stop();
    }
  }

  it("send identical bytes to their own specified paths [DEP-002] [DEP-089]", async () => {
    const bodies = ["", "0a02623112060a016b120176", "0a026231", "0a026231120161180122060a016b120176"];
    const last = ["0a0262311201751a060a016b120176", "0a02623112060a016b120176"];
    for (const contract of ["deployment.v1alpha1", "database.v1alpha1"] as const) {
      const paths = Object.values(served[contract]);
      const calls = paths.map((path, n) => [path, [...bodies, ...last][n]]);
      // The second run identifies the driver again.
      assert.deepEqual(await requests(contract), calls.toSpliced(bodies.length, 0, [paths[0], ""]));
    }
  });
});
