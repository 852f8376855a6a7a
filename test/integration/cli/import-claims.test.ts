import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { configMapKind, secretKind } from "../../../provider/kubernetes/object";
import { storageClassKind } from "../../../provider/models/objectbucket/kinds";
import { startStore } from "../../../tools/local/store";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import { listClaims, provisionRookClaim, runTool } from "../../support/cli/import-claims";
import { Page } from "../../support/docs/page";
import { Cluster } from "../../support/kubernetes/cluster";
import { diagnostics } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

describe("moving in from Rook without a running driver", function () {
  this.timeout(300_000);
  const stops: (() => Promise<unknown>)[] = [];
  after(async () => {
    for (const stop of stops) await stop();
  });

  it("adopts a claim by the steps of the manual, and keeps its objects and its key", async () => {
    const [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: false })]);
    stops.unshift(() => Promise.all([store.stop(), cluster.stop()]));
    const admin = new StoreAdmin(store);
    const { claim, user } = await provisionRookClaim(admin, cluster);
    stops.unshift(() => user.remove().then(() => admin.cleanUp()));

    const reference = { namespace: claim.namespace, name: claim.name };
    const workloadObjects = () =>
      Promise.all([configMapKind, secretKind].map((kind) => cluster.client.get(kind, reference)));
    const original = await workloadObjects();

    const { text } = new Page("docs/object-bucket-claims.md");
    const [, command = ""] = /kubectl get obc,ob,sc -A -o json \| \S+pulumi-cosi (.*)/.exec(text) ?? [];
    const [, id = "", secret = ""] = /Set `(\w+)` and `(\w+)` to the key/.exec(text) ?? [];
    const credentials = { [id]: store.accessKeyId, [secret]: store.secretAccessKey };
    const stack = await Stack.create({ source: "" }, { ...cluster.variables, ...credentials });
    stops.unshift(() => stack.remove());
    // The stack's folder stands for `claims` after `npm install`.
    for (const name of fs.readdirSync(stack.folder)) {
      if (name !== "node_modules") fs.rmSync(path.join(stack.folder, name), { recursive: true });
    }
    const own = new Map([
      ["https://s3.example.com", store.endpoint],
      ["claims", stack.folder],
    ]);
    const args = command.split(" ").map((word) => own.get(word) ?? word);
    const before = await listClaims(cluster);
    const { code, err } = await runTool(args, before);
    assert.deepEqual([code, err], [0, ""]);

    await stack.succeed(["stack", "init", "test"]);
    assert.doesNotMatch(diagnostics(await stack.up(quickProgram)), /warning/);
    assert.equal(await listClaims(cluster), before);
    assert.deepEqual(await workloadObjects(), original);
    await cluster.client.delete(storageClassKind, { name: claim.storageClassName });
    await stack.succeed(["preview", "--expect-no-changes", "--refresh"], quickProgram);
    assert.deepEqual(await admin.keysOf(user.name), [claim.accessKeyId]);
    assert.ok(await user.canUse(claim.bucketName));
  });
});
