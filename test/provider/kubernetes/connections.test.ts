import assert from "node:assert/strict";
import { secretKind } from "../../../provider/kubernetes/object";
import type { ApiRequest } from "../../../provider/kubernetes/transport";
import { CertificateAuthority } from "../../support/certificate-authority";
import { EchoServer } from "../../support/echo-server";
import { SocksProxy } from "../../support/socks-proxy";
import { TunnelProxy } from "../../support/tunnel-proxy";

const about = { verb: "delete", kind: secretKind, reference: { namespace: "shop", name: "creds" } } as const;
const path = "/api/v1/namespaces/shop/secrets/creds";
const get: ApiRequest = { method: "GET", path, about };
const remove: ApiRequest = { method: "DELETE", path, body: { kind: "DeleteOptions" }, about };
describe("the connections to an API server", () => {
  let server: EchoServer;

  beforeEach(() => {
    server = new EchoServer();
  });

  afterEach(() => {
    server.stop();
  });

  it("are reused and carry the body of a delete", async () => {
    const transport = await server.open();
    for (let count = 0; count < 3; count += 1) {
      assert.deepEqual(await transport.send({ ...remove, query: { dryRun: "All" } }), {
        method: "DELETE",
        url: `${path}?dryRun=All`,
        authorization: "Bearer token",
        body: '{"kind":"DeleteOptions"}',
      });
    }
    assert.equal(server.connections, 1);
  });

  it("trust an intermediate CA without its root, and report an untrusted certificate as a TLS failure", async () => {
    const root = new CertificateAuthority("root");
    server = new EchoServer(undefined, new CertificateAuthority("intermediate", root));
    assert.ok(await (await server.open()).send(get));
    const sibling = Buffer.from(new CertificateAuthority("sibling", root).cert).toString("base64");
    const transport = await server.open({ "certificate-authority-data": sibling });
    await assert.rejects(transport.send(get), /failed the TLS handshake.*certificate-authority/);
  });

  it("are bounded, however many requests there are", async () => {
    const transport = await server.open();
    let inFlight = 0;
    let most = 0;
    server.answer = (_request, response) => {
      inFlight += 1;
      most = Math.max(most, inFlight);
      setTimeout(() => {
        inFlight -= 1;
        response.end("{}");
      }, 300);
    };
    await Promise.all(Array.from({ length: 100 }, () => transport.send(get)));
    assert.equal(server.connections, 32);
    assert.equal(most, 32);
  });

  it("are reopened if the server closes them", async () => {
    const transport = await server.open();
    server.refused = 3;
    assert.ok(await transport.send(get));
    assert.equal(server.connections, 4);
  });

  it("that close mid-response count as unanswered", async () => {
    const transport = await server.open();
    let cut = 0;
    server.answer = (request, response) => {
      cut += 1;
      response.writeHead(200, { "Content-Length": 100 }).write('{"metadata":');
      if (cut > 1) response.end(" ".repeat(85) + "{}}");
      else setTimeout(() => request.socket.destroy(), 20);
    };
    await transport.send(get);
    assert.equal(cut, 2);
  });

  it("use the kubeconfig's proxy and are reused", async () => {
    const proxy = await TunnelProxy.start();
    try {
      const transport = await server.open({ "proxy-url": proxy.url });
      for (let count = 0; count < 3; count += 1) assert.ok(await transport.send(get));
      assert.deepEqual(proxy.requested, [`127.0.0.1:${server.port}`]);
    } finally {
      proxy.stop();
    }
  });

  it("use the kubeconfig's SOCKS proxy and are reused", async () => {
    const proxy = await new SocksProxy().start();
    try {
      const transport = await server.open({ "proxy-url": proxy.url });
      for (let count = 0; count < 3; count += 1) assert.ok(await transport.send(get));
      assert.deepEqual(proxy.requested, [`127.0.0.1:${server.port}`]);
    } finally {
      proxy.stop();
    }
  });

  it("leave the server's name to a SOCKS proxy to resolve", async () => {
    server = new EchoServer(["localhost"]);
    const proxy = await new SocksProxy().start();
    try {
      await server.open();
      const address = `localhost:${server.port}`;
      const transport = await server.open({ server: `https://${address}`, "proxy-url": proxy.url });
      assert.ok(await transport.send(get));
      assert.deepEqual(proxy.requested, [address]);
    } finally {
      proxy.stop();
    }
  });

  for (const through of ["no proxy", "an HTTP proxy", "a SOCKS proxy"]) {
    it(`are verified against tls-server-name, as a name or an IP address, through ${through}`, async () => {
      server = new EchoServer(["api.example.com", "192.0.2.1"]);
      const proxy = await (through === "an HTTP proxy" ? TunnelProxy.start() : new SocksProxy().start());
      const way: Record<string, string> = through === "no proxy" ? {} : { "proxy-url": proxy.url };
      const sendTo = async (name: string) =>
        (await server.open({ ...way, "tls-server-name": name })).send(get);
      try {
        for (const name of ["api.example.com", "192.0.2.1"]) assert.ok(await sendTo(name));
        for (const name of ["other.example.com", "127.0.0.1"])
          await assert.rejects(sendTo(name), /ERR_TLS_CERT_ALTNAME_INVALID/);
      } finally {
        proxy.stop();
      }
    });
  }
});
