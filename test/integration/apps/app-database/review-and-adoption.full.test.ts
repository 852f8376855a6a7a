import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import type { Review } from "../../../../cli/review/review";
import { secretKind } from "../../../../provider/kubernetes/object";
import { program, useAppDatabaseStack } from "../../../support/apps/app-database-stack";
import { reviewOf } from "../../../support/cli/review";
import { assertCode } from "../../../support/errors";
import { languageVariables } from "../../../support/programs/languages/project";
import { Stack } from "../../../support/stack";

describe("the checks and the adoption of an AppDatabase, with the Pulumi CLI and PostgreSQL", function () {
  this.timeout(600_000);
  const { stack, cluster, contents, variables, psql, secret, observe, assertOnlyCurrentLogins } =
    useAppDatabaseStack();
  let first: Awaited<ReturnType<typeof observe>>;
  let other: Stack | undefined;

  before(async () => {
    await cluster().createNamespace("shop");
    await stack().up();
    first = await observe();
    await psql(first.env, "CREATE TABLE orders AS SELECT generate_series(1, 2) AS id");
  });
  after(() => other?.remove());

  async function review(): Promise<unknown[]> {
    const preview = await stack().succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings
      .map(({ category, declaredAs, secret }) => [category, declaredAs, secret])
      .sort((a, b) => (a.join() < b.join() ? -1 : 1));
  }

  it("shows a rotation in review, without a disrupted workload", async () => {
    stack().write(
      program("rotation: { trigger: 2, waitSeconds: 0 }").replace('"ro"', '"ro", rotation: { trigger: 2 }'),
    );
    assert.deepEqual(await review(), [
      ["credential-rotated", "AppDatabase orders", "shop/orders"],
      ["credential-rotated", "AppDatabaseAccess reports", "bi/reports"],
    ]);
  });

  it("rejects a replacement that would delete the data, and review reports a removal", async () => {
    stack().write(program('deletionPolicy: "Delete"'));
    await stack().up();
    stack().write(program('deletionPolicy: "Delete", parameters: { locale: "C" }'));
    assertCode(await stack().fail(["preview"]), "DataProtected", "protectData");
    stack().write("");
    assert.deepEqual(await review(), [
      ["credential-revoked", "AppDatabase orders", "shop/orders"],
      ["credential-revoked", "AppDatabaseAccess reports", "bi/reports"],
      ["data-loss", "AppDatabase orders", undefined],
    ]);
  });

  it("is adopted from YAML, escapes the name in the URL, and retains the data on destroy", async () => {
    const odd = "a b/c?d#e%41@f:g&h=é";
    other = await Stack.create({ source: "" }, { ...variables(), ...(await languageVariables("yaml")) });
    const app = (properties: object) => ({
      type: "cosi:AppDatabase",
      properties: { namespace: "shop", driver: "${postgres.reference}", ...properties },
    });
    const driver = { contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"] };
    const project = {
      name: "program",
      runtime: "yaml",
      plugins: { providers: [{ name: "cosi", path: "node_modules/.bin" }] },
      resources: {
        postgres: { type: "cosi:Driver", properties: driver },
        named: { type: "cosi:Deployment", properties: { driver: "${postgres.reference}", name: odd } },
        odd: app({ existingDeploymentId: "${named.deploymentId}" }),
        adopted: app({ existingDeploymentId: first.env["PGDATABASE"], secretName: "shared" }),
        carts: app({}),
        reader: { type: "cosi:AppDatabaseAccess", properties: { database: "${adopted}", accessMode: "ro" } },
      },
    };
    fs.writeFileSync(path.join(other.folder, "Pulumi.yaml"), JSON.stringify(project));
    await other.up();
    assert.equal(await psql((await secret("odd")).url, "SELECT current_database()"), odd);
    assert.equal(await psql((await secret("shared")).url, "SELECT count(*) FROM orders"), "2");
    assert.equal(await psql((await secret("reader")).url, "SELECT count(*) FROM orders"), "2");
    const carts = (await secret("carts")).env["PGDATABASE"];
    await other.destroy();
    assert.deepEqual(await contents().databases(), [odd, carts, first.env["PGDATABASE"]]);
    await assertOnlyCurrentLogins();
    assert.deepEqual(
      await cluster()
        .client.list(secretKind, { namespace: "shop" })
        .then((all) => all.map(({ metadata }) => metadata.name)),
      ["orders"],
    );
  });
});
