import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import { ApiProxy } from "../../../support/faults/api-proxy";
import { sampleOf } from "../../../support/faults/sample";
import { Cluster } from "../../../support/kubernetes/cluster";
import { OwnTemporaryFolder } from "../../../support/programs/leftovers";
import { quickProgram } from "../../../support/programs/program";
import { KillableCommand } from "../../../support/recovery/kills/killable-command";
import type { Server } from "../../../support/recovery/kills/without-checkpoints/servers";
import {
  subjects,
  type Application,
  type Subject,
} from "../../../support/recovery/kills/without-checkpoints/subjects";
import { Stack } from "../../../support/stack";

const namespace = "shop";
const names = ["invoices", "orders", "photos"];
const withoutCheckpoints = { PULUMI_SKIP_CHECKPOINTS: "true" };
const up = ["up", "--yes"];

/** The moment at which a listing has gained or lost `count` entries, before the sender has the response. */
interface Point {
  readonly step: "create" | "rotation" | "destroy";
  readonly after: string;
  readonly listing: "buckets" | "keys" | "secrets";
  readonly change: "gained" | "lost";
  readonly count: number;
}

const all = names.length;
const points: readonly Point[] = [
  { step: "create", after: "the first bucket", listing: "buckets", change: "gained", count: 1 },
  { step: "create", after: "the first key", listing: "keys", change: "gained", count: 1 },
  { step: "create", after: "the last Secret", listing: "secrets", change: "gained", count: all },
  { step: "rotation", after: "the first new key", listing: "keys", change: "gained", count: 1 },
  { step: "rotation", after: "the last Secret", listing: "secrets", change: "gained", count: all },
  { step: "rotation", after: "the last revoke", listing: "keys", change: "lost", count: all },
  { step: "destroy", after: "the first Secret", listing: "secrets", change: "lost", count: 1 },
  { step: "destroy", after: "the first revoke", listing: "keys", change: "lost", count: 1 },
  { step: "destroy", after: "the last bucket", listing: "buckets", change: "lost", count: all },
];

const sample = sampleOf(
  "without checkpoints",
  subjects.flatMap((subject) => points.map((point) => ({ subject, point }))),
  ({ subject, point: { step, after } }) => [`${subject.name} ${step}`, `${step} ${after}`],
);

// These are the steps of "Deploy without checkpoints" in docs/performance.md.
for (const subject of subjects) {
  const pointsOf = (step: Point["step"]) =>
    sample.filter((one) => one.subject === subject && one.point.step === step).map(({ point }) => point);
  const [creates, rotations, destroys] = [pointsOf("create"), pointsOf("rotation"), pointsOf("destroy")];
  // A stack is killed once in each step, so further points need further stacks.
  for (let index = 0; index < Math.max(creates.length, rotations.length, destroys.length); index++) {
    const pick = (some: readonly Point[]) => some[index % some.length] ?? assert.fail("a step has no point");
    describe(`killing and repeating a command without checkpoints: ${subject.name}`, function () {
      this.timeout(600_000);
      defineLifecycle(subject, pick(creates), pick(rotations), pick(destroys));
    });
  }
}

function defineLifecycle(subject: Subject, create: Point, rotation: Point, destroy: Point): void {
  const cleanup: (() => unknown)[] = [];
  let server: Server;
  let cluster: Cluster;
  let temporary: OwnTemporaryFolder;
  let api: ApiProxy;
  let stack: Stack;
  let initially: { buckets: string[]; keys: string[]; everything: string[] };

  function program(deployed: readonly string[], trigger = "1"): string {
    return `import * as cosi from "pulumi-cosi";
const namespace = "${namespace}";
const rotation = { trigger: "${trigger}" };
const driver = new cosi.Driver("store", ${JSON.stringify(server.driverArgs)});
${subject.classes}
for (const name of ${JSON.stringify(deployed)} as string[]) {
${subject.resources}
}
`;
  }

  const secrets = () => cluster.client.list(secretKind, { namespace });

  async function list(listing: Point["listing"]): Promise<string[]> {
    if (listing !== "secrets") return server[listing]();
    // With its data in the entry, a rewritten Secret counts as a new one.
    return (await secrets()).map((secret) => JSON.stringify([secret.metadata.name, secret["data"]]));
  }

  /** Kills all processes of the command at the point, and then recovers as the manual says. */
  async function killAndRepeat(args: readonly string[], { listing, change, count }: Point): Promise<void> {
    const [state, before] = await Promise.all([stack.state(), list(listing)]);
    const command = new KillableCommand(stack, args, temporary, withoutCheckpoints);
    let kills = 0;
    const killAtPoint = async () => {
      const now = await list(listing);
      const changed = change === "gained" ? without(now, before) : without(before, now);
      if (changed.length >= count && kills++ === 0) command.killAll();
    };
    if (listing === "secrets") api.at = () => killAtPoint().then(() => undefined);
    else server.proxy.beforeResponse = killAtPoint;
    const { code, text } = await command.ended;
    api.at = () => undefined;
    server.proxy.beforeResponse = () => Promise.resolve();
    assert.ok(kills > 0 && code === null, `the command ended before the kill point:\n${text}`);
    assert.deepEqual((await stack.state()).resources, state.resources, "the killed run saved a checkpoint");

    await stack.succeed(["cancel", "--yes"], withoutCheckpoints);
    await stack.succeed(args, withoutCheckpoints);
  }

  /** Reads the Secrets, and asserts that the server has their buckets and keys and no others. */
  async function readApplications(): Promise<Application[]> {
    const found = await secrets();
    assert.deepEqual(
      found.map(({ metadata }) => metadata.name),
      names,
    );
    const read = found.map((secret) => subject.applicationOf(decoded(secretFormat, secret)));
    const buckets = without(await server.buckets(), initially.buckets);
    assert.deepEqual(buckets.sort(), read.map(({ bucket }) => bucket).sort());
    assert.deepEqual(without(await server.keys(), initially.keys).sort(), read.map(({ key }) => key).sort());
    return read;
  }

  before(async function () {
    server = await subject.startServer(this);
    cleanup.unshift(() => server.stop());
    cluster = await Cluster.start({ controllerManager: false });
    cleanup.unshift(() => cluster.stop());
    await cluster.createNamespace(namespace);
    temporary = await OwnTemporaryFolder.create();
    cleanup.unshift(() => temporary.remove());
    api = await ApiProxy.start(cluster.plane, temporary.path);
    cleanup.unshift(() => api.stop());
    stack = await Stack.create(
      { source: program([]) },
      { ...temporary.variables, ...server.variables, ...quickProgram, KUBECONFIG: api.kubeconfig },
    );
    cleanup.unshift(() => stack.remove());
    initially = {
      buckets: await server.buckets(),
      keys: await server.keys(),
      everything: await server.everything(),
    };
    await stack.succeed(up);
  });

  after(async () => {
    for (const stop of cleanup) await stop();
  });

  // One test, because each step needs the one before, and the soak run repeats a failure by its title.
  it(`finishes a create killed after ${create.after}, a rotation after ${rotation.after} and a destroy after ${destroy.after}`, async () => {
    stack.write(program(names));
    await killAndRepeat(up, create);
    const created = await readApplications();
    for (const application of created) await application.write(application.bucket);

    stack.write(program(names, "2"));
    await killAndRepeat(up, rotation);
    const rotated = await readApplications();
    assert.deepEqual(
      await Promise.all(rotated.map((application) => application.read())),
      created.map(({ bucket }) => bucket),
    );
    for (const application of created) await assert.rejects(application.read());
    assert.deepEqual(await stack.plannedSteps(), []);

    for (const application of rotated) await application.clear();
    await killAndRepeat(["destroy", "--yes"], destroy);
    assert.deepEqual((await server.everything()).sort(), initially.everything.sort());
    const hasCrds = (await cluster.definitions()).length > 0;
    assert.deepEqual(hasCrds ? await cluster.objects(namespace) : await secrets(), []);
    assert.deepEqual((await stack.state()).resources, []);
  });
}

function without(entries: readonly string[], others: readonly string[]): string[] {
  return entries.filter((entry) => !others.includes(entry));
}
