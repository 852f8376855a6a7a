import assert from "node:assert/strict";
import { bucketAccessClassKind } from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { s3Client } from "../../../../tools/local/stores/clients";
import { assertCode } from "../../../support/errors";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import {
  endPendingDeletion,
  pendingDeletion,
  Team,
  type TeamProgram,
} from "../../../support/models/controller-mode/team";
import {
  generateTeamSequence,
  TeamSession,
  type Outcome,
} from "../../../support/models/controller-mode/team-sequences";
import { bucket as application, minioServer } from "../../../support/recovery/advice/servers";
import type { Executor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const [from = 1, to = 4] = process.env["PULUMI_COSI_TEST_TEAM_SEEDS"]?.split("-").map(Number) ?? [];
const seeds = Array.from({ length: to - from + 1 }, (_, index) => from + index);

describe("a team's mistakes in controller mode, with a simulated engine and a stand-in controller", function () {
  this.timeout(300_000);
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, team: Team;
  let count = 0;

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
    await env.cluster.createNamespace("other-team");
    const { driverName } = env;
    await env.client.create(bucketAccessClassKind, {
      metadata: { name: "more-keys" },
      driverName,
      authenticationType: "Key",
    });
  });
  beforeEach(async () => {
    team = await Team.create(env, executor, `team-${++count}`);
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  async function up(expected: "succeeded" | "failed", ...args: Parameters<Team["up"]>): Promise<string> {
    const { status, output } = await team.up(...args);
    assert.equal(status, expected, output);
    return output;
  }
  async function deploy(bucketClassName: string): Promise<TeamProgram> {
    const program = {
      name: "photos",
      namespace: team.namespaces[0],
      bucketClassName,
      bucketAccessClassName: "keys",
    };
    await up("succeeded", program);
    await application.write(await team.secret());
    return program;
  }

  it("deletes nothing for a mistyped namespace or access class, and asks about the namespace first [DATA-015]", async () => {
    const program = await deploy("safe");
    const objects = await team.objects();
    const question = `Is "other-team" the right namespace? If not, change it back to "${program.namespace}". If it is,`;
    assertCode(await up("failed", { ...program, namespace: "other-team" }), "KubernetesRejected", question);
    const moved = { ...program, namespace: team.namespaces[1], bucketAccessClassName: "kyes" };
    assertCode(await up("failed", moved), "ClassNotFound", "kyes");
    const added = await up("failed", { ...program, name: "images", namespace: "other-team" });
    assertCode(added, "KubernetesRejected", "the right namespace? If not, correct it.");
    await up("succeeded", program);
    assert.deepEqual(await team.objects(), objects);
    assert.ok(await application.hasData(await team.secret()));
  });

  it("keeps the claim when its access class is destroyed with its dependents", async () => {
    const stack = await executor.createStack("administrator");
    const bucketAccessClassName = { $resource: "own-keys", output: "className" };
    const program = [
      {
        type: "objectstorage.BucketAccessClass",
        name: "own-keys",
        args: { mode: "controller", driverName: env.driverName, authenticationType: "Key" },
      },
      {
        type: "AppBucket",
        name: "photos",
        args: { namespace: team.namespaces[0], bucketClassName: "gold", bucketAccessClassName },
      },
    ];
    const { variables } = env.cluster;
    for (const more of [
      { command: "up" },
      { command: "destroy", targets: ["BucketAccessClass::own-keys"] },
    ] as const) {
      const { status, output } = await stack.run({ program, variables, ...more });
      assert.equal(status, "succeeded", output);
    }
    // Only the claim is left.
    assert.deepEqual([(await team.objects()).length, (await team.claimedBuckets()).length], [1, 1]);
  });

  for (const data of ["keep", "delete"] as const) {
    it(`explains the removal of a bucket with objects, stops its revert, and lets the platform ${data} the data`, async () => {
      const program = await deploy("gold");
      const steps = "docs/claims-reference.md#a-deletion-that-stays-pending";
      const removal = await up("failed", undefined);
      const [, bucket = assert.fail(removal)] = pendingDeletion.exec(removal) ?? [];
      assertCode(removal, "ControllerTimeout", "stays pending until the platform acts", steps);
      assert.doesNotMatch(removal, /emptyOnDelete|remove the objects|timeoutSeconds/);
      assertCode(
        await up("failed", program, { refresh: data === "keep" }),
        "ObjectTerminating",
        bucket,
        steps,
      );
      assert.deepEqual(await team.objects(), []);

      await endPendingDeletion(env, bucket, data);
      if (data === "keep") await s3Client(env.store).headObject({ Bucket: bucket, Key: "orders" });
      else assert.ok(!(await minioServer(env.store).ids()).includes(bucket));
      assertCode(await up("failed", program), "ObjectMissing", "pulumi up --refresh");
      await up("succeeded", undefined);
    });
  }

  describe("generated sequences", () => {
    const outcomes: Set<Outcome>[] = [];
    for (const seed of seeds) {
      it(`leave a working key, delete nothing for a typo, and name each remaining bucket, with seed ${seed} [DATA-015]`, async () => {
        const session = new TeamSession(env, team, generateTeamSequence(seed));
        await session.run();
        outcomes.push(session.outcomes);
      });
    }

    it("reach every outcome", function () {
      // With --grep, only some of them have run.
      if (outcomes.length < seeds.length) this.skip();
      const expected: Outcome[] = [
        "applied",
        "unusable",
        "protected",
        "pending",
        "terminating",
        "bucket left",
      ];
      assert.deepEqual(new Set(outcomes.flatMap((each) => [...each])), new Set(expected));
    });
  });
});
