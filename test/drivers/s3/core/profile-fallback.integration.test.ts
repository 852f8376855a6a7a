import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { withStore } from "../../../../cli/inventory/store";
import { fallbackSource } from "../../../../drivers/s3/core/profile-fallback";
import { withEnvironment } from "../../../support/environment";
import { Lifecycle, printed } from "../../../support/lifecycle";
import { driverProvider } from "../../../support/providers";
import { beginRun, closeConnections } from "../../../support/run";
import { makeFolders, type Folders } from "../support/driver-process";
import { startFakeStore, storeError, type FakeStore } from "../support/fake-store";

describe("s3.profile on a machine with a fake container role", () => {
  let store: FakeStore, role: FakeStore, folders: Folders;
  /** Every source of credentials is a file or a server of this test. */
  const machine = () => ({
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_CONTAINER_CREDENTIALS_FULL_URI: role.endpoint,
    AWS_CONTAINER_CREDENTIALS_RELATIVE_URI: undefined,
    AWS_CONTAINER_AUTHORIZATION_TOKEN: undefined,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: undefined,
    AWS_WEB_IDENTITY_TOKEN_FILE: undefined,
    AWS_SHARED_CREDENTIALS_FILE: join(folders.workFolder, "credentials"),
    AWS_CONFIG_FILE: join(folders.workFolder, "config"),
  });
  const createDriver = (profile: string) =>
    withEnvironment(machine(), () =>
      printed(() =>
        new Lifecycle(driverProvider).create({
          contract: "cosi.v1alpha1",
          s3: { endpoint: store.endpoint, profile },
        }),
      ),
    );

  beforeEach(async () => {
    beginRun();
    folders = makeFolders();
    [store, role] = await Promise.all([startFakeStore(), startFakeStore()]);
    store.answer = () => storeError(403, "AccessDenied");
    const Expiration = new Date(Date.now() + 3_600_000).toISOString();
    const body = JSON.stringify({
      AccessKeyId: "of-role",
      SecretAccessKey: "hidden",
      Token: "hidden",
      Expiration,
    });
    role.answer = () => ({ status: 200, body });
    writeFileSync(
      machine().AWS_SHARED_CREDENTIALS_FILE,
      "[staging]\naws_access_key_id = of-profile\naws_secret_access_key = hidden\n",
    );
  });
  afterEach(async () => {
    await closeConnections();
    await Promise.all([store.stop(), role.stop()]);
    folders.remove();
  });

  it("warns once of a missing profile, and names the source that is used", async () => {
    const lines = await createDriver("production");
    assert.equal(lines.length, 1, String(lines));
    assert.match(String(lines), /profile "production" does not exist.*the container's role/);
    assert.doesNotMatch(String(lines), /hidden/);
  });

  it("does not warn once the profile is corrected", async () => {
    assert.deepEqual(await createDriver("staging"), []);
    assert.deepEqual(role.requests, []);
  });

  it("warns in inventory", async () => {
    const env = {
      ...machine(),
      AWS_PROFILE: "production",
      S3_DRIVER_S3_ENDPOINT: store.endpoint,
      S3_DRIVER_BACKEND: "s3",
    };
    const warnings: string[] = [];
    await withEnvironment(env, () =>
      withStore(
        env,
        new AbortController().signal,
        (text) => warnings.push(text),
        () => Promise.resolve(),
      ),
    );
    assert.match(String(warnings), /"production".*the container's role/);
  });

  it("tells the other sources apart by the SDK's marks", () => {
    const sourceOf = (mark: string) => fallbackSource({ $source: { [mark]: "" } }, {});
    assert.equal(fallbackSource({}, {}), "the instance role");
    assert.match(sourceOf("CREDENTIALS_ENV_VARS_STS_WEB_ID_TOKEN") ?? "", /web identity/);
    assert.equal(sourceOf("CREDENTIALS_PROFILE_STS_WEB_ID_TOKEN"), undefined);
  });
});
