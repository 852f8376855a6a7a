import assert from "node:assert/strict";
import { loadAllYaml } from "@kubernetes/client-node";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import {
  bucketAccessClassKind,
  bucketClaimKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { s3Client } from "../../../../tools/local/stores/clients";
import { Page } from "../../../support/docs/page";
import { assertCode } from "../../../support/errors";
import { emulateKubectl } from "../../../support/faults/kubectl";
import { cluster } from "../../../support/kubernetes/shared-cluster";
import { Tunnel } from "../../../support/kubernetes/tunnel";
import { printedMove } from "../../../support/leave-data";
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
import type { Executor, Result } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { assertWorks } from "../../../support/stores/probes";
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

  it("[DATA-014] keeps its objects and key while the shell points at another cluster, and works through a tunnel", async () => {
    const program = await deploy("safe");
    const rotated = { ...program, rotation: { trigger: "1" } };
    const before = [await team.objects(), await team.secret()];
    const kubeconfig = (await cluster()).target.kubeconfig ?? "";
    assertCode(await up("failed", rotated, { kubeconfig }), "ClusterChanged");
    assertCode(await up("failed", undefined, { kubeconfig }), "ClusterChanged");
    assertCode(await up("failed", rotated, { kubeconfig, refresh: true }), "ClusterChanged");
    await up("succeeded", program, { refresh: true });
    assert.deepEqual([await team.objects(), await team.secret()], before);

    const tunnel = await Tunnel.start();
    stops.unshift(() => tunnel.stop());
    await up("succeeded", rotated, { kubeconfig: tunnel.to(team.kubeconfig) });
    assert.notDeepEqual(await team.secret(), before[1]);
    await application.write(await team.secret());
  });

  it("deletes nothing for a mistyped namespace or access class, and asks about the namespace first [DATA-015]", async () => {
    const program = await deploy("safe");
    const objects = await team.objects();
    const question = `Is "other-team" the right namespace? If not, change it back to "${program.namespace}". If it is,`;
    const mistyped = { ...program, namespace: "other-team" };
    const configured = { leaveData: printedMove(await up("failed", mistyped)) };
    assertCode(await up("failed", mistyped, configured), "KubernetesRejected", question);
    const moved = { ...program, namespace: team.namespaces[1], bucketAccessClassName: "kyes" };
    assertCode(await up("failed", moved, configured), "ClassNotFound", "kyes");
    const added = await up("failed", { ...program, name: "images", namespace: "other-team" });
    assertCode(added, "KubernetesRejected", "the right namespace? If not, correct it.");
    await up("succeeded", program);
    assert.deepEqual(await team.objects(), objects);
    assert.ok(await application.hasData(await team.secret()));
  });

  it("leads from a move under Delete to the data, by a revert and by the platform's steps", async () => {
    const program = await deploy("gold");
    const namespace = team.namespaces[1];
    const steps = "docs/teams.md#give-a-team-retained-data";
    const error = await up("failed", { ...program, namespace });
    assertCode(error, "DataProtected", "Revert the change to namespace,", "`pulumi refresh`", steps);
    await up("succeeded", program);
    assert.ok(await application.hasData(await team.secret()));

    await emulateKubectl(env.client, [bucketKind], /`(kubectl .+?)`/.exec(error)?.[1] ?? assert.fail(error));
    assert.equal((await team.run({ command: "refresh", program: [] })).status, "succeeded");
    const stop = await up("failed", { ...program, namespace });
    assertCode(stop, "DataLeftBehind", "revert the change", steps);
    await up("succeeded", { ...program, namespace }, { leaveData: printedMove(stop) });
    assert.ok(!(await application.hasData(await team.secret())));

    const [, bucket = assert.fail(stop)] = /create a claim for bucket (\S+),/.exec(stop) ?? [];
    const manifest = new Page("docs/teams.md")
      .blocks("yaml")
      .find((block) => block.includes("existingBucketID"));
    const filled = (manifest ?? assert.fail())
      .replace("bucket-…", bucket)
      .replaceAll("namespace: mail", `namespace: ${namespace}`);
    for (const object of loadAllYaml(filled) as KubernetesObject[])
      await env.client.create(object.kind === "Bucket" ? bucketKind : bucketClaimKind, object);
    const claim = {
      mode: "controller",
      adopt: true,
      existingBucketName: "mail-archive-1",
      protocols: ["S3"],
    };
    const access = {
      bucketClaim: { $resource: "claim" },
      bucketAccessClassName: "keys",
      credentialsSecretName: "archive-cosi",
      secretName: "archive",
      extraKeys: ["aws-environment", "path-style"],
    };
    const { status, output } = await team.run({
      command: "up",
      program: [
        { type: "objectstorage.BucketClaim", id: "claim", name: "archive", args: { namespace, ...claim } },
        { type: "objectstorage.BucketAccess", name: "archive", args: { namespace, ...access } },
      ],
    });
    assert.equal(status, "succeeded", output);
    assert.ok(await application.hasData(await team.secret()));
  });

  /** Runs a program with one claim, and one access for each Secret name. */
  function upWithClaim(args: { namespace: string } & Record<string, unknown>, secrets: readonly string[]) {
    const accesses = secrets.map((credentialsSecretName, index) => ({
      type: "objectstorage.BucketAccess",
      name: `key-${index}`,
      args: {
        namespace: args.namespace,
        bucketClaim: { $resource: "archive" },
        bucketAccessClassName: "keys",
        credentialsSecretName,
      },
    }));
    const claim = { mode: "controller", protocols: ["S3"], ...args };
    const program = [{ type: "objectstorage.BucketClaim", name: "archive", args: claim }, ...accesses];
    return team.run({ command: "up", program });
  }
  function succeeded({ status, output }: Result): void {
    assert.equal(status, "succeeded", output);
  }

  it("stops a claim that switches to another existing bucket, until the move is configured [DATA-019]", async () => {
    const [namespace] = team.namespaces;
    const program = (existingBucketName: string) => [
      {
        type: "objectstorage.BucketClaim",
        name: "archive",
        args: { namespace, mode: "controller", protocols: ["S3"], existingBucketName },
      },
    ];
    const [first, second] = [`${namespace}-first`, `${namespace}-second`];
    for (const name of [first, second])
      await env.createStaticBucket(name, (await env.driver.client.create(name)).bucketId);
    succeeded(await team.run({ command: "up", program: program(first) }));
    const objects = await team.objects();
    const { output } = await team.run({ command: "up", program: program(second) });
    assertCode(output, "DataLeftBehind", "change to existingBucketName", `existing bucket ${second}`);
    assert.deepEqual(await team.objects(), objects);
    succeeded(await team.run({ command: "up", program: program(second), leaveData: printedMove(output) }));
  });

  it("stops the move of a claim that keeps its existingBucketName, and leads to its data [DATA-015]", async () => {
    const [from, to] = team.namespaces;
    const { bucketId } = await env.driver.client.create(`data-of-${from}`);
    await s3Client(env.store).putObject({ Bucket: bucketId, Key: "orders", Body: "1" });
    const assertReads = async (namespace: string) =>
      s3Client(await env.key(namespace, "creds")).headObject({ Bucket: bucketId, Key: "orders" });
    await env.createStaticBucket(from, bucketId);
    succeeded(await upWithClaim({ namespace: from, existingBucketName: from }, ["creds"]));
    const objects = await team.objects();

    const { output } = await upWithClaim({ namespace: to, existingBucketName: from }, ["creds"]);
    assertCode(output, "ObjectConflict", "Revert the change to namespace,", "#move-a-claim");
    succeeded(await upWithClaim({ namespace: from, existingBucketName: from }, ["creds"]));
    assert.deepEqual(await team.objects(), objects);
    await assertReads(from);

    const [, old = assert.fail(output)] =
      /the status.bucketID of (\S+) as its existingBucketID/.exec(output) ?? [];
    await env.createStaticBucket(to, fieldAt(await env.cluster.get(bucketKind, old), "status", "bucketID"));
    const move = await upWithClaim({ namespace: to, existingBucketName: to }, ["creds"]);
    succeeded(move);
    assert.doesNotMatch(move.output, /adopt that claim/);
    await assertReads(to);

    await up("succeeded", undefined);
    assert.deepEqual(await team.objects(), []);
  });

  it("lets two accesses exchange their Secret names in the two updates that the error describes", async () => {
    const [namespace] = team.namespaces;
    const claim = { namespace, bucketClassName: "safe" };
    succeeded(await upWithClaim(claim, ["left", "right"]));
    const { output } = await upWithClaim(claim, ["right", "left"]);
    assertCode(output, "ForeignObject", "use two updates", "give both accesses unused names in the first");
    succeeded(await upWithClaim(claim, ["unused-1", "unused-2"]));
    succeeded(await upWithClaim(claim, ["right", "left"]));
    for (const name of ["left", "right"]) await assertWorks(await env.key(namespace, name));
  });

  it("moves an AppBucket of Rook with its data, by the bucketName in the error [DATA-019]", async () => {
    const stack = await executor.createStack("rook");
    const [first, second] = team.namespaces;
    function runIn(namespace: unknown, more = {}) {
      const args = { namespace, storageClassName: "safe", ...more };
      const program = [{ type: "AppBucket", name: "photos", args }];
      return stack.run({ command: "up", program, variables: env.cluster.variables });
    }
    async function deployIn(namespace: string, more = {}) {
      const { status, output } = await runIn(namespace, more);
      assert.equal(status, "succeeded", output);
      const secret = decoded(secretFormat, await env.cluster.get(secretKind, "photos", namespace));
      return { output, secret: { ...secret, AWS_REGION: env.store.region } };
    }
    await application.write((await deployIn(first)).secret);
    // Only the update knows whether a namespace that the preview lacks is another one.
    succeeded(await runIn({ $late: first }));
    assertCode((await runIn({ $late: second })).output, "DataLeftBehind", "The change to namespace");
    const { output: error } = await runIn(second);
    assertCode(error, "DataLeftBehind", "The change to namespace");
    const [, bucketName = assert.fail(error)] = /set bucketName: "(\S+)", and/.exec(error) ?? [];
    assert.ok(await application.hasData((await deployIn(second, { bucketName })).secret));

    const back = await deployIn(first, { bucketName });
    assert.doesNotMatch(back.output, /takes it over/);
    assert.ok(await application.hasData(back.secret));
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
