// Repeats failed-move.test.ts where it depends on what Pulumi gives a program and a provider in a destroy.
import assert from "node:assert/strict";
import { startLocalPostgres, type LocalPostgres } from "../../../../tools/local/postgres";
import { query } from "../../../support/drivers/postgres-query";
import { quickProgram } from "../../../support/programs/program";
import { Stack } from "../../../support/stack";

const source = `
import * as cosi from "pulumi-cosi";

const driver = new cosi.Driver("server", {
  postgres: { host: "127.0.0.1", port: Number(process.env.DB_PORT), sslMode: "disable", credentialsFromEnv: "DB" },
});
const deployment = new cosi.Deployment("db", { driver });
new cosi.DeploymentAccess("app", { deployment, name: "app" });
`;

describe("a destroy after a failed update has stored a Driver's new address, with the Pulumi CLI", function () {
  this.timeout(600_000);
  const cleanup: (() => Promise<void>)[] = [];
  afterEach(async () => {
    for (const stop of cleanup.splice(0)) await stop();
  });

  const manager = { DB_USER: "manager", DB_PASSWORD: "own-password" };
  const at = ({ port }: LocalPostgres) => ({ DB_PORT: String(port) });
  const copyOfLogin = (server: LocalPostgres) =>
    query(
      server,
      `SELECT format('CREATE ROLE app LOGIN PASSWORD %L; COMMENT ON ROLE app IS %L', rolpassword,
        shobj_description(oid, 'pg_authid')) AS sql FROM pg_authid WHERE rolname = 'app'`,
    ) as Promise<{ sql: string }[]>;

  for (const flags of [["--run-program"], []]) {
    it(`ends the login at both addresses with ${["destroy", ...flags].join(" ")} [DATA-011]`, async () => {
      const [old, next] = await Promise.all([startLocalPostgres(), startLocalPostgres()]);
      const stack = await Stack.create({ source }, { ...quickProgram, ...manager });
      cleanup.push(() => stack.remove(), old.stop, next.stop);
      for (const server of [old, next])
        await query(server, `CREATE ROLE manager LOGIN SUPERUSER PASSWORD '${manager.DB_PASSWORD}'`);
      await stack.succeed(["up", "--yes", "--skip-preview"], at(old));
      const [copy] = await copyOfLogin(old);
      await query(next, copy?.sql ?? assert.fail("The login does not exist."));
      assert.match(await stack.fail(["up", "--yes", "--skip-preview"], at(next)), /\[WrongStore\]/);

      const output = await stack.succeed(["destroy", "--yes", ...flags], at(next));
      assert.equal(output.includes("SettingsNotice"), flags.length > 0, output);
      assert.deepEqual([await copyOfLogin(old), await copyOfLogin(next)], [[], []]);
    });
  }
});
