import type { Driver } from "../../../../drivers/postgres/core/driver";
import { kindOf, reasonOf } from "../../../../drivers/postgres/core/server-error";
import type { Login } from "../../../drivers/postgres/support/postgres-admin";
import { Fixture } from "./fixture";

/** Returns `OK`, or the error's kind and reason. */
export async function outcome(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "OK",
    (error: unknown) => `${kindOf(error)}: ${reasonOf(error)}`,
  );
}

/** An in-process driver on a real server, with helpers that create test objects. */
export class CoreFixture {
  private constructor(
    readonly fixture: Fixture,
    readonly driver: Driver,
  ) {}

  static async start(): Promise<CoreFixture> {
    const fixture = await Fixture.start();
    return new CoreFixture(fixture, fixture.core());
  }

  async deployment(params: Readonly<Record<string, string>> = {}): Promise<string> {
    const name = this.fixture.admin.name();
    await this.driver.deployments.create(name, new Map(Object.entries(params)));
    return name;
  }

  /** Grants an account with a new name and returns its login. */
  async grant(database: string, params: Readonly<Record<string, string>> = {}): Promise<Login> {
    const { accountId, password } = await this.driver.accounts.grant(
      database,
      this.fixture.admin.name(),
      new Map(Object.entries(params)),
    );
    return { database, user: accountId, password };
  }

  revoke({ database, user }: Login): Promise<string> {
    return outcome(this.driver.accounts.revoke(database, user));
  }

  delete(database: string): Promise<string> {
    return outcome(this.driver.deployments.delete(database));
  }
}
