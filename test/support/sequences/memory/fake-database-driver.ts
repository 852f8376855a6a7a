import { randomUUID } from "node:crypto";
import type { Service } from "../../../../drivers/common/server/driver-server";
import {
  IdentityService,
  ProvisionerService,
  type IdentityServer,
  type ProvisionerServer,
} from "../../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";

/** A fake driver whose databases hold no data. Like the PostgreSQL driver, it sets a new password at every grant. */
export class FakeDatabaseDriver {
  static readonly command = "fake-database-driver";
  /** By role. */
  readonly passwords = new Map<string, string>();

  /** @param variables Further variables of every login. */
  constructor(private readonly variables: Readonly<Record<string, string>> = {}) {}

  readonly #identity: IdentityServer = {
    driverGetInfo(_call, done) {
      done(null, { name: "databases.example.com" });
    },
  };

  readonly #provisioner: ProvisionerServer = {
    driverCreateDeployment({ request }, done) {
      done(null, { deploymentId: request.name, deploymentInfo: undefined });
    },
    driverGetDeploymentStatus({ request: { deploymentId } }, done) {
      done(null, { deploymentId, deploymentStatus: { type: { $case: "ready", value: true } }, message: "" });
    },
    driverDeleteDeployment(_call, done) {
      done(null, {});
    },
    driverGrantDeploymentAccess: ({ request: { name, deploymentId, parameters } }, done) => {
      const password = randomUUID();
      this.passwords.set(name, password);
      const secrets = new Map([
        ...Object.entries(this.variables),
        ["PGUSER", name],
        ["PGPASSWORD", password],
        ["DATABASE_URL", `postgresql://${name}:${password}@db.invalid/${deploymentId}`],
      ]);
      if (parameters.has("stableRole")) secrets.set("DATABASE_ROLE", "stable");
      done(null, { accountId: name, credentials: new Map([["postgres", { secrets }]]) });
    },
    driverRevokeDeploymentAccess: ({ request }, done) => {
      this.passwords.delete(request.accountId);
      done(null, {});
    },
  };

  readonly services: readonly Service[] = [
    { definition: IdentityService, implementation: this.#identity },
    { definition: ProvisionerService, implementation: this.#provisioner },
  ];
}
