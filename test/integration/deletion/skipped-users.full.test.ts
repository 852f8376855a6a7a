import assert from "node:assert/strict";
import { startLocalPostgres, type LocalPostgres } from "../../../tools/local/postgres";
import { environmentOf } from "../../../tools/local/postgres-access";
import { query } from "../../support/drivers/postgres-query";
import { errors } from "../../support/programs/output";
import { quickProgram } from "../../support/programs/program";
import { Stack } from "../../support/stack";

// The adopter names its database, so Pulumi knows of no dependency on the owner.
const source = `
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("server", { command: ["deployment-driver-postgres"], contract: "deployment.v1alpha1" });
const { OWNER, ADOPTS, SECRET, UNPROTECTED } = process.env;
const owner = OWNER ? new cosi.Deployment("owner", { driver, name: "orders", deletionPolicy: "Delete", protectData: !UNPROTECTED }) : undefined;
if (ADOPTS) new cosi.Deployment("app", { driver, existingDeploymentId: SECRET ? pulumi.secret(ADOPTS) : ADOPTS });
export const id = owner?.deploymentId;
`;

describe("the removal of a database's owner while the CLI skips its adopter [DATA-016]", function () {
  this.timeout(300_000);
  let postgres: LocalPostgres, stack: Stack, both: Record<string, string>;
  const hasDatabase = async () =>
    JSON.stringify(await query(postgres, "SELECT datname FROM pg_database")).includes("orders");
  const command = (...args: string[]) => [...args, "--yes", "--skip-preview"];

  before(async () => {
    postgres = await startLocalPostgres();
    stack = await Stack.create({ source }, { ...environmentOf(postgres), ...quickProgram });
    await stack.up({ OWNER: "1" });
    both = { OWNER: "1", ADOPTS: String((await stack.outputs())["id"]) };
    await stack.up(both);
  });
  after(async () => {
    await stack.remove();
    await postgres.stop();
  });

  for (const [verb, option, urn] of [
    ["up", "--target", "**::owner"],
    ["up", "--exclude", "**::app"],
    ["destroy", "--target", "**::owner"],
  ] as const) {
    it(`stops ${verb} ${option}`, async () => {
      const [message = ""] = errors(await stack.fail(command(verb, option, urn), { ...both, OWNER: "" }));
      assert.match(
        message,
        new RegExp(`^\\[OwnershipUnclear\\] .*::app" uses it too, and ${option} may skip`),
      );
      assert.ok(await hasDatabase());
    });
  }

  it("stops for an adopter that names the database with a secret", async () => {
    await stack.up({ ...both, ADOPTS: "" });
    both = { ...both, SECRET: "1" };
    await stack.up(both);
    const text = await stack.fail(command("up", "--target", "**::owner"), { ...both, OWNER: "" });
    assert.match(errors(text).join(), /^\[OwnershipUnclear\] .*::app" uses it too/);
    assert.ok(await hasDatabase());
  });

  it("retains the database in the full update that the error advises", async () => {
    await stack.up({ ...both, OWNER: "" });
    assert.ok(await hasDatabase());
  });

  it("deletes the database with --target once the adopter is removed", async () => {
    await stack.up({ OWNER: "1", UNPROTECTED: "1" });
    await stack.succeed(command("destroy", "--target", "**::owner"));
    assert.ok(!(await hasDatabase()));
  });
});
