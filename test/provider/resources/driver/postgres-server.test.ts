import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { PostgresSettings } from "../../../../provider/driver/postgres-settings";
import type { DriverReference } from "../../../../provider/driver/reference";
import { locationKey } from "../../../../provider/driver/settings";
import { driverKind } from "../../../../provider/plugin/kinds/driver";
import { isOtherDriver, referenceOutput } from "../../../../provider/resources/driver/driver-reference";
import { holdsSecret, secretOutput } from "../../../../provider/util/values";
import { Lifecycle, type Properties } from "../../../support/lifecycle";
import { driverProvider } from "../../../support/providers";

const unknown = pulumi.runtime.unknownValue;
const contract = "deployment.v1alpha1";
const server = { host: "127.0.0.1", user: "admin", password: "hidden" };
const secret = { namespace: "data", name: "admin" };
const inCluster = { service: { ...secret, port: 5432 }, credentialsFromSecret: secret };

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

  it("stores only the password as a secret", () => {
    assert.deepEqual(referenceOutput(reference(server)).postgres, {
      ...server,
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
