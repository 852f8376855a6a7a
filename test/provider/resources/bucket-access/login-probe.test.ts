import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import {
  postgresLoginIn,
  probeLogin,
} from "../../../../provider/resources/bucket-access/checking/login-probe";

describe("the PostgreSQL login in a vendor's credentials", () => {
  const loginIn = (values: Record<string, string>) => {
    const login = postgresLoginIn({ entries: { other: { note: "none" }, cred: values } });
    return login && Object.values(login).filter(Boolean).join(" ");
  };

  it("is read from a URL under any name, or from libpq's variables", () => {
    assert.equal(
      loginIn({ uri: "postgres://a%40b:p%2F%@[::1]:6432/my%20db?sslmode=verify-ca", "ca.crt": "PEM" }),
      "::1 6432 my db a@b p/% verify-ca PEM",
    );
    assert.equal(loginIn({ DATABASE_URL: "postgresql://app:secret@db" }), "db 5432 app app secret prefer");
    assert.equal(
      loginIn({ PGHOST: "db", PGDATABASE: "orders", PGUSER: "app", PGPASSWORD: "secret" }),
      "db 5432 orders app secret prefer",
    );
  });

  it("is absent without a password, and for another kind of server", () => {
    assert.equal(loginIn({ uri: "postgres://app@db/orders" }), undefined);
    assert.equal(loginIn({ uri: "mysql://app:secret@db/orders" }), undefined);
    assert.equal(postgresLoginIn({ protocol: "S3", secrets: {} }), undefined);
    assert.equal(postgresLoginIn(null), undefined);
  });
});

describe("the trial of a login, with a fake server that has no TLS and asks for the password in clear", () => {
  async function trial(sslMode: string) {
    const requests: string[] = [];
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.on("data", (request) => {
        requests.push(String(request));
        const asksForTls = request.length === 8;
        socket.write(asksForTls ? "N" : Buffer.from("R\0\0\0\x08\0\0\0\x03"));
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const { port } = server.address() as AddressInfo;
    const login = { host: "127.0.0.1", port, database: "orders", user: "app", password: "secret", sslMode };
    const { outcome } = await probeLogin(login);
    await once(server.close(), "close");
    return [outcome, ...["orders", "secret"].map((value) => requests.join().includes(value))];
  }

  it("continues without TLS only if the login allows that, and never sends the password", async () => {
    for (const sslMode of ["disable", "allow", "prefer"])
      assert.deepEqual(await trial(sslMode), ["inconclusive", true, false], sslMode);
    assert.deepEqual(await trial("require"), ["unreachable", false, false]);
  });
});
