import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { DatabaseError } from "pg";
import { toDriverError } from "../../../../drivers/postgres/core/server-error";
import { withPostgresInputs, type PostgresSettings } from "../../../../provider/driver/postgres-settings";
import type { DriverReference } from "../../../../provider/driver/reference";
import { locationKey } from "../../../../provider/driver/settings";
import { driverKind } from "../../../../provider/plugin/kinds/driver";
import { isOtherDriver, referenceOutput } from "../../../../provider/resources/driver/driver-reference";
import { holdsSecret, secretOutput } from "../../../../provider/util/values";
import { CertificateAuthority } from "../../../support/certificate-authority";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { driverProvider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const contract = "deployment.v1alpha1";
const server = { host: "127.0.0.1", user: "admin", password: "hidden" };
const secret = { namespace: "data", name: "admin" };
const inCluster = { service: { ...secret, port: 5432 }, credentialsFromSecret: secret };

const { cert, key } = new CertificateAuthority().issue(["admin"]);
const certified = { host: "127.0.0.1", user: "admin", clientCertificate: cert, clientKey: key };

function reference(postgres: PostgresSettings, seed = "seed"): DriverReference {
  return { postgres, seed, contract, driverName: "postgres.pulumi-cosi.dev" };
}

describe("the postgres input of a Driver", () => {
  async function failures(postgres: unknown, more: Properties = {}): Promise<string> {
    const inputs = { postgres, contract, logicalName: "server", ...more };
    return (await new Lifecycle(driverProvider).check({}, inputs)).failures.join("\n");
  }

  it("accepts each credential source and unknown values", async () => {
    for (const postgres of [
      server,
      inCluster,
      { ...certified, sslMode: "verify-ca", caFromSecret: secret, sendPlainPasswords: true },
      { ...certified, clientCertificate: unknown, sslMode: unknown, sendPlainPasswords: true },
      { host: "::1", credentialsFromEnv: "DB", password: null, allowedExtensions: ["uuid-ossp", unknown] },
      {
        ...server,
        host: unknown,
        port: unknown,
        service: unknown,
        caBundle: unknown,
        allowedExtensions: unknown,
      },
      unknown,
    ]) {
      assert.equal(await failures(postgres, { environment: { PGDATABASE: "defaultdb" } }), "");
    }
  });

  for (const [postgres, message, more] of [
    [{ credentialsFromEnv: "DB" }, "postgres.host is required"],
    [{ host: "::1" }, "postgres has no credentials"],
    [{ ...server, user: null }, "postgres.user is required"],
    [{ ...server, credentialsFromEnv: "DB" }, "several credential sources"],
    [{ ...server, host: "hidden:5432" }, "postgres.host must be a single host"],
    [{ ...server, clientPort: 0.5 }, "postgres.clientPort must be a number"],
    [{ ...server, sslMode: "prefer" }, "postgres.sslMode must be one of"],
    [{ ...server, password: "hidden\n" }, "postgres.password must be one line"],
    [{ ...server, caBundle: "ca.pem" }, "use caFile"],
    [
      { ...server, caFile: "ca.pem", caFromSecret: secret },
      "postgres.caFromSecret cannot be combined with postgres.caFile",
    ],
    [{ ...server, caFromSecret: { ...secret, key: "a b" } }, "postgres.caFromSecret.key must be"],
    [{ ...inCluster, caFromSecret: { ...secret, context: "other" } }, "whose cluster has the Secret"],
    [{ ...certified, user: null }, "postgres.user is required with postgres.clientCertificate"],
    [{ ...certified, clientKey: null }, "postgres.clientKey is required"],
    [{ ...certified, clientKey: "hidden" }, "must be the PEM key of postgres.clientCertificate"],
    [{ ...certified, sslMode: "disable" }, "postgres.clientCertificate requires TLS"],
    [{ ...server, sendPlainPasswords: true, sslMode: "require" }, "sendPlainPasswords requires verified TLS"],
    [{ ...server, sendPlainPasswords: true, sslMode: "verify-ca" }, "with a private CA"],
    [{ ...server, sendPlainPasswords: true, host: "/run/postgresql" }, "requires verified TLS"],
    [{ ...server, allowedExtensions: ["vector,postgis"] }, "list of extension names"],
    [{ ...inCluster, port: 5432 }, "postgres.port cannot be combined with postgres.service"],
    [server, "command cannot be combined with postgres", { command: ["driver"] }],
    [server, "s3 cannot be combined with postgres", { s3: {} }],
    [server, "contract must be", { contract: "cosi.v1alpha1" }],
    [server, "use postgres.port instead", { environment: { PGPORT: "1" } }],
  ] as const) {
    it(`reports "${message}" without a value`, async () => {
      const reported = await failures(postgres, more);
      assert.ok(reported.includes(message) && !reported.includes("hidden"), reported);
    });
  }

  it("is named when a server refuses a password's hash", () => {
    // Neon's response, as its users have reported it.
    const text =
      'Received HTTP code 400 from control plane: {"error":"Neon only supports being given plaintext passwords"}';
    const { kind, message } = toDriverError(
      Object.assign(new DatabaseError(text, 0, "error"), { code: "XX000" }),
      "grant",
    );
    assert.equal(kind, "failed-precondition");
    assert.match(withPostgresInputs(message, server), /set postgres.sendPlainPasswords to true$/);
  });

  it("stores only the password and the client's key as secrets", () => {
    assert.deepEqual(referenceOutput(reference({ ...server, ...certified })).postgres, {
      ...certified,
      clientKey: secretOutput(key),
      password: secretOutput("hidden"),
    });
  });

  it("has its contract and a secret password in the plugin's reference", () => {
    const completed = driverKind.reference?.(driverKind.complete({ postgres: server }));
    assert.equal(completed?.["contract"], contract);
    assert.ok(holdsSecret(completed["postgres"]));
  });

  it("identifies a server by its address only", () => {
    for (const [change, isOther] of [
      [{ port: 5432, password: "new", clientHost: "pooler" }, false],
      [{ port: 5433 }, true],
      [{ host: "::1" }, true],
    ] as const) {
      const [before, after] = [reference(server), reference({ ...server, ...change }, "renamed")];
      assert.equal(isOtherDriver(before, after), isOther);
      assert.equal(locationKey(before) !== locationKey(after), isOther);
    }
  });
});
