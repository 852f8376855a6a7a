import assert from "node:assert/strict";
import { startPostgres } from "../../../../tools/local/postgres";
import type { Postgres } from "../../../../tools/local/postgres-access";
import { OwnTemporaryFolder, type FoundProcess } from "../../../support/programs/leftovers";
import { hasStackTrace, tracedRpcs } from "../../../support/programs/output";
import { quickProgram } from "../../../support/programs/program";
import {
  insufficientPrivilege,
  PostgresContents,
  queryAs,
  refusedLogin,
} from "../../../support/drivers/postgres-query";
import { comparableResources } from "../../../support/programs/comparable-state";
import { SecretScanner } from "../../../support/secret-leaks/secret-scanner";
import { Stack } from "../../../support/stack";
import { eventually } from "../../../support/stub-driver";

const traced = { PULUMI_COSI_TRACE: "1" };

/** An unreachable server. */
const unusable = { PGHOST: "nowhere.invalid" };

/** Two databases with accounts. */
const program = `
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("postgres", {
  contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"],
});
const orders = new cosi.Deployment("orders", {
  driver, deletionPolicy: "Delete", waitUntilReady: true, parameters: { onDelete: "drop" },
});
const writer = new cosi.DeploymentAccess("orders-rw", {
  deployment: orders, parameters: { mode: "admin" },
});
const reader = new cosi.DeploymentAccess("orders-ro", {
  deployment: orders, parameters: { mode: "readonly" },
});
const carts = new cosi.Deployment("carts", {
  driver, deletionPolicy: "Delete", parameters: { onDelete: "drop" },
});
const ofCarts = new cosi.DeploymentAccess("carts-rw", { deployment: carts, parameters: { mode: "admin" } });
export const database = orders.deploymentId;
export const otherDatabase = carts.deploymentId;
export const credentials = writer.credentials;
export const readerCredentials = reader.credentials;
export const otherCredentials = ofCarts.credentials;
`;

type Credentials = Readonly<Record<string, Readonly<Record<string, string>>>>;

interface Outputs {
  readonly database: string;
  readonly otherDatabase: string;
  readonly credentials: Credentials;
  readonly readerCredentials: Credentials;
  readonly otherCredentials: Credentials;
}

/** Runs a statement using only the given credentials. */
function as(credentials: Credentials, sql: string, database?: string): Promise<unknown[]> {
  return queryAs(credentials["postgres"] ?? {}, sql, database);
}

describe("deployments without a cluster, as databases of a real PostgreSQL", function () {
  this.timeout(600_000);
  let postgres: Postgres;
  let contents: PostgresContents;
  let temporary: OwnTemporaryFolder;
  let stack: Stack;
  /** Output by command name. */
  const printed: Record<string, string> = {};

  before(async () => {
    [postgres, temporary] = await Promise.all([startPostgres(), OwnTemporaryFolder.create()]);
    contents = await PostgresContents.of(postgres);
    stack = await Stack.create(
      { source: program },
      { ...postgres.environment, ...temporary.variables, ...quickProgram },
    );
  });
  after(async () => {
    await stack.remove();
    await postgres.stop();
    await temporary.remove();
  });

  describe("in its first preview", () => {
    let seen: FoundProcess[];

    before(async () => {
      const watched = await temporary.watch(() => stack.succeed(["preview"], { ...traced, ...unusable }));
      printed["the first preview"] = watched.result;
      seen = watched.seen;
    });

    it("shows the planned resources, starts no driver and sends nothing [DEP-019]", () => {
      assert.match(printed["the first preview"] ?? "", /\+ 7 to create/);
      assert.ok(seen.length > 0, "the preview itself was not seen");
      assert.deepEqual(
        seen.filter(({ isDriver }) => isDriver),
        [],
      );
      assert.deepEqual(tracedRpcs(printed["the first preview"] ?? ""), []);
    });
  });

  describe("after up", () => {
    let outputs: Outputs;
    let state: Awaited<ReturnType<Stack["state"]>>;

    before(async () => {
      printed["up"] = await stack.up(traced);
      outputs = (await stack.outputs()) as unknown as Outputs;
      state = await stack.state();
    });

    it("has created each database and account with one call, and made one identity call [DEP-097]", () => {
      const counts = Map.groupBy(tracedRpcs(printed["up"] ?? ""), (rpc) => rpc);
      assert.deepEqual(Object.fromEntries([...counts].map(([rpc, calls]) => [rpc, calls.length])), {
        DriverGetInfo: 1,
        DriverCreateDeployment: 2,
        DriverGetDeploymentStatus: 1,
        DriverGrantDeploymentAccess: 3,
        ListBucketIds: 1,
        ListReleasedBuckets: 1,
      });
    });

    it("gives a workload all that it needs to work with its database", async () => {
      const { credentials, readerCredentials } = outputs;
      await as(credentials, "CREATE TABLE cats (name text)");
      await as(credentials, "INSERT INTO cats VALUES ('minka')");
      assert.deepEqual(await as(readerCredentials, "SELECT name FROM cats"), [{ name: "minka" }]);
      await assert.rejects(as(readerCredentials, "DELETE FROM cats"), { code: insufficientPrivilege });
    });

    it("keeps every account out of the database of another deployment", async () => {
      await as(outputs.otherCredentials, "CREATE TABLE dogs ()");
      for (const [credentials, database] of [
        [outputs.credentials, outputs.otherDatabase],
        [outputs.readerCredentials, outputs.otherDatabase],
        [outputs.otherCredentials, outputs.database],
      ] as const) {
        await assert.rejects(as(credentials, "SELECT 1", database), { code: insufficientPrivilege });
      }
    });

    it("gives each account a unique password that differs from the administrator's", () => {
      const { credentials, readerCredentials, otherCredentials } = outputs;
      const all = [credentials, readerCredentials, otherCredentials].map((each) => each["postgres"] ?? {});
      const passwords = [...all.map(({ PGPASSWORD }) => PGPASSWORD), postgres.password];
      assert.equal(new Set(passwords).size, 4);
      assert.ok(all.every(({ PGUSER }) => PGUSER !== undefined && PGUSER !== postgres.user));
    });

    it("has an empty preview without a server or an RPC, and a refresh that only reads [DEP-019] [DEP-097]", async () => {
      const variables = { ...traced, ...unusable };
      for (const [name, args] of [
        ["refresh", ["refresh", "--yes", "--skip-preview", "--diff"]],
        ["the preview after refresh", ["preview", "--json", "--expect-no-changes"]],
      ] as const) {
        printed[name] = await stack.succeed(args, name === "refresh" ? traced : variables);
        assert.deepEqual(
          [...new Set(tracedRpcs(printed[name] ?? ""))].sort(),
          name === "refresh"
            ? ["DriverGetInfo", "GetDeploymentSettings", "InspectAccount", "ListAccounts"]
            : [],
          name,
        );
      }
      assert.deepEqual(comparableResources(await stack.state()), comparableResources(state));
    });

    it("sends nothing in a second up [DEP-097]", async () => {
      printed["the second up"] = await stack.up({ ...traced, ...unusable });
      assert.deepEqual(tracedRpcs(printed["the second up"] ?? ""), []);
    });

    it("leaves no driver, no supervisor and no socket folder behind [DEP-078]", async () => {
      await eventually("no process of the run is left", () => temporary.processes().length === 0);
      assert.deepEqual(temporary.socketFolders(), []);
    });

    it("keeps every secret out of the state, the previews, the output of all commands and temporary files [DEP-068] [DEP-097]", () => {
      const { credentials, readerCredentials, otherCredentials } = outputs;
      const secrets = Object.entries({ credentials, readerCredentials, otherCredentials }).flatMap(
        ([name, { postgres: values = {} }]) => [
          [`password of ${name}`, values["PGPASSWORD"] ?? ""] as const,
          [`URL of ${name}`, values["DATABASE_URL"] ?? ""] as const,
        ],
      );
      const scanner = new SecretScanner({ ...Object.fromEntries(secrets), administrator: postgres.password });
      assert.deepEqual(scanner.find({ state: state.text, ...printed, ...temporary.files() }), []);
    });

    describe("after destroy", () => {
      before(async () => {
        printed["destroy"] = await stack.succeed(["destroy", "--yes", "--skip-preview"], traced);
      });

      it("has revoked every account before it deleted the databases [DEP-016]", () => {
        const rpcs = tracedRpcs(printed["destroy"] ?? "").filter((rpc) => rpc !== "DriverGetInfo");
        assert.deepEqual(rpcs.toSorted(), [
          ...Array.from({ length: 2 }, () => "DriverDeleteDeployment"),
          ...Array.from({ length: 3 }, () => "DriverRevokeDeploymentAccess"),
          "ListAccounts",
        ]);
        assert.equal(rpcs.at(-1), "DriverDeleteDeployment");
      });

      it("leaves no database and no account, and nothing in the state", async () => {
        assert.deepEqual(await contents.databases(), []);
        assert.deepEqual(await contents.roles(), []);
        await assert.rejects(as(outputs.credentials, "SELECT 1"), { code: refusedLogin });
        assert.deepEqual((await stack.state()).resources, []);
      });

      it("has printed no stack trace in any command", () => {
        assert.deepEqual(
          Object.keys(printed).filter((command) => hasStackTrace(printed[command] ?? "")),
          [],
        );
      });
    });
  });
});
