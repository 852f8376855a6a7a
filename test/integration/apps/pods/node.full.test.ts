import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { until } from "../../../../tools/load/traffic";
import { ApiServer } from "../../../../tools/local/api-server";
import { PAUSE_IMAGE } from "../../../../tools/local/node/configuration";
import { requireNode, type LocalNode } from "../../../../tools/local/node/node";
import { sweepLedgers } from "../../../../tools/local/process-ledger";
import { identityOf, isRunning } from "../../../../tools/setup/process-identity.mjs";
import { cacheFolder } from "../../../../tools/toolchain/cache-folder";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { TokenIssuer } from "../../../support/stores/token-issuer";

const read = (path: string) => readFileSync(path, "utf8");

/** A kubelet sets these by default. */
const SYSCTLS = [
  "vm/overcommit_memory",
  "vm/panic_on_oom",
  "kernel/panic",
  "kernel/panic_on_oops",
  "kernel/keys/root_maxkeys",
  "kernel/keys/root_maxbytes",
  "net/ipv4/ip_forward",
];

const hostState = () => ({
  sysctls: SYSCTLS.map((name) => read(`/proc/sys/${name}`)),
  mounts: read("/proc/self/mountinfo"),
  interfaces: Object.keys(networkInterfaces()),
  folders: [
    "/var/lib/kubelet",
    "/var/lib/containerd",
    "/var/log/pods",
    "/run/containerd",
    "/opt/containerd",
  ].filter((path) => existsSync(path)),
});

function descendants(pid: number): number[] {
  const children = readdirSync(`/proc/${pid}/task`).flatMap(
    (task) => read(`/proc/${pid}/task/${task}/children`).match(/\d+/g) ?? [],
  );
  return children.map(Number).flatMap((child) => [child, ...descendants(child)]);
}

describe("the local node", function () {
  this.timeout(300_000);
  const cleanups: (() => unknown)[] = [];
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("runs a Pod without a route out or a change to the host, and ends when its owner is killed", async function () {
    await skipIfUnavailable(this, "a node", requireNode());
    const before = hostState();
    const issuer = await TokenIssuer.start(true, { workloads: true });
    cleanups.unshift(issuer.plane.stop);
    const owner = fork(
      join(__dirname, "../../../support/apps/pods/standalone-node.ts"),
      [JSON.stringify(issuer.plane)],
      {
        execArgv: ["-r", "ts-node/register/transpile-only"],
      },
    );
    cleanups.unshift(() => owner.kill());
    const [node] = (await once(owner, "message")) as [LocalNode];
    const pods = "/api/v1/namespaces/default/pods";
    await issuer.send("POST", pods, {
      metadata: { name: "idle" },
      spec: { containers: [{ name: "idle", image: PAUSE_IMAGE }] },
    });
    await until("the Pod", async () =>
      (await new ApiServer(issuer.plane.kubeconfig).table(pods)).flat().includes("Running"),
    );

    const routes = read(`/proc/${node.pid}/net/route`).trim().split("\n").slice(1);
    assert.deepEqual(
      routes.map((route) => route.split("\t")[0]),
      ["pods"],
    );
    assert.deepEqual(hostState(), before);
    const pids = descendants(node.pid);
    assert.ok(pids.some((pid) => read(`/proc/${pid}/comm`) === "containerd-shim\n"));
    for (const pid of pids) {
      assert.equal(read(`/proc/${pid}/cgroup`), read("/proc/self/cgroup"));
      assert.doesNotMatch(read(`/proc/${pid}/status`), /^Uid:\s+0\s/m);
    }

    const processes = [node.pid, ...pids].flatMap((pid) => identityOf(pid) ?? []);
    owner.kill("SIGKILL");
    await until("the node's processes to exit", () => !processes.some(isRunning));
    await sweepLedgers(join(cacheFolder(), "run"));
    assert.equal(existsSync(node.folder), false);
    assert.deepEqual(hostState(), before);
  });
});
