// Sequences for two accesses whose logins create objects in one schema. One of them has a row policy, and changes its mode.
import assert from "node:assert/strict";
import fc from "fast-check";
import { postgresDriverName } from "../../../../provider/contracts/driver-name";
import { fieldAt } from "../../../../provider/kubernetes/fields";
import { decodeState } from "../../../../provider/pulumi/state-properties";
import { usesPostgres19 } from "../../../../tools/setup/required-tools";
import { coreAt } from "../../../integration/drivers/postgres/fixture";
import { createTables, queryAs, statementsIn, type DatabaseEnvironment } from "../../drivers/postgres-query";
import type { Declaration } from "../executors/executor";
import { appDatabase, DatabaseStack } from "./database-stack";
import { checkRights, connected, createObjects, hasSessionRole, lendersOf, rightsOf } from "./login-rights";
import type { Login, Mode, Objects } from "./login-rights";
import { samples } from "../../samples";

const accessModes = { connect: "connect", readonly: "ro", readwrite: "rw", admin: "admin" } as const;

const step = fc.record({
  /** `return` changes to the first mode. A change to the present mode is a rotation. */
  edit: fc.constantFrom("rotate", "rotate", "rotate", "return", "connect", "readonly", "readwrite", "admin"),
  overlaps: fc.boolean(),
  rotatesOther: fc.boolean(),
  /** `declared` sets `ownsDatabase`. `changed` gives the database to the admin role by hand, for this step. */
  owner: fc.constantFrom("usual", "usual", "declared", "changed"),
  /** The first three interrupt the grant, and the command is then repeated. */
  run: fc.constantFrom("outage", "lost-reply", "kill", "refresh", "plain"),
});

const rotationSequences = fc.record({
  first: fc.constantFrom("connect", "readonly", "readwrite"),
  /** True declares an `AppDatabaseAccess`, and false a `DeploymentAccess` with its defaults. */
  hasStableRole: fc.boolean(),
  policyNames: fc.constantFrom("login", "group", "roleName"),
  steps: fc.array(step, { minLength: 5, maxLength: 5 }),
});

export type RotationSequence = typeof rotationSequences extends fc.Arbitrary<infer T> ? T : never;

export function sampleRotationSequences(seed: number, defaultCount: number): RotationSequence[] {
  const numRuns = Number(process.env["PULUMI_COSI_TEST_DATABASE_SEQUENCES"] ?? defaultCount);
  return samples(rotationSequences, seed, numRuns);
}

/** Declares one test for each sequence. */
export function describeRotations(wanted: 15 | 18, sequences: readonly RotationSequence[]): void {
  const version = wanted === 18 && usesPostgres19(process.env) ? 19 : wanted;
  describe(`logins that create objects, on PostgreSQL ${version} without a superuser`, function () {
    this.timeout(300_000);
    const stack = DatabaseStack.use(version === 15 ? version : undefined);
    for (const [index, sequence] of sequences.entries()) {
      const { first, hasStableRole, policyNames, steps } = sequence;
      const edits = steps.map(
        ({ edit, overlaps, owner, run }) =>
          `${edit}${overlaps ? " with overlap" : ""} (${run}, ${owner} owner)`,
      );
      const start = `${first}${hasStableRole ? " with a stable role" : ""}, policy for the ${policyNames}`;
      it(`${index}: ${start}: ${edits.join("; ")}`, () => new Rotations(stack, sequence).run(version));
    }
  });
}

class Rotations {
  readonly #logins: Login[] = [];
  readonly #objects: Objects[] = [];
  readonly #declared: Record<"app" | "other", { mode: Mode; period: number; trigger: number }>;
  #overlaps = false;
  #owner: RotationSequence["steps"][number]["owner"] = "usual";

  constructor(
    private readonly stack: DatabaseStack,
    private readonly sequence: RotationSequence,
  ) {
    const start = { mode: sequence.first, period: 0, trigger: 0 };
    this.#declared = { app: { ...start }, other: { ...start } };
  }

  async run(version: number): Promise<void> {
    const { stack, sequence } = this;
    const quick = { skipPreview: true };
    await stack.succeed(this.#program(), quick);
    await this.#addLogins();
    await this.#migrate(version);
    await this.#verify([...this.#logins]);
    const { app, other } = this.#declared;
    for (const { edit, overlaps, rotatesOther, owner, run } of sequence.steps) {
      const mode = edit === "rotate" ? app.mode : edit === "return" ? sequence.first : edit;
      if (mode === app.mode) app.trigger++;
      else Object.assign(app, { mode, period: app.period + 1 });
      if (rotatesOther) other.trigger++;
      this.#overlaps = overlaps;
      this.#owner = owner;
      if (owner === "changed") await this.#changeOwner();
      if (run === "kill" || run === "outage" || run === "lost-reply") {
        const fault = run === "kill" ? { killAfter: 1 } : { outage: { at: 1, losesReply: run !== "outage" } };
        const { status, output } = await stack.run(this.#program(), { ...quick, ...fault });
        assert.equal(status, run === "kill" ? "killed" : "failed", output);
      }
      const output = await stack.succeed(this.#program(), { ...quick, refresh: run === "refresh" });
      // A change to `admin` copies, and reports, the membership in a stable role that a policy names.
      assert.doesNotMatch(output, /membership in "(deployment-(?!access-)|app-|other-)/);
      const wereValid = this.#logins.map((login) => ({ ...login }));
      const added = await this.#addLogins();
      for (const login of added) {
        this.#checkWarning(login, output);
        const isNamed = output.includes(`login "${login.env["PGUSER"]}" has rights only through`);
        assert.equal(isNamed, lendersOf(login, wereValid).length > 0, output);
      }
      await this.#verify(added);
    }
    await stack.succeed([], { ...quick, command: "destroy" });
    const database = this.#current("app").env["PGDATABASE"] ?? "";
    const records = `SELECT description FROM pg_shdescription WHERE description LIKE '%"${database}"%'`;
    assert.deepEqual(await queryAs(stack.environment, records, "postgres"), []);
  }

  #program(): Declaration[] {
    const { hasStableRole } = this.sequence;
    const driver = { $resource: "postgres" };
    const existingDeploymentId = { $resource: "orders", output: "deploymentId" };
    const accesses = Object.entries(this.#declared).map(([name, { mode, trigger }]) => {
      const rotation = { trigger, overlapHours: this.#overlaps ? 1 : 0 };
      const [type, args] = hasStableRole
        ? ["AppDatabaseAccess", { database: { $resource: "orders" }, accessMode: accessModes[mode] }]
        : ["DeploymentAccess", { deployment: { $resource: "adopted" }, parameters: { mode } }];
      return { type, name, args: { ...args, rotation } };
    });
    return [
      appDatabase({
        deletionPolicy: "Delete",
        dropOnDelete: true,
        ...(this.#owner === "declared" && { ownsDatabase: true }),
      }),
      ...(hasStableRole
        ? []
        : [{ type: "Deployment", name: "adopted", args: { driver, existingDeploymentId } }]),
      ...accesses,
    ];
  }

  #current(access: string): Login {
    return this.#logins.findLast((login) => login.access === access) ?? assert.fail(access);
  }

  /** Records the result of an update. @returns The new logins. */
  async #addLogins(): Promise<Login[]> {
    const { hasStableRole } = this.sequence;
    const known = this.#logins.length;
    for (const [access, { mode, period }] of Object.entries(this.#declared)) {
      const env = hasStableRole ? await this.stack.secret(access) : await this.#credentialsOf(access);
      if (this.#logins.some((login) => login.env["PGUSER"] === env["PGUSER"])) continue;
      const [index, isRestricted] = [this.#logins.length, access === "app"];
      this.#logins.push({ index, access, mode, period, hasStableRole, env, isRestricted, isRevoked: false });
    }
    for (const login of this.#logins)
      login.isRevoked ||= !this.#overlaps && login !== this.#current(login.access);
    return this.#logins.slice(known);
  }

  async #credentialsOf(access: string): Promise<DatabaseEnvironment> {
    const entry = (await this.stack.state()).find(({ urn }) => urn.endsWith(`DeploymentAccess::${access}`));
    return fieldAt(decodeState(entry?.outputs ?? {}), "credentials", "postgres") as DatabaseEnvironment;
  }

  /** Prepares the schema as the manual says. Without stable roles, only PUBLIC can keep it. */
  async #migrate(version: number): Promise<void> {
    const { stack, sequence } = this;
    const [role, otherRole] = ["app", "other"].map((access) => this.#current(access).env["DATABASE_ROLE"]);
    const [{ user, major }] = (await queryAs(
      this.#current("app").env,
      "SELECT current_user AS user, current_setting('server_version_num')::int / 10000 AS major",
    )) as [{ user: string; major: number }];
    assert.equal(major, version);
    const group = `group of ${user.slice(-20)}`;
    if (sequence.policyNames === "group")
      await queryAs(stack.environment, `CREATE ROLE "${group}" ROLE "${user}"`, "postgres");
    const named = { login: user, group, roleName: role ?? user }[sequence.policyNames];
    await queryAs(
      await stack.secret(),
      `CREATE SCHEMA app; GRANT USAGE, CREATE ON SCHEMA app TO ${role === undefined ? "PUBLIC" : `"${role}", "${otherRole}"`};
       CREATE TABLE app.private AS SELECT 1 AS n;
       CREATE TABLE app.guarded AS SELECT generate_series(1, 3) AS n; GRANT SELECT ON app.guarded TO PUBLIC;
       ALTER TABLE app.guarded ENABLE ROW LEVEL SECURITY; CREATE POLICY everyone ON app.guarded USING (true);
       CREATE POLICY one ON app.guarded AS RESTRICTIVE TO "${named}" USING (n = 1)`,
    );
    // More than one transaction of a revoke moves.
    await queryAs(this.#current("app").env, createTables("app.many", 60));
  }

  async #changeOwner(): Promise<void> {
    const secret = await this.stack.secret();
    const [{ role }] = (await queryAs(secret, "SELECT current_user AS role")) as [{ role: string }];
    const change = `ALTER DATABASE "${secret["PGDATABASE"]}" OWNER TO "${role}"`;
    await queryAs(this.stack.environment, change, "postgres");
  }

  /** The update names a new login if, and only if, it has lost tables of its access. */
  #checkWarning(login: Login, output: string): void {
    const lost = this.#objects.filter((objects) => {
      const { reads, alters } = rightsOf(login, objects);
      return objects.creator.access === login.access && !(login.mode === "readonly" ? reads : alters);
    });
    const isNamed = new RegExp(`login "${login.env["PGUSER"]}" (cannot|has no)`).test(output);
    if (login.mode === "admin" || lost.length === 0) assert.ok(!isNamed, output);
    // The tables of a session role return with its mode.
    else if (lost.some(({ creator }) => !hasSessionRole(creator))) assert.ok(isNamed, output);
  }

  /** Each valid login of `app` creates more objects, also an old one during its overlap. */
  async #verify(added: readonly Login[]): Promise<void> {
    const grants = added.map(
      ({ index, env }) => `CREATE FUNCTION app.lent${index}() RETURNS int RETURN 1;
        REVOKE EXECUTE ON FUNCTION app.lent${index} FROM PUBLIC; GRANT EXECUTE ON FUNCTION app.lent${index} TO "${env["PGUSER"]}"`,
    );
    await queryAs(await this.stack.secret(), grants.join("; "));
    const valid = this.#logins.filter(({ isRevoked }) => !isRevoked);
    for (const login of valid) {
      if (login.access === "other" && this.#objects.some(({ creator }) => creator === login)) continue;
      await connected(login.env, (client) => createObjects(client, login, this.#objects));
    }
    const database = {
      logins: this.#logins,
      objects: this.#objects,
      isOwnedByAdmins: this.#owner !== "usual",
    };
    for (const login of valid) await connected(login.env, (client) => checkRights(client, login, database));
    for (const { env } of this.#logins.filter(({ isRevoked }) => isRevoked)) {
      await assert.rejects(queryAs(env, "SELECT"), { code: "28P01" });
      const role = `SELECT FROM pg_roles WHERE rolname = '${env["PGUSER"]}'`;
      assert.deepEqual(await queryAs(this.stack.environment, role, "postgres"), []);
    }

    // As `status` asks.
    const { checks } = coreAt({ ...this.stack.environment, POSTGRES_DRIVER_NAME: postgresDriverName });
    const { PGDATABASE: bucketId = "", PGUSER: id = "", PGPASSWORD: secret = "" } = this.#current("app").env;
    const account = { bucketId, accountId: id, additionalBuckets: [] };
    const { key, rights, extras } = await checks.inspect(account, { id, secret }, "search");
    const expected = [
      ...(this.#owner === "changed" ? ["owner"] : []),
      ...(lendersOf(this.#current("app"), this.#logins).length > 0 ? ["borrowed"] : []),
    ];
    assert.deepEqual(
      [key, rights, extras?.found.map(({ kind }) => kind), extras?.unchecked],
      ["works", { extra: [], lost: [] }, expected, []],
    );
    if (this.#owner === "changed")
      await queryAs(this.stack.environment, statementsIn(extras?.found[0]?.remedy), "postgres");
  }
}
