// A fake of a vendor's driver that issues logins of a real server. Each test decides what its revoke does.
import assert from "node:assert/strict";
import type { PostgresLogin } from "../../../provider/contracts/credentials/postgres";
import { probeLogin } from "../../../provider/resources/bucket-access/checking/login-probe";
import { startLocalPostgres, type LocalPostgres } from "../../../tools/local/postgres";
import { PostgresAdmin, type Login } from "../../drivers/postgres/support/postgres-admin";
import { CertificateAuthority } from "../../support/certificate-authority";
import { contractsUnderTest } from "../../support/contracts-under-test";
import { paths } from "../../support/cosi-v1alpha1";
import { errorWith } from "../../support/errors";
import type { FakeDriver } from "../../support/fake-driver";
import { Lifecycle, printed } from "../../support/lifecycle";
import { message } from "../../support/protobuf";
import { deploymentAccessProvider } from "../../support/providers";
import { beginRun, closeConnections } from "../../support/run";

const { driverReference, alwaysOkDriver } = contractsUnderTest.deployment;

describe("a database driver that reports a revoke and does none [DATA-015]", () => {
  const access = new Lifecycle(deploymentAccessProvider);
  const authority = new CertificateAuthority();
  let server: LocalPostgres, admin: PostgresAdmin, vendor: FakeDriver, logins: Login[];

  async function newLogin(): Promise<Login> {
    const login = { database: "postgres", user: admin.name(), password: `p@ss/${admin.name()}` };
    await admin.query(`CREATE ROLE "${login.user}" LOGIN PASSWORD '${login.password}'`);
    return login;
  }

  before(async () => {
    server = await startLocalPostgres({ tls: authority.issue(["127.0.0.1"]) });
    admin = new PostgresAdmin(server);
  });
  after(() => server.stop());
  beforeEach(async () => {
    logins = [];
    vendor = await alwaysOkDriver().start();
    vendor.on(paths.grant, async () => {
      const login = await newLogin();
      logins.push(login);
      const uri = `postgres://${login.user}:${encodeURIComponent(login.password)}@${server.host}:${server.port}/postgres`;
      return message([1, login.user], [2, message([1, "cred"], [2, message([1, { uri }])])]);
    });
  });
  afterEach(async () => {
    await closeConnections();
    vendor.stop();
  });

  /** Replaces a login, and returns the function that deletes the old entry. */
  async function replace(changes: object, settings = {}) {
    const driver = driverReference(vendor.endpoint, { retryBudgetSeconds: 0.3, ...settings });
    const inputs = { driver, logicalName: "orders-rw", deploymentName: "orders", deploymentId: "orders" };
    beginRun();
    const old = (await access.create(inputs)).outputs;
    beginRun();
    await access.diff(old, (await access.check(old, { ...inputs, ...changes })).inputs);
    await access.create({ ...inputs, ...changes });
    return () => printed(() => access.delete(old));
  }
  const leak = { rotation: { trigger: 1 } };

  it("fails the update of a trigger, and names the account", async () => {
    const deleteOld = await replace(leak);
    await assert.rejects(deleteOld(), errorWith("KeyStillValid", String(logins[0]?.user)));
  });

  it("passes if the driver has ended the login", async () => {
    for (const change of ["NOLOGIN", "PASSWORD 'another'"]) {
      const deleteOld = await replace(leak);
      await admin.query(`ALTER ROLE "${String(logins.at(-2)?.user)}" ${change}`);
      assert.deepEqual(await deleteOld(), []);
    }
  });

  it("passes after another change, and with verifyCredentials: false", async () => {
    assert.deepEqual(await (await replace({ parameters: { tier: "fast" } }))(), []);
    assert.deepEqual(await (await replace(leak, { verifyCredentials: false }))(), []);
  });

  describe("has its login tried", () => {
    const outcome = async (login: Login, changes: Partial<PostgresLogin> = {}) =>
      (await probeLogin({ host: server.host, port: server.port, sslMode: "disable", ...login, ...changes }))
        .outcome;

    it("in the login's TLS mode", async () => {
      const login = await newLogin();
      const caCertificates = authority.cert;
      for (const sslMode of ["disable", "prefer", "require", "verify-ca", "verify-full"])
        assert.equal(await outcome(login, { sslMode, caCertificates }), "accepted", sslMode);
      assert.equal(await outcome(login, { sslMode: "verify-ca" }), "unreachable");
      assert.equal(
        await outcome(login, { sslMode: "verify-full", caCertificates, host: "localhost" }),
        "unreachable",
      );
    });

    it("with no result if the server does not ask for the password", async () => {
      const login = await newLogin();
      assert.equal(await admin.trusting(login, () => outcome(login)), "inconclusive");
    });
  });
});
