import assert from "node:assert/strict";
import {
  DriverProcesses,
  driverEnvironment as inherited,
} from "../../../../provider/driver/process/supervised-driver";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { readStringMap } from "../../../../provider/util/values";
import { startLocalPostgres, startPostgres } from "../../../../tools/local/postgres";
import type { PostgresAccess } from "../../../../tools/local/postgres-access";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { administratorOf } from "../../../../tools/local/stores/administrator";
import { s3Client } from "../../../../tools/local/stores/clients";
import { PostgresAdmin } from "../../../drivers/postgres/support/postgres-admin";
import { startStatementProxy } from "../../../drivers/postgres/support/statement-proxy";
import { startFakeStore, storeError } from "../../../drivers/s3/support/fake-store";
import { startFaultProxy } from "../../../drivers/s3/support/fault-proxy";
import { AccessStack } from "../../../support/access-stack";
import { runStatus } from "../../../support/cli/status";
import { withEnvironment } from "../../../support/environment";
import { assertCode, errorWith } from "../../../support/errors";
import { Lifecycle, printed, type Properties } from "../../../support/lifecycle";
import { beginRun, closeConnections, ctx } from "../../../support/run";
import { disable } from "../../../support/stores/account-changes";
import { exported } from "../../../support/stores/garage-stack";
import { assertDenied, assertWorks, keyOf } from "../../../support/stores/probes";
import { startStoreOrSkip } from "../../../support/stores/start-or-skip";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  deploymentAccessProvider as loginProvider,
  deploymentProvider as databaseProvider,
} from "../../../support/providers";

type Variables = Readonly<Record<string, string>>;

const bucket = new Lifecycle(bucketProvider);
const access = new Lifecycle(accessProvider);
const wrongStore = errorWith("WrongStore", /PULUMI_COSI_ACCEPT_STORE.*=[0-9a-f]{8}\.$/m);
const identity = { contract: "cosi.v1alpha1", driverName: "s3.pulumi-cosi.dev", seed: "seed" };
const postgresIdentity = {
  ...identity,
  contract: "deployment.v1alpha1",
  driverName: "postgres.pulumi-cosi.dev",
};

const drivers = new DriverProcesses();

/** Begins a run that reuses the driver process of an earlier one with the same environment, because a start is slow. */
function nextRun(): void {
  beginRun();
  const start: DriverProcesses["start"] = (command, environment, variable) =>
    drivers.start(command, { ...inherited({}), ...environment }, variable);
  Object.assign(ctx.connections, { processes: { start, stopAll: () => Promise.resolve() } });
}

/** One run of `pulumi`. */
function run<T>(variables: Variables, action: () => Promise<T>): Promise<T> {
  nextRun();
  return withEnvironment({ ...variables, AWS_EC2_METADATA_DISABLED: "true" }, action).finally(
    closeConnections,
  );
}

function messageOf(action: Promise<unknown>): Promise<string> {
  return action.then(() => assert.fail("the action succeeded"), String);
}

/** Repeats a rejected action with the override from its error, and returns the warnings. */
async function accepting(action: () => Promise<unknown>): Promise<string> {
  const message = await messageOf(action());
  wrongStore(message);
  const accept = { PULUMI_COSI_ACCEPT_STORE: /STORE=(\w+)/.exec(message)?.[1] ?? "" };
  return (await withEnvironment(accept, () => printed(action))).join("\n");
}

function bucketInputs(name: string, driver: Properties): Properties {
  return { logicalName: name, name, driver, deletionPolicy: "Delete" };
}

function accessInputs(bucketId: string, driver: Properties): Properties {
  return { logicalName: "app", driver, bucketName: bucketId, bucketId };
}

describe("the store of a resource", function () {
  this.timeout(120_000);
  const servers: { stop(): Promise<void> }[] = [];
  async function started<T extends (typeof servers)[number]>(starting: Promise<T>): Promise<T> {
    const server = await starting;
    servers.push(server);
    return server;
  }
  after(async () => {
    await drivers.stopAll();
    await Promise.all(servers.map((server) => server.stop()));
  });

  describe("with cosi-driver-s3", () => {
    let home: LocalStore, other: LocalStore, moved: LocalStore;
    before(async function () {
      home = await started(startStoreOrSkip(this, "minio"));
      other = await started(startStoreOrSkip(this, "minio"));
      moved = { ...home, endpoint: (await started(startFaultProxy(home.endpoint))).endpoint };
    });
    const ambient = { ...identity, command: ["cosi-driver-s3"] };
    const at = <T>(store: LocalStore, action: () => Promise<T>) => run(driverEnvironment(store), action);
    const typed = ({ endpoint, accessKeyId, secretAccessKey }: LocalStore) => ({
      ...identity,
      s3: { endpoint, accessKeyId, secretAccessKey },
    });
    const create = async (inputs: Properties) => (await bucket.create(inputs)).outputs;

    for (const [contract, driverName, terms] of [
      ["cosi.v1alpha1", identity.driverName, {}],
      ["cosi-2020-07", `cosi/${identity.driverName}`, { protocol: "S3" }],
      ["cosi-2020-02", identity.driverName, { protocol: "S3" }],
    ] as const) {
      it(`rejects another store and accepts another address with ${contract}`, async () => {
        const driver = { ...ambient, contract, driverName };
        const name = contract.replace(".", "-");
        const deletes = await at(home, async () => {
          const { outputs } = await bucket.read(await create({ ...bucketInputs(name, driver), ...terms }));
          const { bucketId, bucketInfo } = outputs;
          const granted =
            contract === "cosi-2020-02"
              ? await bucket.create({ driver, logicalName: "static", existingBucketId: bucketId, ...terms })
              : await access.create({ driver, logicalName: "rw", bucketName: name, bucketId, bucketInfo });
          const account = contract === "cosi-2020-02" ? bucket : access;
          assert.deepEqual(await printed(() => account.read(granted.outputs)), []);
          return [() => account.delete(granted.outputs), () => bucket.delete(outputs)];
        });
        await at(other, async () => {
          for (const remove of deletes) await assert.rejects(remove(), wrongStore);
        });
        await at(moved, async () => {
          for (const remove of deletes) await remove();
          // The name is free for another stack only if the bucket was deleted.
          await create(bucketInputs(name, { ...ambient, seed: "another stack" }));
        });
      });
    }

    it("does not mistake another stack's bucket of the same name for its own", async () => {
      const ours = await at(home, () => create(bucketInputs("twin", ambient)));
      await at(other, async () => {
        await create(bucketInputs("twin", { ...ambient, seed: "another stack" }));
        nextRun();
        await assert.rejects(bucket.delete(ours), wrongStore);
      });
    });

    it("[DATA-011] rejects a rotation or a new access in another store before the grant", async () => {
      const program = bucketInputs("rotated", ambient);
      const rotation = (trigger: number) => ({ ...accessInputs("rotated", ambient), rotation: { trigger } });
      const [ours, key] = await at(
        home,
        async () => [await create(program), (await access.create(rotation(1))).outputs] as const,
      );
      const users = await administratorOf(other).users();
      await administratorOf(other).createBucket("rotated");
      const rotate = async () => {
        const diff = await access.diff(key, (await access.check(key, rotation(2))).inputs);
        assert.deepEqual(diff.replaces, ["rotation"]);
        return (await access.create(rotation(2))).outputs;
      };
      await at(other, async () => {
        // With --target, the provider does not see the bucket.
        await assert.rejects(rotate(), wrongStore);
        nextRun();
        await bucket.diff(ours, (await bucket.check(ours, program)).inputs);
        await assert.rejects(access.create(accessInputs("rotated", ambient)), wrongStore);
      });
      assert.deepEqual(await administratorOf(other).users(), users);
      await assertWorks(keyOf(key));
      await assertWorks(keyOf(await at(moved, rotate)));
    });

    it("rejects settings for an adopted bucket in another store", async () => {
      await Promise.all([home, other].map((store) => administratorOf(store).createBucket("adopted")));
      const adopt = (versioning: boolean) => ({
        logicalName: "adopted",
        driver: ambient,
        existingBucketId: "adopted",
        settings: { tags: { team: "shop" }, versioning },
      });
      const outputs = await at(home, () => create(adopt(false)));
      await assert.rejects(
        at(other, () => bucket.update(outputs, adopt(true))),
        errorWith("WrongStore"),
      );
      assert.equal((await s3Client(other).getBucketVersioning({ Bucket: "adopted" })).Status, undefined);
    });

    it("lets an adopted bucket without settings follow a changed endpoint, and grants there", () =>
      run({}, async () => {
        await administratorOf(home).createBucket("follows");
        const adopt = (store: LocalStore) => ({
          logicalName: "follows",
          driver: typed(store),
          existingBucketId: "follows",
        });
        const outputs = await create(adopt(home));
        nextRun();
        const updated = await bucket.update(outputs, adopt(moved));
        assert.ok(String(updated["__store"]).includes(moved.endpoint));
        await assertWorks(keyOf((await access.create(accessInputs("follows", typed(moved)))).outputs));
      }));

    it("treats a missing bucket as deleted only at the recorded address, or when the user accepts the store", async () => {
      const outputs = await at(home, () => create(bucketInputs("gone", ambient)));
      const remove = () => bucket.delete(outputs);
      await at(home, () => remove().then(remove));
      const accept = {
        PULUMI_COSI_ACCEPT_STORE: /STORE=(\w+)/.exec(await messageOf(at(moved, remove)))?.[1] ?? "",
      };
      await assert.rejects(run({ ...driverEnvironment(other), ...accept }, remove), wrongStore);
      await run({ ...driverEnvironment(moved), ...accept }, remove);
    });

    it("verifies and records a changed endpoint during the update", () =>
      run({}, async () => {
        const outputs = await create(bucketInputs("typed", typed(home)));
        await assert.rejects(bucket.update(outputs, bucketInputs("typed", typed(other))), wrongStore);
        const updated = await bucket.update(outputs, bucketInputs("typed", typed(moved)));
        assert.ok(String(updated["__store"]).includes(moved.endpoint));
        const { inputs } = await bucket.check(updated, bucketInputs("typed", typed(moved)));
        assert.equal((await bucket.diff(updated, inputs)).changes, false);
      }));

    describe("after a bucket was copied to another store without its accounts", () => {
      const settings = { versioning: true };
      async function copy(Bucket: string, withTags = true): Promise<void> {
        const { TagSet } = await s3Client(home).getBucketTagging({ Bucket });
        await s3Client(other).createBucket({ Bucket });
        if (withTags) await s3Client(other).putBucketTagging({ Bucket, Tagging: { TagSet } });
      }

      for (const [name, contract, forgotten] of [
        ["copied", {}, {}],
        ["copied-unrecorded", {}, { __store: undefined }],
        ["copied-july", { contract: "cosi-2020-07", driverName: `cosi/${identity.driverName}` }, {}],
      ] as const) {
        it(`[DATA-014] grants a new key there only on request, and reports the old one (${name})`, () =>
          run({}, async () => {
            const [before, after] = [home, other].map((store) => ({ ...typed(store), ...contract }));
            const protocol = "contract" in contract ? { protocol: "S3" } : {};
            const inputs = (driver: Properties = {}) => ({
              ...bucketInputs(name, driver),
              ...protocol,
              settings,
            });
            const ours = await create(inputs(before));
            const key = (driver: Properties = {}) => ({
              ...accessInputs(name, driver),
              bucketInfo: ours["bucketInfo"],
            });
            const old: Properties = { ...(await access.create(key(before))).outputs, ...forgotten };
            await copy(name);

            nextRun();
            await bucket.update(ours, inputs(after));
            assert.equal((await s3Client(other).getBucketVersioning({ Bucket: name })).Status, "Enabled");
            let granted: Properties = {};
            const warnings = await accepting(async () => (granted = await access.update(old, key(after))));
            assertCode(warnings, "WrongStore", `account ${String(old["accountId"])}`, home.endpoint);
            assert.equal(keyOf(granted).endpoint, other.endpoint);
            await assertWorks(keyOf(granted));
            nextRun();
            await access.delete(granted);
            await assertDenied(keyOf(granted));
          }));
      }

      for (const check of ["dead", "unknown", "disabled", "unsupported"]) {
        it(`[DATA-014] reverts a move with a working key, and names the other, if the check is ${check}`, () =>
          run({}, async () => {
            const name = `reverted-${check}`;
            const proxy = await started(startFaultProxy(home.endpoint));
            // No account of a 2020 contract is compared or repaired.
            const isJuly = check === "unsupported";
            const july = isJuly && { contract: "cosi-2020-07", driverName: `cosi/${identity.driverName}` };
            const driver = (store: LocalStore) => ({ ...typed(store), ...july });
            const first = { ...home, endpoint: proxy.endpoint };
            const { bucketInfo } = await create({
              ...bucketInputs(name, driver(first)),
              ...(isJuly && { protocol: "S3" }),
            });
            const inputs = (store: LocalStore) => ({ ...accessInputs(name, driver(store)), bucketInfo });
            let { outputs } = await access.create(inputs(first));
            const old = { ...keyOf(outputs), accountId: String(outputs["accountId"]) };
            await copy(name);
            nextRun();
            await accepting(async () => (outputs = await access.update(outputs, inputs(other))));
            outputs = (await access.read(outputs)).outputs;

            if (check === "disabled") await disable(home, old);
            if (check === "unknown")
              proxy.actionFor = ({ url }) => (url.includes("list-type") ? "refuse" : "pass");
            nextRun();
            const warnings = await printed(
              async () => (outputs = await access.update(outputs, inputs(first))),
            );
            proxy.actionFor = () => "pass";
            await assertWorks(keyOf(outputs));
            await assertDenied(old);
            assertCode(warnings.join(), "WrongStore", `account ${old.accountId}`, other.endpoint);
          }));
      }

      it("names the waiting keys that a move leaves valid", () =>
        run({}, async () => {
          await create(bucketInputs("waiting", typed(home)));
          const rotation = (trigger: number) => ({ rotation: { trigger, overlapHours: 1 } });
          const stack = new AccessStack({ ...accessInputs("waiting", typed(home)), ...rotation(1) });
          await stack.up();
          const waiting = stack.outputs;
          await stack.up(rotation(2));
          await copy("waiting");
          await accepting(() => stack.up({ driver: typed(other) }));
          const named = `account ${String(waiting["accountId"])} may still be valid`;
          assertCode(stack.warnings.join(), "WrongStore", named, home.endpoint);
          await assertWorks(keyOf(waiting));
        }));

      it("applies the settings to an accepted copy without a record, and rejects a store without a copy", () =>
        run({}, async () => {
          const inputs = (store: LocalStore) => ({ ...bucketInputs("untagged", typed(store)), settings });
          const ours = await create(inputs(home));
          const move = () => bucket.update(ours, inputs(other));
          await assert.rejects(accepting(move), errorWith("BucketMissing"));
          await copy("untagged", false);
          assertCode(await accepting(move), "WrongStore", home.endpoint);
          assert.equal((await s3Client(other).getBucketVersioning({ Bucket: "untagged" })).Status, "Enabled");
        }));

      it("gives an accepted copy without a record a note in status, and no warning in a refresh", () =>
        run({}, async () => {
          const inputs = (store: LocalStore) => bucketInputs("noted", typed(store));
          let ours = await create(inputs(home));
          let { outputs: key } = await access.create(accessInputs("noted", typed(home)));
          await copy("noted", false);
          await accepting(async () => (ours = await bucket.update(ours, inputs(other))));
          await accepting(async () => (key = await access.update(key, accessInputs("noted", typed(other)))));
          assert.deepEqual(await printed(async () => (ours = (await bucket.read(ours)).outputs)), []);

          // A rotation forgets the access's former stores, and 0.7.0 did not mark the bucket.
          const [rotated, unmarked] = [
            { ...key, __formerStores: undefined },
            { ...ours, __isCopy: undefined },
          ];
          const verdicts: string[] = [];
          for (const [ofBucket, ofAccess] of [
            [ours, rotated],
            [unmarked, key],
            [unmarked, rotated],
          ] as const) {
            const result = await runStatus([
              exported("Bucket", ofBucket),
              exported("BucketAccess", ofAccess),
            ]);
            verdicts.push(`${result.code} ${/is a copy|is missing/.exec(result.out)?.[0] ?? result.out}`);
          }
          assert.deepEqual(verdicts, ["0 is a copy", "0 is a copy", "1 is missing"]);
        }));

      it("reports the key that a revoke in the accepted store leaves valid", async () => {
        const key = await at(home, async () => {
          await create(bucketInputs("left", ambient));
          return (await access.create(accessInputs("left", ambient))).outputs;
        });
        await copy("left");
        const warnings = await at(other, () => accepting(() => access.delete(key)));
        assertCode(warnings, "WrongStore", `account ${String(key["accountId"])}`, home.endpoint);
        await assertWorks(keyOf(key));
      });

      it("does not move a bucket whose contract cannot grant its account again", () =>
        run({}, async () => {
          const inputs = (store: LocalStore) => ({
            ...bucketInputs("copied-february", { ...typed(store), contract: "cosi-2020-02" }),
            protocol: "S3",
          });
          const ours = await create(inputs(home));
          await copy("copied-february");
          await assert.rejects(
            accepting(() => bucket.update(ours, inputs(other))),
            errorWith("WrongStore", "without its account"),
          );
        }));
    });

    it("shows no diff for a bucket without a record, and moves it to typed settings in place", () =>
      at(home, async () => {
        const old = { ...(await create(bucketInputs("old", ambient))), __store: undefined };
        const diff = async (driver: Properties) =>
          bucket.diff(old, (await bucket.check(old, bucketInputs("old", driver))).inputs);
        assert.equal((await diff(ambient)).changes, false);
        assert.deepEqual((await diff(typed(home))).replaces, []);
        const updated = await bucket.update(old, bucketInputs("old", typed(home)));
        nextRun();
        await bucket.delete(updated);
        await create(bucketInputs("old", { ...ambient, seed: "another stack" }));
      }));

    it("adds the instance to an older state in a refresh, without a diff", () =>
      at(home, async () => {
        for (const [resource, program] of [
          [bucket, bucketInputs("older", ambient)],
          [access, accessInputs("older", ambient)],
        ] as const) {
          const { outputs } = await resource.create(program);
          const { instance, ...older } = JSON.parse(String(outputs["__store"])) as Properties;
          assert.equal(typeof instance, "string");
          nextRun();
          const refreshed = (await resource.read({ ...outputs, __store: JSON.stringify(older) })).outputs;
          assert.deepEqual(refreshed, outputs);
          const { inputs } = await resource.check(refreshed, program);
          assert.equal((await resource.diff(refreshed, inputs)).changes, false);
        }
      }));

    it("deletes with the variables that the error names when the stored credentials have expired", async () => {
      const outputs = await run({}, () => create(bucketInputs("expired", typed(home))));
      const remove = () =>
        bucket.delete({ ...outputs, driver: typed({ ...home, secretAccessKey: "expired-key" }) });
      const message = await messageOf(run({}, remove));
      const [, id = "", secret = ""] =
        /credentials with (\w+) and (\w+)/.exec(message) ?? assert.fail(message);
      await run({ [id]: home.accessKeyId, [secret]: home.secretAccessKey }, remove);
    });

    it("reports an unexpected response in one line, and adds the log only at debug level", async () => {
      const fake = await started(startFakeStore());
      fake.answer = () => storeError(418, "Unexpected");
      const driver = { ...identity, s3: { ...typed(home).s3, endpoint: fake.endpoint, backend: "iam" } };
      const fail = (variables: Variables) =>
        messageOf(run(variables, () => create(bucketInputs("odd", driver))));
      assert.match(await fail({}), /^[^{\n]*418 Unexpected[^{\n]*\nDriverCreateBucket: [^{\n]*$/);
      assert.match(await fail({ S3_DRIVER_LOG_LEVEL: "debug" }), /\n\{"time":/);
    });
  });

  it("[DATA-014] reverts a move between PostgreSQL servers that admit only Pods, but keeps a password at another address", () =>
    run({}, async () => {
      const [home, other] = [await started(startLocalPostgres()), await started(startLocalPostgres())];
      const proxy = await started(startStatementProxy(home.port));
      const [admin, login] = [new PostgresAdmin(home), new Lifecycle(loginProvider)];
      const driver = ({ host, port, user, password }: PostgresAccess) => ({
        ...postgresIdentity,
        postgres: { host, port, user, password, sslMode: "disable" },
      });
      const inputs = (server: PostgresAccess) => ({
        driver: driver(server),
        logicalName: "app",
        deploymentName: "shop",
        deploymentId: "shop",
      });
      for (const server of [home, other])
        await new Lifecycle(databaseProvider).create(bucketInputs("shop", driver(server)));
      nextRun();
      let { outputs } = await login.create(inputs(home));
      const key = () => {
        const { PGUSER: user = "", PGPASSWORD: password = "" } = readStringMap(
          fieldAt(outputs, "credentials", "postgres"),
        );
        return { database: "shop", user, password };
      };
      const moveTo = async (server: PostgresAccess) => {
        nextRun();
        outputs = await login.update(outputs, inputs(server));
      };

      await accepting(() => moveTo(other));
      const named = await admin.rejecting(key(), () => accepting(() => moveTo(home)));
      assertCode(named, "WrongStore", key().user, `:${other.port}`);
      assert.equal(await admin.errorCodeOf(key()), undefined);

      const reverted = key();
      for (const server of [{ ...home, port: proxy.port }, home]) {
        const warnings = (await admin.rejecting(key(), () => printed(() => moveTo(server)))).join();
        assertCode(warnings, "KeyUnverified", "pg_hba.conf");
        assert.doesNotMatch(warnings, /WrongStore/);
        assert.deepEqual([key(), await admin.errorCodeOf(reverted)], [reverted, undefined]);
      }
    }));

  it("rejects another PostgreSQL server and accepts another address", async () => {
    const [home, other] = [await started(startPostgres()), await started(startPostgres())];
    const proxy = await started(startStatementProxy(home.port));
    const [database, login] = [new Lifecycle(databaseProvider), new Lifecycle(loginProvider)];
    const driver = { ...postgresIdentity, command: ["deployment-driver-postgres"] };
    const deletes = await run(home.environment, async () => {
      const { outputs } = await database.create(bucketInputs("shop", driver));
      const granted = await login.create({
        driver,
        logicalName: "app",
        deploymentName: "shop",
        deploymentId: "shop",
      });
      return [() => login.delete(granted.outputs), () => database.delete(outputs)];
    });
    await run(other.environment, async () => {
      for (const remove of deletes) await assert.rejects(remove(), errorWith("WrongStore", "another ID"));
    });
    await run({ ...home.environment, PGPORT: String(proxy.port) }, async () => {
      for (const remove of deletes) await remove();
      await database.create(bucketInputs("shop", { ...driver, seed: "another stack" }));
    });
  });
});
