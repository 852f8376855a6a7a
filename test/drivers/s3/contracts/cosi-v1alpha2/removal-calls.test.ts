import assert from "node:assert/strict";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import { accountRoleName, accountUserName } from "../../../../../drivers/s3/core/user-names";
import { AuthenticationType_Type } from "../../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { expectedOwnersMetadata } from "../../../../../provider/contracts/metadata";
import { refusal } from "../../support/driver-client";
import type { V1alpha2Client } from "../../support/v1alpha2-client";
import { DRIVER_NAME, type V1alpha2Server, startV1alpha2Server } from "../../support/v1alpha2-server";

describe("the delete and the revoke of cosi.v1alpha2, on a fake store:", () => {
  const user = accountUserName(DRIVER_NAME, "app");
  let server: V1alpha2Server;
  let sidecar: V1alpha2Client;

  beforeEach(async () => {
    server = await startV1alpha2Server();
    sidecar = server.connect();
  });

  afterEach(() => server.stop());

  async function provision(client: V1alpha2Client) {
    await client.provision("photos");
    await client.grant("photos", "app");
  }

  const left = () => [...server.small.buckets.keys(), ...server.small.users.keys()];

  for (const [form, id] of [
    ["name", "app"],
    ["ID of cosi.v1alpha1", user],
  ] as const) {
    it(`the sidecar revokes an account by its ${form}, even with invalid parameters [OS2-007]`, async () => {
      await provision(sidecar);
      await sidecar.revoke("photos", id, { unknown: "1" });
      assert.deepEqual(left(), ["photos"]);
      await sidecar.delete("photos", { unknown: "1" });
      assert.deepEqual(left(), []);
      assert.deepEqual(
        server.log.slice(-2).map(({ rpc, bucket, account }) => [rpc, bucket, account]),
        [
          ["DriverRevokeBucketAccess", '"photos"', `"${id}"`],
          ["DriverDeleteBucket", '"photos"', undefined],
        ],
      );
    });
  }

  it("the sidecar revokes the user that an interrupted grant has left without a record, but only by its name", async () => {
    server.small.users.set(user, { tags: {}, policies: new Map(), keys: [] });
    await refusal(sidecar.revoke("photos", user), status.FAILED_PRECONDITION);
    await sidecar.revoke("photos", "app");
    assert.deepEqual(left(), []);
  });

  it("the sidecar removes nothing that has other parameters [OS2-054]", async () => {
    await provision(sidecar);
    await refusal(sidecar.revoke("photos", "app", { accessMode: "ro" }), status.FAILED_PRECONDITION);
    await refusal(sidecar.delete("photos", { versioning: "true" }), status.FAILED_PRECONDITION);
    assert.deepEqual(left(), ["photos", user]);
  });

  it("only a stack removes what it owns, also if it sends only the owners that it expects [OS2-054]", async () => {
    await provision(server.connect("a1"));
    for (const client of [sidecar, server.connect("b2")])
      await refusal(client.revoke("photos", user), status.FAILED_PRECONDITION);
    const { details } = await refusal(sidecar.delete("photos"), status.FAILED_PRECONDITION);
    assert.match(details, /^cannot delete bucket "photos": it belongs to a Pulumi stack/);
    assert.deepEqual(left(), ["photos", user]);

    const expected = JSON.stringify({ owners: ["a1"], buckets: ["photos"], account: true });
    const stack = server.connect(undefined, {
      [expectedOwnersMetadata]: Buffer.from(expected).toString("base64"),
    });
    await stack.revoke("photos", user);
    await stack.delete("photos");
    assert.deepEqual(left(), []);
  });

  it("the name of an account with a ServiceAccount stands for its role", async () => {
    const revoke = mock.method(server.driver.accounts, "revoke", () => Promise.resolve());
    await server.connect("a1").revoke("photos", "app", {}, AuthenticationType_Type.SERVICE_ACCOUNT);
    assert.deepEqual(revoke.mock.calls[0]?.arguments, ["photos", accountRoleName(DRIVER_NAME, "app")]);
  });

  for (const [message, call] of [
    [/^cannot delete bucket "": bucket_id is required/, () => sidecar.delete("")],
    [/^cannot revoke .*"" to bucket "b": account_id is required/, () => sidecar.revoke("b", "")],
    [/: buckets.bucket_id is required/, () => sidecar.revoke("", "app")],
  ] as const) {
    it(`a call without an ID is rejected: ${message.source}`, async () => {
      assert.match((await refusal(call(), status.INVALID_ARGUMENT)).details, message);
    });
  }
});
