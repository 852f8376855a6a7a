import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import {
  secretNameParameter,
  secretNamespaceParameter,
} from "../../../../provider/models/cosi-2020-07/provisioner-secrets";
import { newNamespace } from "../../../support/kubernetes/shared-cluster";
import { Fixture202007 } from "../../../support/models/cosi-2020-07/fixture";
import { Fixture } from "../../drivers/s3/fixture";

describe("a class that supplies the store's keys (proposal of 2020-07-08)", function () {
  this.timeout(180_000);
  let model: Fixture202007;
  let fixture: Fixture;

  before(async () => {
    [model, fixture] = await Promise.all([Fixture202007.start(), Fixture.start()]);
  });

  after(async () => {
    await model.stop();
    await fixture.stop();
  });

  it("deletes its bucket although the store rejects the driver's own keys [DATA-011]", async () => {
    const { socket } = await fixture.startDriver({
      S3_DRIVER_NAME: "rgw.example.com",
      AWS_ACCESS_KEY_ID: "AKNOBODY",
      AWS_SECRET_ACCESS_KEY: "nobody",
    });
    const namespace = await newNamespace(model.cluster);
    await model.cluster.client.create(secretKind, {
      metadata: { namespace, name: "admin" },
      stringData: { AccessKeyId: fixture.store.accessKeyId, SecretKey: fixture.store.secretAccessKey },
    });
    const { stack } = await model.stackOn({
      endpoint: `unix://${socket}`,
      parameters: { [secretNameParameter]: "admin", [secretNamespaceParameter]: namespace },
    });

    assert.equal((await stack.up()).message, "");
    const name = String(stack.outputs("bucket")["name"]);
    assert.equal(await fixture.admin.bucketsNamed(name), 1);

    assert.equal((await stack.destroy()).message, "");
    assert.equal(await fixture.admin.bucketsNamed(name), 0);
  });
});
