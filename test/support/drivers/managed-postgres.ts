import { collectWarnings } from "../../../drivers/common/calls/call-warnings";
import type { Driver } from "../../../drivers/postgres/core/driver";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { environmentOf } from "../../../tools/local/postgres-access";
import { copyInstallation } from "../../../tools/local/postgres-installation";
import { PostgresAdmin, type Login } from "../../drivers/postgres/support/postgres-admin";
import { coreAt } from "../../integration/drivers/postgres/fixture";
import { skipIfUnavailable } from "../stores/start-or-skip";

export interface Account extends Login {
  readonly role: string;
  readonly lineage: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** Those of its grant. */
  readonly warnings: string;
}

/** An in-process driver whose administrator is no superuser, on a server with default settings. */
export class ManagedPostgres {
  superuser!: PostgresAdmin;
  driver!: Driver;
  database!: string;
  /** An `admin` login. */
  migrator!: Account;

  /** Gives each test of a suite a new database. */
  static use(version: 15 | 18): ManagedPostgres {
    const managed = new ManagedPostgres();
    const stops: (() => Promise<void>)[] = [];
    before(async function () {
      const programs =
        version === 15 && (await skipIfUnavailable(this, "postgres-15", copyInstallation("postgres-15")));
      if (programs) stops.unshift(programs.remove);
      const server = await startLocalPostgres(programs ? { installation: programs.bin } : {});
      stops.unshift(server.stop);
      managed.superuser = new PostgresAdmin(server);
      await managed.superuser.query("CREATE ROLE manager LOGIN PASSWORD 'own' CREATEDB CREATEROLE");
      managed.driver = coreAt(environmentOf({ ...server, user: "manager", password: "own" }));
    });
    beforeEach(async () => {
      managed.database = managed.superuser.name();
      await managed.driver.deployments.create(managed.database, new Map([["onDelete", "drop"]]));
      managed.migrator = await managed.grant({ mode: "admin" });
    });
    after(async () => {
      for (const stop of stops) await stop();
    });
    return managed;
  }

  get administrator(): Login {
    return { database: this.database, user: "manager", password: "own" };
  }

  async grant(
    parameters: Account["parameters"],
    old?: Account,
    user = this.superuser.name(),
  ): Promise<Account> {
    const { database } = this;
    const [lineage, warnings] = [old?.lineage ?? user, [] as string[]];
    const { password, role = "" } = await collectWarnings(warnings, () =>
      this.driver.accounts.grant(database, user, new Map(Object.entries(parameters)), undefined, { lineage }),
    );
    return { database, user, password, role, lineage, parameters, warnings: warnings.join("\n") };
  }

  /** @returns The warnings. */
  async revoke({ database, user }: Login): Promise<string> {
    const warnings: string[] = [];
    await collectWarnings(warnings, () => this.driver.accounts.revoke(database, user));
    return warnings.join("\n");
  }

  async rotate(old: Account, changes = {}): Promise<Account> {
    const next = await this.grant({ ...old.parameters, ...changes }, old);
    await this.revoke(old);
    return next;
  }

  /** What `status` finds beyond the login's own rights. */
  async extrasOf({ database: bucketId, user: id, password: secret }: Login) {
    const account = { bucketId, accountId: id, additionalBuckets: [] };
    return (await this.driver.checks.inspect(account, { id, secret }, "search")).extras?.found ?? [];
  }

  async heirs(): Promise<string[]> {
    return (await this.superuser.roles(this.database)).filter((name) => name.startsWith("deployment-heir-"));
  }
}
