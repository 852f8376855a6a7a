import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../index";
import { databaseKeys } from "../../../components/secrets/database-keys";
import { valueWithoutDependencies as valueOf } from "../../../provider/pulumi/sdk-workarounds";
import { setMocks } from "../../../testing";

describe("podInputs", () => {
  it("merges buckets, a database and the user's annotations, and lists each component once", async () => {
    await setMocks();
    await pulumi.runtime.runInPulumiStack(async () => {
      const namespace = "shop";
      const oidc = { issuer: "https://cluster.example.com", audience: "store" };
      const driver = new cosi.Driver("store", {
        s3: { endpoint: "https://minio.example.com", credentialsFromEnv: "STORE", oidc },
      });
      const postgres = new cosi.Driver("postgres", {
        endpoint: "unix:///run/db.sock",
        contract: "deployment.v1alpha1",
      });
      const photos = new cosi.AppBucket("photos", { namespace, driver, serviceAccountName: "web" });
      const logs = new cosi.AppBucketAccess("logs", {
        bucket: photos,
        serviceAccountName: "web",
        restartWorkloads: true,
      });
      const orders = new cosi.AppDatabase("orders", { namespace, driver: postgres, restartWorkloads: true });

      const merged = cosi.podInputs([photos, logs, orders, photos], {
        annotations: { team: pulumi.output("shop") },
      });
      const expected = pulumi.output({
        envFrom: ["photos", "logs", "orders"].map((name) => ({ secretRef: { name } })),
        podAnnotations: {
          team: "shop",
          "checksum.pulumi-cosi/photos": photos.checksum,
          "checksum.pulumi-cosi/logs": logs.checksum,
          "checksum.pulumi-cosi/orders": orders.checksum,
        },
        volumes: [photos.volumes[0], logs.volumes[0]],
        volumeMounts: [photos.volumeMounts[0], logs.volumeMounts[0]],
      });
      assert.deepEqual(await valueOf(pulumi.output(merged)), (await valueOf(expected)) ?? assert.fail());
      assert.equal(await pulumi.isSecret(pulumi.output(merged)), false);
    });
    await pulumi.runtime.disconnect();
  });

  it("mounts the CA of a database's logins once, and drops no other mount", async () => {
    const at = (name: string, mountPath: string) =>
      ({ envFrom: [], podAnnotations: {}, volumeMounts: [{ name, mountPath }] }) as never;
    const login = { PGHOST: "db", PGPORT: "5432", PGDATABASE: "orders", PGUSER: "u", PGPASSWORD: "p" };
    const postgres = { ...login, PGSSLMODE: "verify-full", DATABASE_URL: "postgresql://db/orders" };
    const { caFolder } = databaseKeys({ caBundle: "pem" }, { postgres });
    const { volumeMounts } = cosi.podInputs([
      at("orders", caFolder),
      at("reports", caFolder),
      at("photos", "/etc/keys"),
      at("logs", "/etc/keys"),
    ]);
    assert.deepEqual(
      (await valueOf(volumeMounts))?.map(({ name }) => name),
      ["reports", "photos", "logs"],
    );
  });

  it("rejects anything but a list of components and the option annotations", () => {
    assert.throws(() => cosi.podInputs({} as never), /InvalidArgument.*plain list/);
    assert.throws(() => cosi.podInputs([pulumi.output({}) as never]), /InvalidArgument.*components\[0\]/);
    assert.throws(
      () => cosi.podInputs([], { team: "shop" } as never),
      /InvalidArgument.*only option is annotations/,
    );
  });
});
