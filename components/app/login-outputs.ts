// The parts of a database login that Helm charts take as values. A chart with an unknown value renders nothing, so they
// stay known in the preview of a rotation, although the new credentials are unknown there.
import * as pulumi from "@pulumi/pulumi";
import { derive } from "../../provider/pulumi/derive";
import { unknownIfNull } from "../../provider/pulumi/sdk-workarounds";
import type { DeploymentAccess } from "../../provider/resources/deployment-access/deployment-access";
import type { Deployment } from "../../provider/resources/deployment/deployment";
import type { AppSecret } from "../../provider/resources/kubernetes/app-secret-resource";
import type { LoginAddress } from "../../provider/run/access-records";
import type { Publish } from "../kubernetes/public-outputs";
import type { DatabaseKeys } from "../secrets/database-keys";
import { knownOr } from "./app-secret";
import type { AppLogin } from "./app-workload";

/** The database of a login. */
export interface Database {
  readonly deployment: Deployment;
  readonly hasSecretName: Promise<true | undefined>;
}

interface Login {
  readonly database: Database;
  readonly access: DeploymentAccess;
  readonly secret: AppSecret;
  readonly keys: pulumi.Output<DatabaseKeys>;
}

/** The credentials are secret as a whole. Each of these outputs is secret only if it comes from a secret input. */
export function loginOutputs(
  { database, access, secret, keys }: Login,
  publish: Publish,
): Pick<AppLogin, "username" | "host" | "port" | "databaseName"> {
  const expected = expectedLogin(access, secret);
  const output = (variable: keyof LoginAddress | "PGUSER", isSecret?: Promise<true | undefined>) => {
    const granted = derive([keys], ([{ data }]) => data[variable] ?? "");
    const value = knownOr(granted, expected && derive([expected], ([login]) => login[variable]));
    const secrecy = isSecret?.then((yes) => yes && pulumi.secret(yes));
    return publish(derive([pulumi.unsecret(value), secrecy], ([known]) => known));
  };
  const driver = database.deployment.driverResource();
  return {
    username: output("PGUSER"),
    host: output("PGHOST", driver.hasSecretAddress("host")),
    port: output("PGPORT", driver.hasSecretAddress("port")),
    databaseName: output("PGDATABASE", database.hasSecretName),
  };
}

/**
 * The login to show in a preview that replaces or updates the access. The Secret's `check` supplies the stored address
 * if it is expected to stay, and the access's `check` has named the account. Outside a preview, returns `undefined`.
 */
function expectedLogin(access: DeploymentAccess, { __address: address }: AppSecret) {
  if (address === undefined) return undefined;
  return unknownIfNull(
    derive([address, access.name], ([stored, PGUSER]) =>
      typeof stored === "object" && "PGHOST" in stored ? { ...stored, PGUSER } : null,
    ),
  );
}
