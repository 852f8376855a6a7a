import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import {
  configMapKind,
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../provider/models/objectbucket/kinds";
import { startStore } from "../../../tools/local/store";
import type { Store } from "../../../tools/local/store-access";
import {
  makeFolders,
  startDriver,
  type DriverProcess,
  type Folders,
} from "../../drivers/s3/support/driver-process";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";
import type { StoreUser } from "../../drivers/s3/support/store-user";
import { listClaims, provisionRookClaim, runTool } from "../../support/cli/import-claims";
import { Cluster } from "../../support/kubernetes/cluster";
import { diagnostics, tracedRpcs } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { s3DriverEnvironment } from "../../support/drivers/s3-driver-environment";
import { obcOf, rookClaim, type RookClaim } from "../../support/models/objectbucket/rook-claim";
import { Stack } from "../../support/stack";

const { namespace } = rookClaim;

describe("importing Rook claims unchanged", function () {
  this.timeout(600_000);
  let store: Store;
  let admin: StoreAdmin;
  let cluster: Cluster;
  let folders: Folders;
  let driver: DriverProcess;
  let closeClient: () => void;
  let stack: Stack;
  let user: StoreUser;
  let claim: RookClaim;

  before(async () => {
    [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: true })]);
    admin = new StoreAdmin(store);
    folders = makeFolders();
    const started = await startDriver(folders.socket, {
      env: { PATH: process.env["PATH"] ?? "", ...s3DriverEnvironment(store) },
      workFolder: folders.workFolder,
    });
    driver = started.driver;
    closeClient = () => {
      started.client.close();
    };
    ({ claim, user } = await provisionRookClaim(admin, cluster));
    await makePendingClaim();
    stack = await Stack.create({ source: "" }, { ...cluster.variables, PULUMI_COSI_TRACE: "1" });
  });
  after(async () => {
    await stack.remove();
    closeClient();
    await driver.stop();
    folders.remove();
    await user.remove();
    await admin.cleanUp();
    await Promise.all([store.stop(), cluster.stop()]);
  });

  /** A claim that the operator has not bound. */
  async function makePendingClaim(): Promise<void> {
    const { metadata } = await cluster.client.create(
      objectBucketClaimKind,
      obcOf({ ...rookClaim, name: "later", uid: "" }),
    );
    await cluster.client.patchStatus(objectBucketClaimKind, metadata, { phase: "Pending" });
  }

  const objectOf = (kind: KubernetesKind, name = claim.name): Promise<KubernetesObject> =>
    cluster.get(kind, name, kind === objectBucketKind ? undefined : namespace);
  const fourObjects = (): Promise<KubernetesObject[]> =>
    Promise.all([
      objectOf(objectBucketClaimKind),
      objectOf(secretKind),
      objectOf(configMapKind),
      objectOf(objectBucketKind, `obc-${namespace}-${claim.name}`),
    ]);
  const versions = async (): Promise<(string | undefined)[]> =>
    (await fourObjects()).map(({ metadata }) => `${metadata.uid ?? ""} ${metadata.resourceVersion ?? ""}`);
  /** The Provisioner calls in the driver's log. */
  const provisionerCalls = (): string[] =>
    driver.stderr.match(/Driver(Create|Grant|Revoke|Delete)\w+/g) ?? [];

  it("the tool writes a program for the bound claim, and names the other one", async () => {
    for (const name of fs.readdirSync(stack.folder)) {
      if (name !== "node_modules") fs.rmSync(path.join(stack.folder, name), { recursive: true });
    }
    const args = ["import-claims", "--endpoint", `unix://${folders.socket}`, "--out", stack.folder];
    const { out, err, code } = await runTool(args, await listClaims(cluster));
    assert.equal(code, 1);
    assert.equal(err.match(/^left out: /gm)?.length, 1);
    assert.match(err, /^left out: ObjectBucketClaim shop\/later has the phase "Pending"/m);
    assert.match(out, /^1 claim in /);
    const { claims } = JSON.parse(fs.readFileSync(path.join(stack.folder, "claims.json"), "utf8")) as {
      claims: Record<string, unknown>[];
    };
    assert.equal(claims[0]?.["bucketName"], claim.bucketName);
    await stack.succeed(["stack", "init", "test"]);
  });

  it("a type-checked up adopts the claim with reads only", async () => {
    const before = await versions();
    const objects = await fourObjects();
    await stack.succeed(["preview"], quickProgram);
    const up = await stack.up();
    assert.deepEqual(
      tracedRpcs(up).filter((rpc) => rpc !== "DriverGetInfo"),
      ["GetBucketSettings", "GetCapabilities"],
    );
    assert.deepEqual(provisionerCalls(), []);
    assert.doesNotMatch(diagnostics(up), /warning/);
    assert.deepEqual(await versions(), before);
    assert.deepEqual(await fourObjects(), objects);
    const { resources } = await stack.state();
    const ours = resources.filter(({ type }) => type === "cosi:objectbucket:ObjectBucketClaim");
    assert.deepEqual(
      ours.map(({ urn }) => urn.split("::").at(-1)),
      [`${namespace}-${claim.name}`],
    );
  });

  it("can remove the claim from the state and adopt it again without writes [OBC-075]", async () => {
    const before = await versions();
    const { resources } = await stack.state();
    const urn = resources.find(({ type }) => type === "cosi:objectbucket:ObjectBucketClaim")?.urn ?? "";
    await stack.succeed(["state", "delete", urn, "--target-dependents", "--yes"]);
    const file = path.join(stack.folder, "claims.json");
    const list = fs.readFileSync(file, "utf8");
    const { driver: called } = JSON.parse(list) as { driver: object };
    fs.writeFileSync(file, JSON.stringify({ driver: called, claims: [] }));
    await stack.up(quickProgram);
    assert.deepEqual(await versions(), before);
    fs.writeFileSync(file, list);
    await stack.up(quickProgram);
    assert.deepEqual(await versions(), before);
    assert.deepEqual(provisionerCalls(), []);
  });

  it("leaves the workloads' keys unchanged", async () => {
    assert.deepEqual(await admin.keysOf(user.name), [claim.accessKeyId]);
    assert.ok(await user.canUse(claim.bucketName));
  });

  it("restores entries removed from the Secret without a call [OBC-081]", async () => {
    const { data } = await objectOf(secretKind);
    const reference = { namespace, name: claim.name };
    await cluster.client.patch(secretKind, reference, { data: { AWS_SECRET_ACCESS_KEY: null } });
    await stack.succeed(["up", "--yes", "--skip-preview", "--refresh"], quickProgram);
    assert.deepEqual((await objectOf(secretKind))["data"], data);
    assert.deepEqual(provisionerCalls(), []);
  });

  it("destroy deletes the four objects but keeps the bucket and account", async () => {
    assert.deepEqual(
      tracedRpcs(await stack.destroy(quickProgram)).filter((rpc) => rpc !== "DriverGetInfo"),
      [],
    );
    for (const kind of [objectBucketClaimKind, secretKind, configMapKind]) {
      assert.equal(await cluster.client.get(kind, { namespace, name: claim.name }), undefined);
    }
    assert.deepEqual(await cluster.client.list(objectBucketKind), []);
    assert.ok(await user.canUse(claim.bucketName));
    assert.deepEqual(provisionerCalls(), []);
    assert.ok(await cluster.client.get(objectBucketClaimKind, { namespace, name: "later" }));
  });
});
