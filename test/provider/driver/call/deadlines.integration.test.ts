import assert from "node:assert/strict";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http2 from "node:http2";
import * as net from "node:net";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Connection } from "../../../../provider/driver/connection";
import type { ConnectionSettings } from "../../../../provider/driver/settings";
import type { ErrorCode } from "../../../../provider/util/errors";
import { driverName } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import { DriverFixture, warningsOf } from "../../../support/driver-fixture";
import { RpcProxy, type RpcName, type RpcStage } from "../../../support/faults/rpc-proxy";
import { assertSucceeded, type RunResult, type ProgramStack } from "../../../support/program-stack";
import { quickSettings } from "../../../support/settings";
import { eventually } from "../../../support/stub-driver";
import { closeConnections, ctx } from "../../../support/run";
import { useFakeClock } from "../../../support/fake-clock";

const rpcNames = {
  create: "DriverCreateBucket",
  grant: "DriverGrantBucketAccess",
  revoke: "DriverRevokeBucketAccess",
  delete: "DriverDeleteBucket",
} as const satisfies Partial<Record<RpcName, string>>;

type Provisioner = keyof typeof rpcNames;

const provisioner: readonly Provisioner[] = ["create", "grant", "revoke", "delete"];

async function assertLeavesNothing(stack: ProgramStack, fixture: DriverFixture): Promise<void> {
  assertSucceeded(await stack.up());
  assert.deepEqual(fixture.counts(), { buckets: 1, keys: 1 });
  assert.deepEqual(fixture.driver.liveKeys(), [stack.outputs("access")["accessKeyId"]]);
  assertSucceeded(await stack.destroy());
  assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
  assert.equal(stack.state().size, 0);
}

describe("a driver that takes longer than the deadline", function () {
  this.timeout(120_000);
  let fixture: DriverFixture;
  let network: RpcProxy;

  beforeEach(async () => {
    fixture = await DriverFixture.start();
    network = await new RpcProxy(fixture.driver.fake.endpoint).start();
  });

  afterEach(async () => {
    network.stop();
    await fixture.stop();
  });

  const settings = (changes: Partial<ConnectionSettings> = {}): ConnectionSettings => ({
    ...quickSettings(network.endpoint),
    callTimeoutSeconds: 0.4,
    ...changes,
  });

  /** Runs the command that sends the RPC; the first replies are held back until after the deadline. */
  async function delayed(
    stack: ProgramStack,
    rpc: Provisioner,
    stage: RpcStage,
    times: number,
  ): Promise<RunResult> {
    const removes = rpc === "delete" || rpc === "revoke";
    if (removes) assertSucceeded(await stack.up());
    let left = times;
    network.at = async (point) => {
      if (point.rpc !== rpc || point.stage !== stage || left === 0) return undefined;
      left -= 1;
      await sleep(600);
      return undefined;
    };
    network.server.calls.length = 0;
    const result = await (removes ? stack.destroy() : stack.up());
    network.at = () => undefined;
    return result;
  }

  const attempts = (rpc: Provisioner) =>
    network.server.calls.filter(({ path }) => path.endsWith(`/${rpcNames[rpc]}`));

  for (const rpc of provisioner) {
    it(`once for ${rpcNames[rpc]} has the call cancelled and retried [GRPC-050] [GRPC-078]`, async () => {
      useFakeClock();
      for (const stage of ["before", "after"] as const) {
        const stack = await fixture.stack(settings());
        const result = await delayed(stack, rpc, stage, 1);
        assertSucceeded(result);
        assert.equal(warningsOf(result).length, rpc === "grant" ? 1 : 0, warningsOf(result).join("\n"));
        const sent = attempts(rpc);
        assert.ok(sent.length > 1);
        assert.ok(sent[0]?.cancelled);
        assert.equal(new Set(sent.map(({ body }) => body.toString("hex"))).size, 1);
        // The cancelled call still reaches the driver.
        await eventually("the late call is answered", () => {
          const known = fixture.driver.rpcs().filter((done) => done === rpc);
          return known.length === sent.length;
        });
        await assertLeavesNothing(stack, fixture);
        fixture.driver.forget();
      }
    });

    it(`for every ${rpcNames[rpc]} fails the run with DEADLINE_EXCEEDED without losing state [GRPC-050] [GRPC-051] [GRPC-053]`, async () => {
      useFakeClock();
      const stack = await fixture.stack(settings({ retryBudgetSeconds: 0.6 }));
      const { message, stoppedAt, endedAt, startedAt } = await delayed(
        stack,
        rpc,
        "after",
        Number.POSITIVE_INFINITY,
      );
      const resource = rpc === "create" || rpc === "delete" ? "bucket" : "access";
      assert.equal(stoppedAt, resource);
      assert.match(
        message,
        new RegExp(
          `^\\[DriverCallFailed\\] .*\\n${rpcNames[rpc]}: DEADLINE_EXCEEDED \\((\\d+) attempts? in \\d+\\.\\d s\\)`,
        ),
      );
      assert.ok(message.includes(`${resource} ${String(stack.outputs(resource)["name"])}`), message);
      assert.ok(message.includes(`driver ${driverName} at unix://`), message);
      assert.match(message, /callTimeoutSeconds/);
      // The budget, one deadline and a margin for a busy machine.
      assert.ok(endedAt - startedAt < 20_000);
      assert.equal(stack.state().get(resource)?.hasInitErrors === true, rpc === "create" || rpc === "grant");
      assert.equal(fixture.counts().buckets, rpc === "delete" ? 0 : 1);
      assert.equal(fixture.counts().keys, rpc === "grant" ? 1 : 0);
      if (rpc === "delete" || rpc === "revoke") assertSucceeded(await stack.destroy());
      await assertLeavesNothing(stack, fixture);
    });
  }
});

describe("an endpoint without a working driver", function () {
  this.timeout(120_000);
  let fixture: DriverFixture;
  let stop: () => void;
  const sockets = new Set<{ destroy(): void }>();

  beforeEach(async () => {
    fixture = await DriverFixture.withStoppedDriver();
    stop = () => undefined;
  });

  afterEach(async () => {
    stop();
    await closeConnections();
    await fixture.stop();
  });

  async function listen(server: net.Server): Promise<void> {
    server.listen(fixture.driver.fake.socket);
    await once(server, "listening");
    stop = () => {
      for (const socket of sockets) socket.destroy();
      sockets.clear();
      server.close();
      fs.rmSync(fixture.driver.fake.socket, { force: true });
    };
  }

  const settings = (changes: Partial<ConnectionSettings> = {}): ConnectionSettings => ({
    ...quickSettings(fixture.driver.fake.endpoint),
    ...changes,
  });

  /** The run fails at the connect timeout. The next run succeeds once a driver is listening. */
  async function assertWaitsThenRecovers(
    stack: ProgramStack,
    text: RegExp,
    next = /driver is running/,
    code: ErrorCode = "DriverUnreachable",
  ): Promise<void> {
    const { stoppedAt, message, startedAt, endedAt } = await stack.up();
    assert.equal(stoppedAt, "driver");
    assertCode(message, code, text, fixture.driver.fake.socket, next);
    assert.ok(endedAt - startedAt >= 400, "the wait was used");
    assert.ok(endedAt - startedAt < 20_000);
    assert.equal(stack.state().size, 0);
    stop();
    await fixture.driver.start();
    await assertLeavesNothing(stack, fixture);
  }

  async function leaveDeadSocket(): Promise<void> {
    const { socket } = fixture.driver.fake;
    await listen(net.createServer());
    // Node would remove the file, but a killed process leaves it.
    fs.renameSync(socket, `${socket}.kept`);
    stop();
    fs.renameSync(`${socket}.kept`, socket);
  }

  const brief = { connectTimeoutSeconds: 0.5 };
  const mendPath = /Remove it/;
  const permit = /socket and its folders/;

  it("accepts but never responds: the connection times out and the error names the endpoint [GRPC-087]", async () => {
    useFakeClock();
    await listen(net.createServer((socket) => sockets.add(socket.on("error", () => undefined))));
    await assertWaitsThenRecovers(
      await fixture.stack(settings(brief)),
      / unix:\S+ within 0\.5 s: .*not respond to gRPC.*\nDriverGetInfo: UNAVAILABLE /,
    );
  });

  it("closes each connection immediately: the connection times out", async () => {
    useFakeClock();
    await listen(net.createServer((socket) => socket.destroy()));
    await assertWaitsThenRecovers(
      await fixture.stack(settings(brief)),
      /could not connect .*unix:\S+ within 0\.5 s.*\nDriverGetInfo: UNAVAILABLE /,
    );
  });

  it("uses another protocol: the connection times out", async () => {
    useFakeClock();
    await listen(
      net.createServer((socket) => {
        sockets.add(socket.on("error", () => undefined));
        socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
      }),
    );
    await assertWaitsThenRecovers(
      await fixture.stack(settings(brief)),
      /^\[DriverUnreachable\] .*\nDriverGetInfo: UNAVAILABLE /,
    );
  });

  it("speaks HTTP/2 but never responds: DriverGetInfo reaches its deadline [GRPC-050]", async () => {
    useFakeClock();
    const server = http2.createServer();
    server.on("session", (session) => sockets.add(session));
    await listen(server);
    await assertWaitsThenRecovers(
      await fixture.stack(settings(brief)),
      /\nDriverGetInfo: DEADLINE_EXCEEDED /,
      /driver is running/,
      "DriverCallFailed",
    );
  });

  it("is a stale socket until a driver starts: the run waits [GRPC-087] [GRPC-088]", async () => {
    await leaveDeadSocket();
    const stack = await fixture.stack(settings());
    const running = stack.up();
    await sleep(400);
    fs.rmSync(fixture.driver.fake.socket);
    await fixture.driver.start();
    assertSucceeded(await running);
    await assertLeavesNothing(stack, fixture);
  });

  it("remains a stale socket: the error reports a refused connection [GRPC-087]", async () => {
    useFakeClock();
    await leaveDeadSocket();
    stop = () => {
      fs.rmSync(fixture.driver.fake.socket);
    };
    await assertWaitsThenRecovers(
      await fixture.stack(settings(brief)),
      / unix:\S+ within 0\.5 s: connect ECONNREFUSED .*\nDriverGetInfo: UNAVAILABLE /,
    );
  });

  for (const what of ["file", "folder"] as const) {
    it(`is a ${what}: the error reports that it is not a socket and suggests a remedy [GRPC-062] [GRPC-087]`, async () => {
      useFakeClock();
      const { socket } = fixture.driver.fake;
      if (what === "file") fs.writeFileSync(socket, "");
      else fs.mkdirSync(socket);
      stop = () => {
        fs.rmSync(socket, { recursive: true });
      };
      const text = new RegExp(
        `^\\[DriverUnreachable\\] could not connect to unix:\\S+ within 0\\.5 s: it is a ${what}, not a socket.*\\nDriverGetInfo: UNAVAILABLE `,
      );
      await assertWaitsThenRecovers(await fixture.stack(settings(brief)), text, mendPath);
    });
  }

  it("has a file as its parent: the error reports this [GRPC-062] [GRPC-087]", async () => {
    const { socket } = fixture.driver.fake;
    fs.writeFileSync(socket, "");
    stop = () => {
      fs.rmSync(socket, { force: true });
    };
    const stack = await fixture.stack(settings({ ...brief, endpoint: `unix://${socket}/x.sock` }));
    const { message } = await stack.up();
    assertCode(message, "DriverUnreachable", "no socket", "within 0.5 s: ENOTDIR");
  });

  it("is a closed local port: the error reports a refused connection [K07-005]", async () => {
    const port = net.createServer().listen(0, "127.0.0.1");
    await once(port, "listening");
    const { port: free } = port.address() as net.AddressInfo;
    port.close();
    await once(port, "close");
    const connection = new Connection(ctx.connections, {
      ...quickSettings(`localhost:${free}`, "cosi-2020-07"),
      ...brief,
    });
    await assert.rejects(
      connection.identity(),
      errorWith("DriverUnreachable", /localhost:\d+ within 0\.5 s/, "ECONNREFUSED"),
    );
  });

  /** Runs an action as an unprivileged user, if this process can switch users. */
  async function asNobody<T>(action: () => Promise<T>): Promise<T> {
    process.seteuid?.("nobody");
    try {
      return await action();
    } finally {
      process.seteuid?.(0);
    }
  }

  for (const [what, socketMode, folderMode, text] of [
    ["socket", 0o600, 0o755, /unix:\S+ within 0\.5 s: connect EACCES /],
    // The existence check uses the real user ID, which is still root.
    ["folder", 0o666, 0o700, /within 0\.5 s: EACCES: permission/],
  ] as const) {
    it(`is a driver whose ${what} belongs to another user: the error says what to do [GRPC-062] [GRPC-087]`, async function () {
      useFakeClock();
      if (process.getuid?.() !== 0) this.skip();
      await fixture.driver.start();
      const { socket } = fixture.driver.fake;
      const stack = await fixture.stack(settings());
      assertSucceeded(await stack.up());
      assertSucceeded(await stack.destroy());
      const second = await fixture.stack(settings(brief));
      fs.chmodSync(socket, socketMode);
      fs.chmodSync(path.dirname(socket), folderMode);
      const { message, stoppedAt } = await asNobody(() => second.up());
      assert.equal(stoppedAt, "driver");
      assertCode(message, "DriverUnreachable", text, permit);
    });
  }

  it("does not exist until a driver starts: up and destroy wait [GRPC-087]", async () => {
    const stack = await fixture.stack(settings());
    for (const command of [() => stack.up(), () => stack.destroy()]) {
      fixture.driver.fake.kill();
      const running = command();
      await sleep(400);
      await fixture.driver.start();
      assertSucceeded(await running);
    }
    assert.deepEqual(fixture.counts(), { buckets: 0, keys: 0 });
  });
});
