import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { queryAs } from "../../support/drivers/postgres-query";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";
import { Checkout } from "../support/checkout";
import { engines } from "../support/engines";
import { Fixtures } from "../support/fixtures";
import { Sandbox } from "../support/sandbox";
import { sharedCluster } from "../support/shared-cluster";
import { describeStacks } from "../support/stack-suite";

describeStacks("apps");

/** Restores the `apps` stack of a release, with an edited program. */
function useUpgrade(version: string, edit: (program: string) => string) {
  const recorded = new Fixtures(version).read("apps");
  let sandbox: Sandbox;
  let stop = () => Promise.resolve();

  before(async function () {
    const restored = Sandbox.restore(
      Checkout.current,
      { ...recorded, program: edit(recorded.program) },
      sharedCluster,
    );
    sandbox = await skipIfUnavailable(this, "apps", restored);
    stop = () => sandbox.stop();
  });
  after(() => stop());

  /** The Secrets have a made-up address. */
  async function loginIn(name: string): Promise<Record<string, string>> {
    const secrets = await (await sandbox.cluster.client()).list(secretKind, { namespace: "shop" });
    const secret = secrets.find(({ metadata }) => metadata.name === name) ?? assert.fail(name);
    const { host, port } = sandbox.databases.server;
    return { ...decoded(secretFormat, secret), PGHOST: host, PGPORT: String(port) };
  }

  return { loginIn, up: () => engines.simulated(sandbox, sandbox.stateOf(recorded), "up") };
}

describe("the heirs of release 0.11.0", function () {
  this.timeout(300_000);
  const { loginIn, up } = useUpgrade("0.11.0", (program) =>
    program
      .replace(
        'const rotation = { trigger: isFirstUpdate ? "first" : "second" };\n  new cosi.AppDatabaseAccess("analyst"',
        'const rotation = { trigger: "third" };\n  new cosi.AppDatabaseAccess("analyst"',
      )
      .replace("{ ...rotation, overlapHours: 24 }", "{ ...rotation, overlapHours: 0 }"),
  );

  it("keep their tables usable, and their policies in force, in the first rotation after the upgrade", async () => {
    const names = ["tenant", "guest", "restricted"];
    const olds = await Promise.all(names.map(loginIn));
    await up();
    for (const old of olds) await assert.rejects(queryAs(old, "SELECT"), { code: "28P01" });
    for (const name of ["tenant", "guest"])
      await queryAs(await loginIn(name), `ALTER TABLE ${name} ADD note text; INSERT INTO ${name} VALUES (1)`);
    await assert.rejects(queryAs(await loginIn("guest"), "TABLE tenant"), { code: "42501" });
    await queryAs(
      await loginIn("invoices"),
      "GRANT SELECT ON ledger TO PUBLIC; CREATE POLICY everyone ON ledger USING (true); INSERT INTO ledger VALUES (1), (5)",
    );
    assert.deepEqual(await queryAs(await loginIn("restricted"), "TABLE report"), [{ id: 1 }]);
  });
});

describe("a connect login of release 0.10.0 that owns tables", function () {
  this.timeout(300_000);
  const { loginIn, up } = useUpgrade("0.10.0", (program) =>
    program.replace('accessMode: "connect" }', 'accessMode: "connect", rotation: { trigger: 1 } }'),
  );

  it("leaves them to its successor in the first rotation after the upgrade", async () => {
    const [migrator, old] = [await loginIn("invoices"), await loginIn("auditor")];
    await queryAs(
      migrator,
      `CREATE SCHEMA audit; GRANT USAGE, CREATE ON SCHEMA audit TO "${old["DATABASE_ROLE"]}"`,
    );
    await queryAs(old, "CREATE TABLE audit.log (id serial); INSERT INTO audit.log DEFAULT VALUES");

    await up();
    const next = await loginIn("auditor");
    await assert.rejects(queryAs(old, "SELECT"), { code: "28P01" });
    await queryAs(next, "ALTER TABLE audit.log ADD note text; INSERT INTO audit.log (note) VALUES ('new')");
    assert.deepEqual(await queryAs(next, "SELECT id FROM audit.log ORDER BY 1"), [{ id: 1 }, { id: 2 }]);
    await assert.rejects(queryAs(await loginIn("analyst"), "TABLE audit.log"), { code: "42501" });
    assert.deepEqual(await loginIn("invoices"), migrator);
  });
});
