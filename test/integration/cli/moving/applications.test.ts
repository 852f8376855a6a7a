import assert from "node:assert/strict";
import { startPostgres } from "../../../../tools/local/postgres";
import { garageCall } from "../../../../tools/local/stores/garage";
import { startFakePod } from "../../../support/kubernetes/fake-pods";
import { moveApplications, MovingTeam, reasonFor } from "../../../support/apps/moving/moving-team";

for (const backend of ["minio", "garage"] as const) {
  describe(`inventory --adopt --secrets, on ${backend}`, function () {
    this.timeout(600_000);
    const team = MovingTeam.use(backend);

    it("moves in or lists an application of each format, and disables only the keys that it has replaced", async () => {
      await moveApplications(team());
    });

    if (backend !== "garage") return;

    it("joins a Secret that a database has adopted, and counts the Pods from before the join", async () => {
      await using stops = new AsyncDisposableStack();
      const server = stops.adopt(await startPostgres(), (one) => one.stop());
      const namespace = "shared";
      const old = await team().store.user(namespace);
      await team().createSecret(namespace, { S3_KEY: old.accessKeyId, S3_SECRET: old.secretAccessKey });
      const environment = { ...server.environment, POSTGRES_DRIVER_CLIENT_HOST: server.host };
      const args = { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1", environment };
      await team().up([
        { type: "Driver", name: "postgres", args },
        {
          type: "AppDatabase",
          name: "s3",
          args: { namespace, driver: { $resource: "postgres" }, adoptSecret: true },
        },
      ]);
      const before = await team().secret(namespace);
      const pod = await startFakePod(team().cluster, namespace, "web", [{ secretRef: { name: "s3" } }]);

      const { program } = await team().adopt(namespace);
      assert.match(program, /joinSecret: true/);
      await team().up(program);
      const key = await team().keyOf(namespace, (one) => ({
        ...before,
        S3_KEY: one.accessKeyId,
        S3_SECRET: one.secretAccessKey,
      }));
      assert.equal((await team().adopt(namespace)).program, "");
      assert.match(
        (await team().keys()).get(old.accessKeyId)?.disableObstacles?.join() ?? "",
        /Replace the Pod web/,
      );
      await pod.exit();
      assert.deepEqual(await team().disableOldKeys(), [old.accessKeyId]);
      const rights = [await team().store.rights(old, namespace), await team().store.rights(key, namespace)];
      assert.deepEqual(rights, [[], ["list", "write", "read", "delete"]]);
    });

    it("gives each key's permissions, and lists a local alias, several buckets, an expired key and a split key", async () => {
      const { store } = team();
      const call = (name: string, body: object) =>
        garageCall(store.server.admin ?? assert.fail(), name, body);
      const create = async (name: string) => {
        const key = await store.user(name);
        const [bucketId, { accessKeyId, secretAccessKey }] = [await store.bucket(name), key];
        const id = name === "more-split" ? {} : { S3_KEY: accessKeyId };
        await team().createSecret(name, { ...id, S3_SECRET: secretAccessKey });
        return { bucketId, accessKeyId };
      };
      await call("AddBucketAlias", { ...(await create("more-alias")), localAlias: "data" });
      await call("DenyBucketKey", { ...(await create("more-reader")), permissions: { write: true } });
      await call("AllowBucketKey", { ...(await create("more-owner")), permissions: { owner: true } });
      const several = { ...(await create("more-several")), bucketId: await store.bucket("unselected") };
      await call("AllowBucketKey", { ...several, permissions: { read: true } });
      await store.run(`garage key set --expires-in 0s ${(await create("more-expired")).accessKeyId}`);
      const split = { metadata: { name: "s3" }, data: { S3_KEY: (await create("more-split")).accessKeyId } };
      await team().create("more-split", "configmaps", split);

      const { out, program } = await team().adopt("more-*");
      assert.match(reasonFor(out, "Secret more-alias/s3"), /local alias/);
      assert.match(reasonFor(out, "Secret more-several/s3"), /several buckets/);
      assert.match(reasonFor(out, "Secret more-expired/s3"), /has expired/);
      assert.match(reasonFor(out, "Secret more-split/s3"), /ConfigMap more-split\/s3/);
      assert.match(out, /^These can no longer configure or delete the bucket: more-owner\/s3\.$/m);
      assert.deepEqual(program.match(/(?<=namespace: ").*(?=")/g), ["more-owner", "more-reader"]);
      assert.match(program, /existingBucketId: "more-reader",\n {2}accessMode: "ro"/);
    });
  });
}
