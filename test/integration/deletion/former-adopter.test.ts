import assert from "node:assert/strict";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { environmentOf } from "../../../tools/local/postgres-access";
import { adopters, declare, driver } from "../../support/adopters";
import { reviewOf } from "../../support/cli/review";
import { query } from "../../support/drivers/postgres-query";
import { useMemoryStack } from "../../support/memory-stack";
import type { Declaration } from "../../support/sequences/executors/executor";
import { seedObjects } from "../../support/sequences/stores/test-store";
import { useSimulatedStack } from "../../support/simulated-stack";

const namespace = "staging";
const disposable = { driver, deletionPolicy: "Delete", settings: { emptyOnDelete: true } };
const owner = declare("Bucket", "owner", { ...disposable, name: "photos" });
const other = declare("Bucket", "other", { driver, name: "videos" });
const app = adopters["an AppBucket"];
const moving = { leaveData: { photos: "videos", orders: "ledger" } };
const failingDelete = (at: number) => ({ ...moving, stepFault: { at, on: "delete" } });
const retained = /bucket photos: is retained, although its policy is "Delete"/;

describe("an update that removes a bucket's owner and moves its adopter, on fake servers [DATA-016]", () => {
  const { store, run, up, failingUp } = useMemoryStack();
  async function deploy(adopter: readonly Declaration[]) {
    await up([owner, other]);
    await up([owner, other, ...adopter]);
    await store().seed("photos");
  }
  const objects = async () => (await store().view("photos")).objects;

  /** What the review says about the owner's bucket. */
  async function predicted(program: readonly Declaration[]): Promise<string | undefined> {
    let preview = "";
    await up(program, { ...moving, previewOnly: true, onPreview: (json) => (preview = json) });
    return /: bucket photos is (deleted|retained)/.exec((await reviewOf(["-"], preview)).out)?.[1];
  }

  for (const [title, adopter] of Object.entries(adopters)) {
    describe(`that is ${title}`, () => {
      beforeEach(() => deploy(adopter("photos")));

      it("retains the bucket, as the review predicts", async () => {
        assert.equal(await predicted([other, ...adopter("videos")]), "retained");
        assert.match(await up([other, ...adopter("videos")], moving), retained);
        assert.deepEqual(await objects(), seedObjects);
      });

      it("retains it if the update fails at each delete in turn, and is repeated", async () => {
        const program = [other, ...adopter("videos")];
        await failingUp(program, failingDelete(1));
        assert.equal(await predicted(program), "retained");
        // Each of these runs completes one delete.
        const outputs: string[] = [];
        while (outputs.at(-1)?.includes("the injected fault") ?? true)
          outputs.push((await run(program, failingDelete(2))).output);
        await up(program);
        assert.match(outputs.join(), retained);
        assert.deepEqual(await objects(), seedObjects);
      });

      it("is not mistaken for a removal of the owner in a later update, which deletes the bucket", async () => {
        await up([...adopter("videos"), owner, other], moving);
        assert.equal(await predicted([other, ...adopter("videos")]), "deleted");
        await up([other, ...adopter("videos")]);
        assert.deepEqual(await store().buckets(), ["videos"]);
      });
    });
  }

  it("retains it if the state cannot be read, and after a refresh and another change of the adopter", async () => {
    await deploy(app("photos"));
    await failingUp([other, ...app("videos")], { ...failingDelete(1), exportFails: true });
    const args = { namespace, driver, existingBucketId: "videos", protectData: false };
    const changed = [other, declare("AppBucket", "app", args)];
    await failingUp(changed, { ...failingDelete(1), refresh: true });
    assert.match(await up(changed), retained);
    assert.deepEqual(await objects(), seedObjects);
  });

  it("lets a later owner delete the retained bucket", async () => {
    await deploy(app("photos"));
    await up([other, ...app("videos")], moving);
    const heir = declare("Bucket", "heir", { ...disposable, name: "photos", protectData: false });
    await up([other, ...app("videos"), heir]);
    assert.equal(await predicted([other, ...app("videos")]), "deleted");
    await up([other, ...app("videos")]);
    assert.deepEqual(await store().buckets(), ["videos"]);
  });

  it("does not call the bucket retained if it removes the adopter too, and so deletes the bucket", async () => {
    await deploy(app("photos"));
    assert.equal(await predicted([other]), "deleted");
    assert.doesNotMatch(await up([other]), /retained/i);
    assert.deepEqual(await store().buckets(), ["videos"]);
  });
});

describe("the retry of an update that removes an owner and moves its adopter, on real servers [DATA-016]", () => {
  const { store, secrets, up, failingUp } = useSimulatedStack("minio");

  it("retains the bucket", async () => {
    await up([owner, other]);
    await up([owner, other, ...app("photos")]);
    await store().seed("photos");
    await failingUp([other, ...app("videos")], failingDelete(1));
    assert.match(await up([other, ...app("videos")]), retained);
    assert.deepEqual((await store().view("photos")).objects, seedObjects);
    assert.equal((await secrets()).get("staging/app")?.["BUCKET_NAME"], "videos");
  });

  it("retains the database", async () => {
    const postgres = await startLocalPostgres();
    const server = declare("Driver", "server", {
      command: ["deployment-driver-postgres"],
      contract: "deployment.v1alpha1",
      environment: environmentOf(postgres),
    });
    const database = (name: string, args: object) =>
      declare("Deployment", name, { driver: { $resource: "server" }, ...args });
    const [orders, ledger] = [
      database("orders", { name: "orders", deletionPolicy: "Delete" }),
      database("ledger", { name: "ledger" }),
    ];
    const adopter = (of: string) =>
      database("app", { existingDeploymentId: { $resource: of, output: "deploymentId" } });
    const databases = () => query(postgres, "SELECT datname FROM pg_database ORDER BY datname");
    try {
      await up([server, orders, ledger, adopter("orders")]);
      const before = await databases();
      await failingUp([server, ledger, adopter("ledger")], failingDelete(2));
      assert.match(await up([server, ledger, adopter("ledger")]), /orders\S*: is retained, although/);
      assert.deepEqual(await databases(), before);
    } finally {
      await postgres.stop();
    }
  });
});
