import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import { RunContext } from "../../../../provider/run/context";
import { startLocalPostgres } from "../../../../tools/local/postgres";
import type { Postgres } from "../../../../tools/local/postgres-access";
import { copyInstallation } from "../../../../tools/local/postgres-installation";
import { skipIfUnavailable } from "../../stores/start-or-skip";
import { query, queryAs, type DatabaseEnvironment } from "../../drivers/postgres-query";
import type { Declaration, Executor, Invocation, Result, StackExecutor } from "../executors/executor";
import { simulatedExecutor } from "../executors/simulated";
import { TestCluster } from "../stores/test-cluster";

/** An `AppDatabase` for {@link DatabaseStack}. */
export function appDatabase(args: object = {}, name = "orders", options: object = {}): Declaration {
  const common = { namespace: "staging", driver: { $resource: "postgres" } };
  return { type: "AppDatabase", name, args: { ...common, ...args }, options };
}

/** A stack of the simulated engine, on a real PostgreSQL server and API server. */
export class DatabaseStack {
  /** The Driver's variables. By default, its administrator has only CREATEDB and CREATEROLE. */
  environment: Record<string, string> = {};
  /** Gives the Driver the input `postgres` with these further settings, in place of a command with {@link environment}. */
  typedDriver: object | undefined;
  postgres!: Postgres;
  #cluster!: TestCluster;
  #executor!: Executor;
  #stack!: StackExecutor;
  #stacks = 0;

  /** Gives each test of a suite an empty stack. @param version By default, the bundled server, which has version 18. */
  static use(version?: 15): DatabaseStack {
    const stack = new DatabaseStack();
    const stops: (() => Promise<void>)[] = [];
    before(async function () {
      const programs =
        version && (await skipIfUnavailable(this, "postgres-15", copyInstallation("postgres-15")));
      if (programs) stops.unshift(programs.remove);
      stack.postgres = await startLocalPostgres(programs ? { installation: programs.bin } : {});
      stops.unshift(() => stack.postgres.stop());
      stack.#cluster = await TestCluster.start();
      stops.unshift(() => stack.#cluster.issuer.plane.stop());
      stack.#executor = await simulatedExecutor();
      stops.unshift(() => stack.#executor.stop());
      await query(
        stack.postgres,
        "CREATE ROLE limited LOGIN CREATEDB CREATEROLE PASSWORD 'limited-password'",
      );
    });
    beforeEach(() => stack.reset());
    after(async () => {
      for (const stop of stops) await stop();
    });
    return stack;
  }

  get cluster(): TestCluster {
    return this.#cluster;
  }

  /** Starts another stack. The databases stay, so it has another name: a stack stops for the data that it has retained. */
  async reset(): Promise<void> {
    await this.#cluster.clear();
    this.#stack = await this.#executor.createStack(`staging-${++this.#stacks}`);
    this.environment = { ...this.postgres.environment, PGUSER: "limited", PGPASSWORD: "limited-password" };
  }

  /** A second stack, on the same server and in the same namespace. */
  async sibling(): Promise<DatabaseStack> {
    const other = Object.assign(new DatabaseStack(), {
      environment: this.environment,
      postgres: this.postgres,
    });
    other.#cluster = this.#cluster;
    other.#stack = await this.#executor.createStack(`staging-${++this.#stacks}`);
    return other;
  }

  run(program: readonly Declaration[], options: Partial<Invocation> = {}): Promise<Result> {
    const { environment, typedDriver } = this;
    const { host, port } = this.postgres;
    const { PGUSER: user, PGPASSWORD: password } = environment;
    const source = typedDriver
      ? { postgres: { host, port, user, password, sslMode: "disable", ...typedDriver } }
      : { contract: "deployment.v1alpha1", command: ["deployment-driver-postgres"], environment };
    const args = { ...source, firstRetryDelayMilliseconds: 1 };
    return this.#stack.run({
      command: "up",
      program: [{ type: "Driver", name: "postgres", args }, ...program],
      variables: this.#cluster.variables,
      ...options,
    });
  }

  async succeed(...args: Parameters<DatabaseStack["run"]>): Promise<string> {
    const { status, output } = await this.run(...args);
    assert.equal(status, "succeeded", output);
    return output;
  }

  async fail(...args: Parameters<DatabaseStack["run"]>): Promise<string> {
    const { status, output } = await this.run(...args);
    assert.equal(status, "failed", output);
    return output;
  }

  state(): ReturnType<StackExecutor["state"]> {
    return this.#stack.state();
  }

  /** A client for fake workloads, whose Pods need the ServiceAccount that this creates. */
  async client(): Promise<KubernetesClient> {
    const { issuer } = this.#cluster;
    await issuer.send("POST", "/api/v1/namespaces/staging/serviceaccounts", {
      metadata: { name: "default" },
    });
    return new RunContext().clusters.connect({ kubeconfig: issuer.plane.kubeconfig });
  }

  /** Returns a function that imports the present state. */
  backUp(): () => Promise<void> {
    return this.#stack.backUp();
  }

  async secret(name = "orders"): Promise<DatabaseEnvironment> {
    return (
      (await this.#cluster.secrets()).get(`staging/${name}`) ?? assert.fail(`There is no Secret ${name}.`)
    );
  }

  /** Writes a row as the application. @returns The name of its database. */
  async fill(): Promise<string> {
    const secret = await this.secret();
    await queryAs(secret, "CREATE TABLE items AS SELECT 'tea' AS item");
    return String(secret["PGDATABASE"]);
  }

  /** Lets the role of an access see one of three rows in table `t`. @returns That role. */
  async restrict(secretName: string): Promise<string> {
    const { DATABASE_ROLE: role = "" } = await this.secret(secretName);
    await queryAs(
      await this.secret(),
      `CREATE TABLE t AS SELECT generate_series(1, 3) AS n; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
       CREATE POLICY everyone ON t USING (true); CREATE POLICY one ON t AS RESTRICTIVE TO "${role}" USING (n = 1)`,
    );
    return role;
  }

  /** The settings that the application sees. Fails unless it also sees the row of {@link fill}. */
  async settings(): Promise<{ limit: number; extensions: string[] }> {
    const [row] = await queryAs(
      await this.secret(),
      `SELECT datconnlimit AS limit,
        ARRAY(SELECT extname::text FROM pg_extension WHERE extname <> 'plpgsql' ORDER BY 1) AS extensions
        FROM items, pg_database WHERE datname = current_database()`,
    );
    assert.ok(row);
    return row as { limit: number; extensions: string[] };
  }

  /** The ownership record of one of the driver's databases. */
  async recordOf(database: string): Promise<{ owner: string; parameters: object }> {
    const [row] = await query(
      this.postgres,
      `SELECT shobj_description(datdba, 'pg_authid')::json AS record FROM pg_database WHERE datname = '${database}'`,
    );
    return (row as { record: { owner: string; parameters: object } }).record;
  }

  async exists(database: string): Promise<boolean> {
    return (await query(this.postgres, `SELECT 1 FROM pg_database WHERE datname = '${database}'`)).length > 0;
  }
}
