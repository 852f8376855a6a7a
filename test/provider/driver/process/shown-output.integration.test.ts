import assert from "node:assert/strict";
import * as fs from "node:fs";
import { mock } from "node:test";
import { status } from "@grpc/grpc-js";
import { Connection } from "../../../../provider/driver/connection";
import type { ConnectionSettings } from "../../../../provider/driver/settings";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { assertCode } from "../../../support/errors";
import { printed } from "../../../support/lifecycle";
import { quickSettings } from "../../../support/settings";
import { eventually } from "../../../support/stub-driver";
import { closeConnections, ctx } from "../../../support/run";

describe("the error for a started driver that exits", function () {
  this.timeout(120_000);
  afterEach(closeConnections);

  /** Runs this script as the driver and returns the error. */
  async function errorOf(script: string, changes: Partial<ConnectionSettings> = {}): Promise<string> {
    const { command = [], ...rest } = changes;
    const settings: ConnectionSettings = { ...quickSettings("unused"), connectTimeoutSeconds: 60 };
    delete settings.endpoint;
    const connection = new Connection(ctx.connections, {
      ...settings,
      ...rest,
      command: ["sh", "-c", script, "driver", ...command],
    });
    return connection.identity().then(
      () => assert.fail("the driver serves"),
      (error: unknown) => String(error),
    );
  }

  it("masks short environment values only as whole words [GRPC-109] [GRPC-115]", async () => {
    const environment = { PASSWORD: "hunter2", TLS: "true", LEVEL: "info", PORT: "12345", PIN: "123456" };
    const script = 'echo "login $PASSWORD/$PIN at $PORT: $TLS $LEVEL, xhunter2" >&2; exit 78';
    assert.match(
      await errorOf(script, { environment }),
      /^.*login \[secret\]\/\[secret\] at 12345: true info, xhunter2 \(it exited with exit status 78\)/,
    );
  });

  it("masks each line of a multiline secret", async () => {
    const key = "-----BEGIN KEY-----\nfirst-line-of-the-key\nsecond-line-of-the-key\n-----END KEY-----\n";
    const text = await errorOf('echo "$KEY" | sed -n 3p; exit 1', { environment: { KEY: key } });
    assert.match(text, /stopped: \[secret\] \(it exited with exit status 1\)/);
  });

  it("masks the arguments of a secret command, including flag values on their own", async () => {
    const script = 'echo "unknown: $1; value ${1#*=}; also $2" >&2; exit 64';
    const command = ["--password=marker-of-a-flag", "pass123"];
    const shown = await errorOf(script, { command });
    assert.match(shown, /marker-of-a-flag/, "what is no secret is shown");
    await closeConnections();

    const other = ["--password=secret-of-a-flag", "word123"];
    const text = await errorOf(script, { command: other, secretCommand: true });
    assert.match(text, /exit status 64/);
    assert.ok(!text.includes("secret-of-a-flag") && !text.includes("word123"), text);
  });

  it("is reported immediately, even if a detached process holds the output open [GRPC-109]", async () => {
    // The detached sleep is not tracked and exits by itself.
    const driver = await ctx.connections.processes.start([
      "sh",
      "-c",
      "setsid sleep 20 & echo 'broken config' >&2; exit 78",
    ]);
    const { path } = driver.endpoint;
    await eventually("the end is noticed", () => driver.exited() !== undefined);
    assert.match(driver.exited() ?? "", /exit status 78\nbroken config/);
    await driver.stop();
    assert.ok(!fs.existsSync(path.slice(0, -"/driver.sock".length)));
  });

  it("explains a start failure caused by TMPDIR", async () => {
    const { TMPDIR: before } = process.env;
    process.env["TMPDIR"] = "/nonexistent";
    try {
      assert.match(await errorOf("exit 1"), /ENOENT.*\/nonexistent\/cosi-.*Set TMPDIR/);
    } finally {
      if (before === undefined) delete process.env["TMPDIR"];
      else process.env["TMPDIR"] = before;
    }
  });

  it("explains a start failure caused by an invalid argument", async () => {
    assertCode(await errorOf("exit 1", { command: ["a\0b"] }), "DriverStartFailed", "null bytes");
  });
});

/** Behavior of the driver below. `$NAME` expands to an environment variable. */
interface Script {
  /** Written to stderr at each call that fails. */
  readonly says?: string;
  /** Status code and message of each provisioner response. @default OK, with the message as the ID */
  readonly code?: number;
  readonly words?: string;
  /** Status code of the identity response. @default OK */
  readonly identity?: number;
}

/** Takes a {@link Script} as an argument, because environment values are masked. */
const talking = `
  const { Server, ServerCredentials } = require("@grpc/grpc-js");
  const { COSI_ENDPOINT, ...environment } = process.env;
  const filled = process.argv[1].replaceAll(/[$]([A-Z]+)/g, (_, name) => environment[name]);
  const { says, code, words = "", identity } = JSON.parse(filled);
  const bytes = (value) => value;
  const method = {
    requestStream: false, responseStream: false,
    requestSerialize: bytes, requestDeserialize: bytes, responseSerialize: bytes, responseDeserialize: bytes,
  };
  const server = new Server();
  const serve = (path, code, reply) => {
    const answer = (_, callback) => {
      if (code === undefined) return callback(null, Buffer.concat([Buffer.from([0x0a, reply.length]), Buffer.from(reply)]));
      if (says !== undefined) console.error(says);
      callback({ code, details: words });
    };
    server.addService({ [path]: { ...method, path } }, { [path]: answer });
  };
  serve("/cosi.v1alpha1.Identity/DriverGetInfo", identity, "d.example.com");
  serve("/cosi.v1alpha1.Provisioner/DriverCreateBucket", code, words);
  serve("/cosi.v1alpha1.Provisioner/DriverDeleteBucket", code, "");
  server.bindAsync(COSI_ENDPOINT, ServerCredentials.createInsecure(), () => undefined);
`;

describe("the error for a started driver that keeps running", function () {
  this.timeout(120_000);
  afterEach(() => {
    mock.timers.reset();
  });
  afterEach(closeConnections);

  const environment = { PASSWORD: "hunter2", TLS: "true" };
  const started = (command: string[], changes: Partial<ConnectionSettings> = {}): Connection => {
    const settings: ConnectionSettings = { ...quickSettings("unused"), connectTimeoutSeconds: 60 };
    delete settings.endpoint;
    return new Connection(ctx.connections, { ...settings, environment, command, ...changes });
  };
  const talker = (script: Script, changes: Partial<ConnectionSettings> = {}): Connection =>
    started([process.execPath, "--eval", talking, JSON.stringify(script)], changes);
  const target = { bucket: "b1", subject: "bucket b1", driverName: "d.example.com" };
  const create = ({ client }: Connection) => client.createBucket({ name: "b1", parameters: {} }, target);
  const errorOf = (call: Promise<unknown>): Promise<string> =>
    call.then(
      () => assert.fail("the call goes well"),
      (error: unknown) => String(error),
    );

  it("includes its last output, masked, if the hint refers to its log [GRPC-062] [GRPC-115] [DEP-082]", async () => {
    const says = "one\ntwo\n\nthree\nfour\nfive\nlogin with $PASSWORD failed, tls $TLS";
    for (const [code, name] of [
      [status.UNKNOWN, "UNKNOWN"],
      [status.INTERNAL, "INTERNAL"],
      [99, "code 99"],
    ] as const) {
      const text = await errorOf(create(talker({ says, code, words: "see the log" })));
      const lines = "two\nthree\nfour\nfive\nlogin with [secret] failed, tls true";
      const error = `\nLast output:\n${lines}\nDriverCreateBucket: ${name} (3 attempts in `;
      assert.ok(text.includes(error), text);
      assert.match(text, /\] see the log\. .*output below\.\n/);
    }
    const wordless = await errorOf(create(talker({ says: "the reason", code: status.INTERNAL })));
    assertCode(
      wordless,
      "DriverCallFailed",
      /no reason.*\nLast output:\n(the reason\n){3}\w+: INTERNAL \(3 /,
    );
  });

  it("keeps the rest of a hint that refers to its log [GRPC-062]", async () => {
    const { client } = talker({ says: "the reason", code: status.INVALID_ARGUMENT, words: "no" });
    assertCode(
      await errorOf(client.deleteBucket({ bucketId: "b1", context: {} }, target)),
      "DriverCallFailed",
      /\] no\. .*\nLast output:\nthe reason\n\w+: INVALID_ARGUMENT \[bucket b1, /,
      "stored inputs",
      "output below",
    );
  });

  it("omits its output for other hints", async () => {
    const connection = talker({ says: "the reason", code: status.PERMISSION_DENIED, words: "no" });
    assert.match(await errorOf(create(connection)), /\] no\. .*\n\w+: PERMISSION_DENIED \[bucket b1, /);
  });

  it("reports empty output and how to enable it if the hint refers to its log [GRPC-062]", async () => {
    assertCode(
      await errorOf(create(talker({ code: status.INTERNAL, words: "see the log" }))),
      "DriverCallFailed",
      /see the log.*\n\w+: INTERNAL \(3 /,
      "log level",
      "printed nothing",
    );
  });

  it("includes its last output, masked, if it creates no socket in time [GRPC-062] [GRPC-087] [GRPC-115]", async () => {
    const script =
      'echo "cannot reach the store with $PASSWORD, again" >&2; echo more; : >"$0"; exec sleep 600';
    const folder = await createRunFolder("output");
    const marker = `${folder.path}/printed`;
    // The second passes only after the driver has printed, however long it takes to start.
    mock.timers.enable({ apis: ["Date"], now: Date.now() });
    const error = errorOf(started(["sh", "-c", script, marker], { connectTimeoutSeconds: 1 }).identity());
    await eventually("the driver has printed", () => fs.existsSync(marker));
    mock.timers.tick(1000);
    await folder.remove();
    assertCode(
      await error,
      "DriverUnreachable",
      "no socket",
      "within 1 s",
      /is running.*\nLast output:\ncannot reach the store with \[secret\], again\nDriverGetInfo: /,
      "command or environment",
    );
    mock.timers.reset();
    const mute = await errorOf(started(["sleep", "60"], { connectTimeoutSeconds: 1 }).identity());
    assertCode(mute, "DriverUnreachable", "no socket", "within 1 s", "is running", "printed nothing");
  });

  it("includes its last output if identification fails [GRPC-062] [GRPC-115]", async () => {
    for (const [identity, text] of [
      [status.INTERNAL, /\] it failed \(the driver did not report its name\)\. .*\nLast output:\nno store/],
      [
        status.UNAVAILABLE,
        /\] it failed \(the driver did not report its name\); .*is running.*\nLast output:\nno store/,
      ],
    ] as const) {
      const connection = talker(
        { says: "no store", words: "it failed", identity },
        // Allows time for Node to start.
        { connectTimeoutSeconds: 6 },
      );
      assertCode(await errorOf(connection.identity()), "DriverCallFailed", text);
    }
  });

  it("masks short environment values in RPC errors and the trace, as in its output [GRPC-084] [GRPC-062]", async () => {
    process.env["PULUMI_COSI_TRACE"] = "1";
    try {
      const words = "login with $PASSWORD failed, tls $TLS, x$PASSWORD";
      const message = "login with [secret] failed, tls true, xhunter2";
      const rejected = talker({ code: status.PERMISSION_DENIED, words });
      const unknown = talker({ identity: status.UNAUTHENTICATED, words });
      const trace = await printed(async () => {
        assert.ok((await errorOf(create(rejected))).includes(`] ${message}. Grant `));
        assert.ok(
          (await errorOf(create(unknown))).includes(
            `] ${message} (the driver did not report its name). Correct `,
          ),
        );
      });
      assert.equal(trace.filter((line) => line.endsWith(`→ "${message}"`)).length, 2, trace.join("\n"));

      const lines = await printed(async () => {
        const { reply } = await create(talker({ words: "at $PASSWORD" }));
        assert.equal(reply.bucketId, "at hunter2", "an id is passed on as it is");
      });
      assert.ok(lines.at(-1)?.endsWith('→ {"bucketId":"at [secret]"}'), lines.join("\n"));
    } finally {
      delete process.env["PULUMI_COSI_TRACE"];
    }
  });

  it("does not mask values from another driver's environment", async () => {
    const words = "hunter2 is no word of this one";
    await errorOf(create(talker({ code: status.PERMISSION_DENIED, words })));
    const other = talker({ code: status.PERMISSION_DENIED, words }, { environment: {} });
    assert.ok((await errorOf(create(other))).includes(words));
  });
});
