import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import {
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, alwaysOkDriver, paths } from "../../../support/cosi-v1alpha1";
import { errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { bucketAccessProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { driverReference } from "../../../support/settings";

const day = 86_400_000;

describe("a new account that an update grants after its class was narrowed [DATA-014]", () => {
  const access = new Lifecycle(bucketAccessProvider);
  let driver: FakeDriver;
  /** The mode of each account of the fake driver. */
  let modes: Map<string, string | undefined>;
  let wide: Properties, narrow: Properties, state: Properties;

  beforeEach(async () => {
    modes = new Map();
    driver = await alwaysOkDriver()
      .on(paths.grant, (body) => {
        const { name, parameters } = DriverGrantBucketAccessRequest.decode(body);
        const mode = new Map(parameters).get("accessMode");
        if (modes.has(name) && modes.get(name) !== mode) return { code: status.ALREADY_EXISTS };
        modes.set(name, mode);
        const expiryTs = new Date(Date.now() + (2 + modes.size) * day).toISOString();
        return answers.granted(name, { accessToken: `sv=1&sig=${name}`, expiryTs }, "azure");
      })
      .on(paths.revoke, (body) => {
        modes.delete(DriverRevokeBucketAccessRequest.decode(body).accountId);
        return answers.revoked();
      })
      .start();
    wide = {
      driver: driverReference(driver.endpoint),
      logicalName: "app",
      bucketName: "b1",
      bucketId: "b1",
      bucketAccessClassName: "keys",
      parameters: { accessMode: "rw" },
    };
    narrow = { ...wide, parameters: { accessMode: "ro" } };
    beginRun();
    state = (await access.create(wide)).outputs;
    beginRun();
  });

  afterEach(async () => {
    await closeConnections();
    driver.stop();
  });

  const causes = {
    "a token is renewed": { grantedAt: new Date(Date.now() - 20 * day).toISOString() },
    "the stored credentials are unusable": { granted: null },
    "an earlier grant got no response": { accountId: null, granted: null },
  };
  for (const [cause, stored] of Object.entries(causes)) {
    it(`has the narrow rights if ${cause}`, async () => {
      let updated: Properties = {};
      await printed(async () => (updated = await access.update({ ...state, ...stored }, narrow)));
      assert.equal(modes.get(String(updated["accountId"])), "ro");
      assert.deepEqual(updated["parameters"], { accessMode: "ro" });

      // Pulumi has stored the checked inputs, which still hold the earlier copy.
      beginRun();
      await printed(async () => {
        const { inputs } = await access.check(state, narrow);
        assert.deepEqual(inputs["parameters"], { accessMode: "rw" });
        assert.deepEqual(await access.diff(updated, inputs), { changes: false, replaces: [] });
      });
    });
  }

  it("is rejected if the class has another authentication type", async () => {
    await printed(() =>
      assert.rejects(
        access.update({ ...state, granted: null }, { ...narrow, authenticationType: "IAM" }),
        errorWith("IncompatibleClass", "class keys", "authenticationType"),
      ),
    );
    assert.equal(modes.size, 0);
  });
});
