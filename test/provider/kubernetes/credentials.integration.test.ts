import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { TLSSocket } from "node:tls";
import { secretKind } from "../../../provider/kubernetes/object";
import { openTransport, type ApiRequest } from "../../../provider/kubernetes/transport";
import { typescriptLoader } from "../../../tools/setup/typescript-loader";
import { CertificateAuthority } from "../../support/certificate-authority";
import { EchoServer, listen } from "../../support/echo-server";
import { assertCode, errorWith } from "../../support/errors";
import { printed } from "../../support/lifecycle";
import { ctx } from "../../support/run";

const get: ApiRequest = {
  method: "GET",
  path: "/api/v1/namespaces/shop/secrets/creds",
  about: { verb: "get", kind: secretKind, reference: { namespace: "shop", name: "creds" } },
};

type User = Readonly<Record<string, unknown>>;

describe("the credentials of a kubeconfig's user", () => {
  let server: EchoServer;
  let folder: string;
  let requests: IncomingMessage[];
  /** Requests that are answered with 401. */
  let unauthorized: number;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "credentials-"));
    server = new EchoServer();
    requests = [];
    unauthorized = 0;
    server.answer = (request, response) => {
      requests.push(request);
      unauthorized -= 1;
      const status = '{"kind":"Status","reason":"Unauthorized","message":"who are you?"}';
      if (unauthorized >= 0) response.writeHead(401).end(status);
      else response.end("{}");
    };
  });

  afterEach(async () => {
    server.stop();
    await rm(folder, { recursive: true });
  });

  /** The credentials that the server received. */
  const authorizations = () => requests.map(({ headers }) => headers.authorization);

  async function file(name: string, text: string): Promise<string> {
    await writeFile(join(folder, name), text);
    return join(folder, name);
  }

  /** A user whose exec plugin is a Node.js script. */
  function plugin(script: string, more: User = {}): User {
    return {
      exec: {
        apiVersion: "client.authentication.k8s.io/v1",
        command: process.execPath,
        args: ["-e", script],
        interactiveMode: "IfAvailable",
        ...more,
      },
    };
  }

  /** A plugin that returns the next response on each call. */
  function giving(answers: readonly User[]): User {
    const counter = JSON.stringify(join(folder, "asked"));
    return plugin(`
      const fs = require("node:fs");
      fs.appendFileSync(${counter}, "x");
      const all = ${JSON.stringify(answers.map((status) => ({ kind: "ExecCredential", status })))};
      process.stdout.write(JSON.stringify(all[Math.min(fs.statSync(${counter}).size, all.length) - 1]));`);
  }

  const asked = async () => (await readFile(join(folder, "asked"))).length;

  describe("as headers", () => {
    const table: readonly (readonly [what: string, user: User | null, headers: User])[] = [
      ["no user", null, { authorization: undefined }],
      ["a token", { token: "t" }, { authorization: "Bearer t" }],
      ["a name and password", { username: "me", password: "p" }, { authorization: "Basic bWU6cA==" }],
      [
        "an impersonated user",
        {
          token: "t",
          as: "jane",
          "as-uid": "4711",
          "as-groups": ["dev", "ops"],
          "as-user-extra": { scopes: ["view", "edit"], "acme.com/project%": ["x"] },
        },
        {
          authorization: "Bearer t",
          "impersonate-user": ["jane"],
          "impersonate-uid": ["4711"],
          "impersonate-group": ["dev", "ops"],
          "impersonate-extra-scopes": ["view", "edit"],
          "impersonate-extra-acme.com%2fproject%25": ["x"],
        },
      ],
    ];
    for (const [what, user, headers] of table) {
      it(`are those of ${what}`, async () => {
        const transport = await server.open({}, user);
        await transport.send(get);
        const [request] = requests;
        assert.ok(request);
        const seen: NodeJS.Dict<string[] | string> = {
          ...request.headersDistinct,
          authorization: request.headers.authorization,
        };
        assert.deepEqual(Object.fromEntries(Object.keys(headers).map((name) => [name, seen[name]])), headers);
      });
    }

    it("are rejected if a group is impersonated without a user name", async () => {
      for (const user of [{ "as-groups": ["a"] }, { "as-uid": "1" }, { "as-user-extra": { a: ["b"] } }]) {
        await assert.rejects(
          (await server.open({}, user)).send(get),
          errorWith("KubernetesAuthFailed", "as-user-extra, but no as"),
        );
      }
      const wrong = await server.open({}, { as: "jane", "as-groups": "dev" });
      await assert.rejects(wrong.send(get), errorWith("KubernetesAuthFailed", "as-groups", "must be a list"));
      assert.equal(requests.length, 0);
    });

    it("are rejected if a value is a number, which would be dropped", async () => {
      await assert.rejects(
        (await server.open({}, { token: 12345678 })).send(get),
        errorWith("KubernetesAuthFailed", "token", "must be a string", "the given kubeconfig"),
      );
    });
  });

  it("may be absent, and the cluster's CA settings still apply", async () => {
    await (await server.open({}, null)).send(get);
    const send = async (skips: unknown) =>
      (await server.open({ "certificate-authority-data": "", "insecure-skip-tls-verify": skips }, null)).send(
        get,
      );
    // kubectl reads YAML 1.1, which has these words for true and false.
    for (const skips of [true, "yes", "On"]) await send(skips);
    for (const skips of [undefined, false, "no", "off"]) {
      await assert.rejects(
        send(skips),
        /(DEPTH_ZERO_SELF_SIGNED_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE).* set NODE_EXTRA_CA_CERTS/,
      );
    }
  });

  it("reach a server whose authority only NODE_EXTRA_CA_CERTS names, as the error advises", async () => {
    const NODE_EXTRA_CA_CERTS = join(folder, "ca.pem");
    await writeFile(NODE_EXTRA_CA_CERTS, server.authority.cert);
    const kubeconfig = await server.kubeconfig({ "certificate-authority-data": "" });
    const program = `
      const { openTransport } = require(${JSON.stringify(require.resolve("../../../provider/kubernetes/transport"))});
      const { Logger } = require(${JSON.stringify(require.resolve("../../../provider/util/logger"))});
      openTransport(new Logger(), ${JSON.stringify(kubeconfig)})
        .then((transport) => transport.send(${JSON.stringify(get)}))
        .then(() => process.exit(0));`;
    const env = { ...process.env, NODE_EXTRA_CA_CERTS };
    await once(spawn(process.execPath, ["-r", typescriptLoader, "-e", program], { env }), "exit");
    assert.deepEqual(authorizations(), ["Bearer token"]);
  });

  it("are not sent to a server without TLS, such as kubectl proxy", async () => {
    const plain = createServer((request, response) => {
      requests.push(request);
      response.end("{}");
    });
    const port = await listen(plain);
    try {
      const user = { token: "very-secret-token", as: "somebody", exec: { command: "/no/such/plugin" } };
      const transport = await server.open({ server: `http://127.0.0.1:${port}` }, user);
      await transport.send(get);
    } finally {
      plain.closeAllConnections();
      plain.close();
    }
    assert.equal(requests.length, 1);
    assert.deepEqual([...authorizations(), requests[0]?.headers["impersonate-user"]], [undefined, undefined]);
  });

  it("from a tokenFile are reread for each request and override a token", async () => {
    const tokenFile = await file("token", "first\n");
    const transport = await server.open({}, { tokenFile, token: "other" });
    await transport.send(get);
    await file("token", "second");
    await transport.send(get);
    assert.deepEqual(authorizations(), ["Bearer first", "Bearer second"]);
    await file("token", "\n");
    await assert.rejects(
      transport.send(get),
      errorWith("KubernetesAuthFailed", /tokenFile \S+token /, "is empty"),
    );
  });

  it("prefer inline data to a file", async () => {
    const authority = await file("other.crt", new CertificateAuthority().cert);
    await (await server.open({ "certificate-authority": authority })).send(get);
    assert.equal(requests.length, 1);
  });

  for (const key of ["certificate-authority", "client-certificate", "client-key", "tokenFile"]) {
    it(`report a missing ${key} file and the kubeconfig's source`, async () => {
      const path = join(folder, "absent.pem");
      const transport =
        key === "certificate-authority"
          ? await server.open({ [key]: path, "certificate-authority-data": "" })
          : await server.open({}, { [key]: path });
      const named = `the ${key} ${path} of the kubeconfig cannot be read (ENOENT) (the given kubeconfig, context "test"). Check that kubectl`;
      await assert.rejects(transport.send(get), (error) => {
        assert.ok(error instanceof Error && error.message.includes(named), String(error));
        return true;
      });
    });
  }

  describe("from an exec plugin", () => {
    it("are cached until they expire", async () => {
      const expirationTimestamp = new Date(Date.now() + 2_000).toISOString();
      const transport = await server.open(
        {},
        giving([{ token: "one", expirationTimestamp }, { token: "two" }]),
      );
      await Promise.all([transport.send(get), transport.send(get)]);
      await transport.send(get);
      await pause(2_000);
      await Promise.all([transport.send(get), transport.send(get)]);
      assert.deepEqual(authorizations().sort(), [
        "Bearer one",
        "Bearer one",
        "Bearer one",
        "Bearer two",
        "Bearer two",
      ]);
      assert.equal(await asked(), 2);
    });

    it("are not requested if the user has a token", async () => {
      await (await server.open({}, { ...giving([{ token: "plugin" }]), token: "own" })).send(get);
      assert.deepEqual(authorizations(), ["Bearer own"]);
    });

    it("are for the cluster passed to the plugin", async () => {
      const extensions = [{ name: "client.authentication.k8s.io/exec", extension: { audience: "acme" } }];
      const script = `
        const info = process.env.KUBERNETES_EXEC_INFO;
        const token = Buffer.from(JSON.stringify([info, process.env.REGION])).toString("base64");
        console.log(JSON.stringify({ kind: "ExecCredential", status: { token } }))`;
      const env = [{ name: "REGION", value: "eu" }];
      for (const provideClusterInfo of [false, true, "yes"]) {
        const transport = await server.open({ extensions }, plugin(script, { provideClusterInfo, env }));
        await transport.send(get);
      }
      const told = authorizations().map((header = "") => {
        const [info, region] = JSON.parse(Buffer.from(header.slice(7), "base64").toString()) as [
          string,
          string,
        ];
        return { ...(JSON.parse(info) as object), region };
      });
      const common = { apiVersion: "client.authentication.k8s.io/v1", kind: "ExecCredential", region: "eu" };
      const cluster = {
        server: `https://127.0.0.1:${server.port}`,
        "certificate-authority-data": Buffer.from(server.authority.cert).toString("base64"),
        config: { audience: "acme" },
      };
      assert.deepEqual(told, [
        { ...common, spec: { interactive: false } },
        { ...common, spec: { interactive: false, cluster } },
        { ...common, spec: { interactive: false, cluster } },
      ]);
    });

    const failures: readonly (readonly [what: string, user: User, text: RegExp])[] = [
      [
        "is missing",
        { exec: { command: "acme-auth-missing" } },
        /exec plugin acme-auth-missing .*\(ENOENT\): .*PATH \(the given/,
      ],
      [
        "fails",
        plugin('console.log("very-secret"); console.error("very-secret"); process.exit(3)'),
        /exec plugin \S+ .*exit code 3 /,
      ],
      [
        "is missing and has an install hint",
        { exec: { command: "acme-auth-missing", installHint: "Run:\n  brew install acme\n" } },
        /\(ENOENT\): Run: brew install acme /,
      ],
      [
        "reports an expired login",
        plugin('console.error("Error loading SSO Token: expired.\\nRun aws sso login"); process.exit(1)'),
        /exit code 1 \(stderr: Error loading SSO Token: expired\. Run aws sso login\)/,
      ],
      [
        "prints secrets with its error",
        plugin("console.error(process.env.CLIENT_SECRET, atob(process.env.TEXT)); process.exit(1)", {
          env: [
            { name: "CLIENT_SECRET", value: "very-secret-a" },
            {
              name: "TEXT",
              value: btoa(
                'Bearer very-secret-b {"id_token":"very-secret-c"} eyJhbGciOiJSUzI1NiJ9.very-secret denied',
              ),
            },
          ],
        }),
        /stderr: \[secret\] Bearer \[secret\] \{"id_token":\[secret\]\} \[secret\] denied\)/,
      ],
      ["kills itself", plugin('process.kill(process.pid, "SIGTERM")'), /killed by SIGTERM/],
      ["writes no JSON", plugin('console.log("very-secret")'), /no ExecCredential/],
      ["writes no end", { exec: { command: "yes", args: ["very-secret"] } }, /too much output/],
      [
        "gives nothing",
        plugin('console.log(JSON.stringify({ status: { clientSecret: "very-secret" } }))'),
        /neither a token/,
      ],
      [
        "gives a key alone",
        plugin('console.log(JSON.stringify({ status: { clientKeyData: "very-secret" } }))'),
        /only one of .*certificate and key/,
      ],
      ["wants a terminal", plugin("", { interactiveMode: "Always" }), /terminal \(interactiveMode Always\)/],
      ["has no command", { exec: {} }, /no command/],
    ];
    for (const [what, user, text] of failures) {
      it(`fail without exposing the plugin's output if it ${what}`, async () => {
        await assert.rejects((await server.open({}, user)).send(get), (error) => {
          assert.ok(error instanceof Error);
          assertCode(
            error.message,
            "KubernetesAuthFailed",
            "get Secret shop/creds: AuthenticationFailed",
            "kubeconfig's user",
            text,
          );
          assert.doesNotMatch(`${error.message} ${String(error.stack)}`, /very-secret/);
          return true;
        });
        assert.equal(requests.length, 0);
      });
    }

    it("can come from a device login, whose prompt is shown while the plugin waits", async () => {
      const prompt = "Open https://login.example.com/device and enter the code ABCD-1234";
      const script = `echo '${prompt}' >&2; sleep 4; echo '{"status":{"token":"one"}}'`;
      const transport = await server.open({}, { exec: { command: "sh", args: ["-c", script] } });
      assert.deepEqual(await printed(() => transport.send(get)), [
        `warning: exec plugin sh: still running, with this output: ${prompt}`,
      ]);
      assert.deepEqual(authorizations(), ["Bearer one"]);
    });

    it("are used although a background process keeps the plugin's error output open", async () => {
      const pid = join(folder, "background");
      const script = `sleep 1000 >/dev/null & echo $! > '${pid}'; echo '{"status":{"token":"one"}}'`;
      await (await server.open({}, { exec: { command: "sh", args: ["-c", script] } })).send(get);
      process.kill(Number(await readFile(pid, "utf8")));
      assert.deepEqual(authorizations(), ["Bearer one"]);
    });

    it("fail immediately if the plugin prompts for a login, since it has no standard input", async () => {
      const user = { exec: { command: "sh", args: ["-c", "read code || exit 7"] } };
      await assert.rejects(
        (await server.open({}, user)).send(get),
        errorWith("KubernetesAuthFailed", "exec plugin sh", "exit code 7"),
      );
    });

    it("time out, which stops the plugin and its children", async () => {
      const pids = join(folder, "pids");
      const script = `sleep 1000 & echo $$ $! > '${pids}'; wait`;
      const user = { exec: { command: "sh", args: ["-c", script] } };
      const transport = await server.open({}, user, { credentialsMs: 500 });
      await assert.rejects(
        transport.send(get),
        errorWith("KubernetesAuthFailed", "exec plugin sh", " 0.5 s"),
      );
      await pause(200);
      for (const pid of (await readFile(pids, "utf8")).trim().split(" ")) {
        const state = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => "0 (gone) Z");
        assert.match(state, /\) Z/, `${pid} runs`);
      }
    });
  });

  describe("after a 401", () => {
    it("are refreshed from the plugin, and the request is retried once", async () => {
      unauthorized = 1;
      const transport = await server.open({}, giving([{ token: "old" }, { token: "new" }]));
      await transport.send(get);
      await transport.send(get);
      assert.deepEqual(authorizations(), ["Bearer old", "Bearer new", "Bearer new"]);
    });

    it("are refreshed once for concurrent requests", async () => {
      const old = "Bearer old";
      server.answer = (request, response) => {
        requests.push(request);
        response.writeHead(request.headers.authorization === old ? 401 : 200).end("{}");
      };
      const transport = await server.open(
        {},
        giving([{ token: "old" }, { token: "new" }, { token: "newer" }]),
      );
      await Promise.all(Array.from({ length: 10 }, () => transport.send(get)));
      assert.equal(await asked(), 2);
    });

    it("can be a new certificate, which uses new connections", async () => {
      unauthorized = 1;
      const users = new CertificateAuthority("users");
      const certificates = [users.issue(["me"]), users.issue(["me"])];
      const serials: string[] = [];
      const answer = server.answer;
      server.answer = (request, response) => {
        assert.ok(request.socket instanceof TLSSocket);
        serials.push(request.socket.getPeerCertificate().serialNumber);
        answer(request, response);
      };
      const transport = await server.open(
        {},
        giving(certificates.map(({ cert, key }) => ({ clientCertificateData: cert, clientKeyData: key }))),
      );
      await transport.send(get);
      await transport.send(get);
      assert.equal(new Set(serials).size, 2);
      assert.equal(serials[1], serials[2]);
    });

    it("are reread from files", async () => {
      const users = new CertificateAuthority("users");
      const [first, second] = [users.issue(["me"]), users.issue(["me"])];
      const user = {
        "client-certificate": await file("me.crt", first.cert),
        "client-key": await file("me.key", first.key),
      };
      const transport = await server.open({}, user);
      await transport.send(get);
      await file("me.crt", second.cert);
      await file("me.key", second.key);
      unauthorized = 1;
      await transport.send(get);
      assert.equal(requests.length, 3);
    });

    it("cause advice to renew them if they are unchanged", async () => {
      for (const user of [{ token: "t" }, giving([{ token: "same" }])]) {
        unauthorized = 9;
        requests = [];
        await assert.rejects(
          (await server.open({}, user)).send(get),
          errorWith(
            "KubernetesAuthFailed",
            "401 Unauthorized: who are you?",
            'the given kubeconfig, context "test"',
            "Renew",
          ),
        );
        assert.equal(requests.length, 1);
      }
    });

    it("cause advice to run up if the kubeconfig is stored in the state", async () => {
      const text = await server.kubeconfig();
      const path = await file("config", text);
      const messagesFor = async (...open: [string, undefined, { configuredBy: "stack" }?]) => {
        unauthorized = 9;
        const failed: unknown = await (
          await openTransport(ctx.log, ...open)
        )
          .send(get)
          .catch((error: unknown) => error);
        return String(failed);
      };
      const circle = /--run-program/;
      const ofStack = await messagesFor(text, undefined, { configuredBy: "stack" });
      assert.match(ofStack, /\(kubernetes:kubeconfig .*, context "test"\)/);
      assert.match(ofStack, circle);
      assert.match(await messagesFor(text, undefined), circle);
      assert.doesNotMatch(await messagesFor(path, undefined), circle);
    });
  });

  for (const [how, end] of Object.entries({
    exits: "process.exit(0)",
    "is ended by SIGTERM": 'process.kill(process.pid, "SIGTERM")',
    "is interrupted": 'process.kill(process.pid, "SIGINT")',
  })) {
    it(`leave no plugin running when this process ${how}`, async () => {
      const pid = join(folder, `pid ${how}`);
      const user = {
        exec: { command: "sh", args: ["-c", `echo $$ > '${pid}.new'; mv '${pid}.new' '${pid}'; sleep 1000`] },
      };
      const kubeconfig = await server.kubeconfig({}, user);
      const transport = require.resolve("../../../provider/kubernetes/transport");
      const program = `
        const { openTransport } = require(${JSON.stringify(transport)});
        const { existsSync } = require("node:fs");
        const { Logger } = require(${JSON.stringify(require.resolve("../../../provider/util/logger"))});
        openTransport(new Logger(), ${JSON.stringify(kubeconfig)}).then((transport) => transport.send(${JSON.stringify(get)}));
        setInterval(() => { if (existsSync(${JSON.stringify(pid)})) ${end}; }, 50);`;
      const child = spawn(process.execPath, ["-r", typescriptLoader, "-e", program]);
      await once(child, "exit");
      await pause(200);
      const stat = `/proc/${(await readFile(pid, "utf8")).trim()}/stat`;
      assert.match(await readFile(stat, "utf8").catch(() => ") Z"), /\) Z/);
    });
  }
});
