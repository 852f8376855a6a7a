import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import * as fs from "node:fs";
import * as net from "node:net";
import * as os from "node:os";
import * as path from "node:path";
import * as tls from "node:tls";
import { setTimeout as sleep } from "node:timers/promises";
import { status } from "@grpc/grpc-js";
import type { CallTarget } from "../../../../provider/contracts/contract";
import { Connection } from "../../../../provider/driver/connection";
import { DriverCallError } from "../../../../provider/driver/call/driver-call-error";
import { tlsProblem, type TlsSettings } from "../../../../provider/driver/connect/tls-settings";
import type { ConnectionSettings } from "../../../../provider/driver/settings";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { driverName, alwaysOkDriver } from "../../../support/cosi-v1alpha1";
import { assertCode, errorWith } from "../../../support/errors";
import type { FakeDriver } from "../../../support/fake-driver";
import { quickSettings } from "../../../support/settings";
import { TlsProxy } from "../../../support/tls-proxy";
import { ctx } from "../../../support/run";

const target: CallTarget = { bucket: "b1", subject: "bucket b1", driverName };

describe("a driver on the network", () => {
  const authority = new CertificateAuthority();
  const server = authority.issue(["localhost", "127.0.0.1"]);
  const client = authority.issue(["client"]);
  const mutual: tls.TlsOptions = { ...server, ca: authority.cert, requestCert: true };
  let driver: FakeDriver;
  let proxy: TlsProxy;
  let connections: Connection[];

  /** A driver with this certificate. */
  const serve = async (options: tls.TlsOptions = server): Promise<void> => {
    proxy = await new TlsProxy(driver.socket, options).start();
  };
  const connect = (tls: ConnectionSettings["tls"], changes: Partial<ConnectionSettings> = {}) => {
    const settings = {
      ...quickSettings(proxy.endpoint()),
      ...(tls === undefined ? {} : { tls }),
      ...changes,
    };
    const connection = new Connection(ctx.connections, settings);
    connections.push(connection);
    return connection;
  };
  const create = (connection: Connection) =>
    connection.client.createBucket({ name: "b1", parameters: {} }, target);

  /** Returns the error of a connection that must fail well before its timeout, without an RPC. */
  const rejection = async (tls: ConnectionSettings["tls"], changes: Partial<ConnectionSettings> = {}) => {
    const began = Date.now();
    const error: unknown = await create(connect(tls, { connectTimeoutSeconds: 25, ...changes })).then(
      () => undefined,
      (thrown: unknown) => thrown,
    );
    assert.ok(error instanceof DriverCallError, String(error));
    assert.ok(Date.now() - began < 15_000, "at once");
    assert.deepEqual(driver.calls, []);
    assert.equal(error.outcomeUnknown, false);
    return error;
  };

  beforeEach(async () => {
    connections = [];
    driver = await alwaysOkDriver().start();
  });

  afterEach(async () => {
    for (const connection of connections) await connection.close();
    proxy.stop();
    driver.stop();
  });

  it("is trusted through an intermediate CA without its root", async () => {
    const intermediate = new CertificateAuthority("intermediate", authority);
    await serve(intermediate.issue(["localhost"]));
    await create(connect({ ca: intermediate.cert }));
    assert.equal(driver.bodies("DriverCreateBucket").length, 1);
  });

  it("is called with its host as authority if the given CA signed its certificate [GRPC-085] [GRPC-090]", async () => {
    await serve();
    const before = { ...process.env };
    Object.assign(process.env, {
      http_proxy: "http://127.0.0.1:9",
      https_proxy: "http://127.0.0.1:9",
      grpc_proxy: "http://127.0.0.1:9",
    });
    try {
      const { reply } = await create(connect({ ca: authority.cert }));
      assert.equal(reply.bucketId, "b1");
    } finally {
      process.env = before;
    }
    assert.deepEqual(driver.paths(), ["DriverGetInfo", "DriverCreateBucket"]);
    assert.deepEqual(new Set(driver.calls.map((call) => call.authority)), new Set(["localhost"]));
  });

  it("is also reachable by IP address", async () => {
    await serve();
    await create(connect({ ca: authority.cert }, { endpoint: proxy.endpoint("127.0.0.1") }));
    assert.equal(driver.calls.at(-1)?.authority, "127.0.0.1");
  });

  it("must have the IP address of its endpoint or serverName in its certificate", async () => {
    await serve(authority.issue(["localhost", "ip-address.invalid", "192.0.2.1"]));
    const ca = authority.cert;
    const byEndpoint = await rejection({ ca }, { endpoint: proxy.endpoint("127.0.0.1") });
    assertCode(byEndpoint.message, "DriverTlsFailed", "IP: 127.0.0.1");
    const byName = await rejection({ ca, serverName: "192.0.2.2" });
    assertCode(byName.message, "DriverTlsFailed", "IP: 192.0.2.2");
    await create(connect({ ca, serverName: "192.0.2.1" }));
    assert.equal(driver.bodies("DriverCreateBucket").length, 1);
  });

  it("with an untrusted CA fails immediately and gets no request [GRPC-085]", async () => {
    await serve();
    for (const tls of [
      {},
      { ca: new CertificateAuthority().cert },
      { ca: new CertificateAuthority("another").cert },
    ]) {
      const error = await rejection(tls);
      assert.equal(error.code, status.UNAUTHENTICATED);
      assertCode(
        error.message,
        "DriverTlsFailed",
        /dns:\/\/\/localhost:\d+ was rejected: .*(certificate|issuer)/,
        "tls.caFile",
      );
    }
  });

  it("is verified regardless of NODE_TLS_REJECT_UNAUTHORIZED [GRPC-085]", async () => {
    await serve();
    process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = "0";
    try {
      assert.match((await rejection({})).message, /\[DriverTlsFailed\] .*was rejected/);
    } finally {
      delete process.env["NODE_TLS_REJECT_UNAUTHORIZED"];
    }
  });

  it("is rejected on a certificate name mismatch unless serverName matches", async () => {
    await serve(authority.issue(["cosi.example.com"]));
    const { message } = await rejection({ ca: authority.cert });
    assertCode(message, "DriverTlsFailed", "Host: localhost", "DNS:cosi.example.com", "tls.serverName");
    await create(connect({ ca: authority.cert, serverName: "cosi.example.com" }));
    assert.equal(driver.calls.at(-1)?.authority, "localhost");
  });

  it("is rejected when its certificate has expired", async () => {
    await serve(authority.issue(["localhost"], -1000));
    const { message } = await rejection({ ca: authority.cert });
    assertCode(message, "DriverTlsFailed", "expired", "Renew");
  });

  it("that asks for a client certificate gets it, and rejects a client without one [GRPC-085]", async () => {
    await serve(mutual);
    await create(connect({ ca: authority.cert, ...client }));
    driver.calls.length = 0;
    const { code, message } = await rejection({ ca: authority.cert });
    assert.equal(code, status.UNAUTHENTICATED);
    assertCode(message, "DriverTlsFailed", "alert certificate required", "tls.cert and tls.key");
    // A Node server closes the connection silently if it does not trust a certificate.
    const stranger = new CertificateAuthority("another").issue(["client"]);
    const mistrusted = await rejection({ ca: authority.cert, ...stranger }, { connectTimeoutSeconds: 0.7 });
    assertCode(mistrusted.message, "DriverUnreachable", "after the TLS handshake", "may not trust");
  });

  it("is probed with HTTP/2 if it waits for the client to send first", async () => {
    // Envoy sends nothing until it receives data.
    const patient = tls.createServer({ ALPNProtocols: ["h2"], ...server }, (client) => {
      client.on("error", () => undefined);
      client.once("data", (first: Buffer) => {
        const upstream = net.connect(driver.socket);
        upstream.on("error", () => undefined);
        upstream.write(first);
        client.on("close", () => upstream.destroy());
        client.pipe(upstream).pipe(client);
      });
    });
    await serve();
    await new Promise<void>((resolve) => patient.listen(0, "127.0.0.1", resolve));
    try {
      const { port } = patient.address() as net.AddressInfo;
      await create(connect({ ca: authority.cert }, { endpoint: `dns:///localhost:${port}` }));
    } finally {
      for (const connection of connections) await connection.close();
      patient.close();
    }
  });

  it("has its TLS files read on connect, so that a renewed certificate is used", async () => {
    await serve(mutual);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "tls-"));
    const file = (name: string, text: string): string => {
      const place = path.join(folder, name);
      fs.writeFileSync(place, text);
      return place;
    };
    try {
      const caFile = file("ca.pem", authority.cert);
      const stranger = new CertificateAuthority("another").issue(["client"]);
      const certFile = file("client.pem", stranger.cert);
      const keyFile = file("client.key", stranger.key);
      const files = { caFile, certFile, keyFile };
      await rejection(files, { connectTimeoutSeconds: 0.5 });
      file("client.pem", client.cert);
      file("client.key", client.key);
      await create(connect(files));

      driver.calls.length = 0;
      file("client.key", stranger.key);
      assertCode((await rejection(files)).message, "DriverTlsFailed", "certificates and key", "mismatch");
      fs.rmSync(caFile);
      assertCode(
        (await rejection(files)).message,
        "DriverTlsFailed",
        /caFile ".*ca\.pem"/,
        "ENOENT",
        "tls input",
      );
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });

  it("gets no request while a certificate or key file is empty or truncated [GRPC-085]", async () => {
    // Node treats an empty CA as unset and trusts its default CAs, which include this one.
    const defaults = tls.getCACertificates("default");
    tls.setDefaultCACertificates([authority.cert]);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "tls-"));
    const half = (text: string): string => text.slice(0, text.length / 2);
    const damaged = (text: string): string => text.replace(/(?<=\n)\w{8}/, "AAAAAAAA");
    const input = { ca: "CERTIFICATE", cert: "CERTIFICATE", key: "PRIVATE KEY" } as const;
    try {
      await serve();
      await create(connect({}));
      driver.calls.length = 0;
      for (const kind of ["ca", "cert", "key"] as const) {
        const whole = { ca: authority.cert, ...client }[kind];
        const content = input[kind];
        for (const [text, problem] of [
          ["", `is empty, but must contain a PEM ${content}`],
          [" \n", `is empty, but must contain a PEM ${content}`],
          ["-----BEGIN NOTHING-----\n", `is not PEM text with a ${content}`],
          [half(whole), `has a truncated ${content}`],
          [`${whole}${half(whole)}`, `has a truncated ${content}`],
          [`${half(whole)}\n${whole}`, `has a truncated ${content}`],
          ...(kind === "key" ? [] : [[damaged(whole), `has an invalid ${content} at position 1`]]),
        ] as const) {
          const file = path.join(folder, `${kind}.pem`);
          fs.writeFileSync(file, text);
          const others: TlsSettings = { ca: authority.cert, ...client };
          Reflect.deleteProperty(others, kind);
          for (const settings of [
            { ...others, [`${kind}File`]: file },
            { ...others, [kind]: text },
          ]) {
            const named = kind in settings ? kind : `${kind}File "${file}"`;
            const error = await rejection(settings);
            assert.equal(error.code, status.FAILED_PRECONDITION);
            assert.ok(error.message.includes(`the Driver's tls: ${named} ${problem}`), error.message);
            assert.match(error.message, /\[DriverTlsFailed\]/);
          }
          assert.ok(tlsProblem({ ...others, [kind]: text })?.startsWith(`has a ${kind} that `), text);
        }
        assert.equal(tlsProblem({ ca: authority.cert, ...client }), undefined);
      }
    } finally {
      fs.rmSync(folder, { recursive: true });
      tls.setDefaultCACertificates(defaults);
    }
  });

  it("rejects a passphrase-protected client key, also in a preview", async () => {
    await serve();
    const protect = { cipher: "aes-256-cbc", passphrase: "a passphrase" } as const;
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    for (const type of ["pkcs8", "pkcs1"] as const) {
      const key = privateKey.export({ type, format: "pem", ...protect });
      const settings: TlsSettings = { ca: authority.cert, ...client, key };
      const problem = "has a PRIVATE KEY protected by a passphrase";
      assert.ok(tlsProblem(settings)?.startsWith(`has a key that ${problem}`), type);
      const error = await rejection(settings);
      assert.ok(error.message.includes(`the Driver's tls: key ${problem}`), error.message);
      assert.match(error.message, /`openssl pkey -in KEY -out FILE`/);
    }
  });

  it("accepts PEM blocks surrounded by other content", async () => {
    await serve(mutual);
    const others =
      "subject=/CN=authority\n-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
    const ca = `${others}${authority.cert}${new CertificateAuthority("another").cert}`.replaceAll(
      "\n",
      "\r\n",
    );
    const both = `${others}${client.cert}${client.key}`;
    await create(connect({ ca, cert: both, key: both }));
  });

  it("has each line of the client key masked in all messages", async () => {
    await serve();
    await create(connect({ ca: authority.cert, ...client }));
    for (const line of client.key.trim().split("\n").slice(1, -1)) {
      assert.equal(ctx.log.secrets.apply(`read ${line} from disk`), "read [secret] from disk");
    }
  });

  it("is connected as soon as it starts listening [GRPC-087]", async () => {
    await serve();
    const { port } = proxy;
    proxy.stop();
    const call = create(connect({ ca: authority.cert }, { endpoint: `dns:///localhost:${port}` }));
    await sleep(500);
    proxy = await new TlsProxy(driver.socket, server).start(port);
    assert.equal((await call).reply.bucketId, "b1");
  });

  it("that never responds causes an error with the endpoint and reason", async () => {
    await serve();
    const { port } = proxy;
    proxy.stop();
    const nowhere = { endpoint: `dns:///localhost:${port}`, connectTimeoutSeconds: 0.5 };
    await assert.rejects(
      create(connect({ ca: authority.cert }, nowhere)),
      errorWith("DriverUnreachable", "UNAVAILABLE", /dns:\/\/\/localhost:\d+ within 0\.5 s/, "ECONNREFUSED"),
    );
  });

  it("is reached again after its connection broke [GRPC-088]", async () => {
    await serve();
    const connection = connect({ ca: authority.cert });
    await create(connection);
    const { port } = proxy;
    proxy.stop();
    proxy = await new TlsProxy(driver.socket, server).start(port);
    await create(connection);
    assert.equal(driver.bodies("DriverCreateBucket").length, 2);
  });

  it("without TLS gets no request", async () => {
    await serve();
    const heard: Buffer[] = [];
    const plain = net.createServer((socket) => {
      socket.on("error", () => undefined);
      socket.once("data", (bytes: Buffer) => {
        heard.push(bytes);
        socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
      });
    });
    await new Promise<void>((resolve) => plain.listen(0, "127.0.0.1", resolve));
    try {
      const { port } = plain.address() as net.AddressInfo;
      const { message } = await rejection({}, { endpoint: `dns:///localhost:${port}` });
      assertCode(message, "DriverTlsFailed", `dns:///localhost:${port}`, "gRPC over TLS");
      // A TLS handshake record, and nothing else.
      assert.deepEqual(new Set(heard.map((bytes) => bytes[0])), new Set([0x16]));
    } finally {
      plain.close();
    }
  });
});
