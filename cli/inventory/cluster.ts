// The flags for a store inside a cluster, which mirror `s3.service` and `s3.credentialsFromSecret`.
import * as path from "node:path";
import { type Environment, optional } from "../../drivers/common/environment";
import { ConnectFailure } from "../../provider/driver/connect/connect-failure";
import { s3Environment } from "../../provider/driver/process/s3-environment";
import { findRoute, readAdministrator, readCaBundle } from "../../provider/driver/store-cluster";
import {
  clusterInputProblems,
  defaultRegion,
  hasAdminApi,
  s3Variables,
  type S3Secret,
  type S3Service,
  type S3Settings,
} from "../../provider/driver/s3-settings";
import { ClusterPool } from "../../provider/kubernetes/cluster-pool";
import { render } from "../../provider/util/errors";
import { Logger } from "../../provider/util/logger";
import type { Terminal } from "../command";
import { InputError } from "../input";
import { printable } from "../printable";
import { UsageError } from "../usage-error";
import type { ClusterChoice } from "./cluster-objects";
import type { StackDriver } from "./stack-driver";

export const clusterFlags = {
  service: { type: "string" },
  "admin-port": { type: "string" },
  "cluster-domain": { type: "string" },
  secret: { type: "string" },
  kubeconfig: { type: "string" },
  context: { type: "string" },
} as const;

type Flags = Readonly<Partial<Record<keyof typeof clusterFlags, string>>>;

export type ClusterInputs = Pick<
  S3Settings,
  "service" | "credentialsFromSecret" | "credentialsFromEnv" | "caFromSecret"
>;

const flagNames = {
  service: "--service",
  port: "the port in --service",
  adminPort: "--admin-port",
  secret: "--secret",
};

/** Nothing is being deployed, so a wrong name should fail soon. */
const connectTimeoutSeconds = 3;

export function readClusterChoice({ kubeconfig, context }: Flags): ClusterChoice {
  // A generated program runs in another folder.
  return { kubeconfig: kubeconfig && path.resolve(kubeconfig), context };
}

/** @throws UsageError */
export function readClusterFlags(flags: Flags): ClusterInputs {
  const { service, secret } = flags;
  for (const flag of ["admin-port", "cluster-domain"] as const) {
    if (flag in flags && service === undefined) throw new UsageError(`--${flag} requires --service.`);
  }
  const cluster = readClusterChoice(flags);
  const inputs = {
    ...(service !== undefined && { service: { ...parseService(service, flags), ...cluster } }),
    ...(secret !== undefined && {
      credentialsFromSecret: { ...parseSecret(secret), ...(service === undefined && cluster) },
    }),
  };
  const [problem] = clusterInputProblems(inputs);
  if (problem === undefined) return inputs;
  const [input, field = ""] = problem.input.split(".");
  throw new UsageError(
    `The ${field} for ${input === "service" ? "--service" : "--secret"} ${problem.reason}.`,
  );
}

function parseService(
  text: string,
  { "admin-port": adminPort, "cluster-domain": clusterDomain }: Flags,
): S3Service {
  const [, scheme, namespace = "", name = "", port] =
    /^(?:(\w+):\/\/)?([^/:]+)\/([^/:]+):([^/:]+)$/.exec(text) ?? [];
  if (port === undefined)
    throw new UsageError("--service must be <namespace>/<name>:<port>, such as storage/minio:9000.");
  const portOf = (value: string) => (/^\d+$/.test(value) ? Number(value) : value);
  return {
    namespace,
    name,
    port: portOf(port),
    adminPort: adminPort && portOf(adminPort),
    scheme,
    clusterDomain,
  };
}

function parseSecret(text: string): S3Secret {
  const [, namespace = "", name, first, second] =
    /^([^/:]+)\/([^/:]+)(?::([^,]+)(?:,([^,]+))?)?$/.exec(text) ?? [];
  if (name === undefined)
    throw new UsageError(
      "--secret must be <namespace>/<name>:<keys>, such as storage/minio:rootUser,rootPassword.",
    );
  const keys =
    second === undefined ? { adminTokenKey: first } : { accessKeyIdKey: first, secretAccessKeyKey: second };
  return { namespace, name, ...keys };
}

/** Runs a task with the driver's variables, in which a stack's Driver or the flags replace the store's address and credentials. */
export async function withClusterStore<T>(
  inputs: ClusterInputs,
  driver: StackDriver | undefined,
  { environment, err, interrupt }: Terminal,
  task: (environment: Environment) => Promise<T>,
): Promise<T> {
  const { service, credentialsFromSecret: secret } = inputs;
  if ((driver ?? service ?? secret) === undefined) return task(environment);
  const adminEndpoint = service ? undefined : optional(environment, s3Variables.adminEndpoint);
  const s3 = driver?.s3 ?? { ...inputs, ...(adminEndpoint !== undefined && { adminEndpoint }) };
  if (secret && hasAdminApi(s3) !== (secret.adminTokenKey !== undefined)) {
    throw new UsageError(
      "--secret takes the keys of the access key ID and the secret key. With Garage's admin API, it takes only that of the token.",
    );
  }
  const log = new Logger();
  log.redirect((line) => {
    err(`${printable(line)}\n`);
  });
  const pool = { log, clusters: new ClusterPool(log), cancelled: interrupt };
  pool.clusters.useStackConfig(driver?.config ?? {});
  try {
    const settings = { s3, clusterUid: service?.clusterUid ?? null, connectTimeoutSeconds };
    const names = driver ? undefined : flagNames;
    const route = await findRoute(pool, settings, names);
    const administrator = await readAdministrator(pool, settings, names);
    const caBundle = await readCaBundle(pool, settings);
    const variables = {
      ...environment,
      ...(driver && s3Environment({ ...s3, ...(caBundle !== undefined && { caBundle }) }, administrator)),
      ...driver?.environment,
    };
    if (administrator !== undefined) {
      for (const key of ["accessKeyId", "secretAccessKey", "sessionToken", "adminToken"] as const)
        variables[s3Variables[key]] = administrator[key];
    }
    if (route === undefined) return await task(variables);
    variables[s3Variables.region] ??= defaultRegion(s3);
    // The shell may have the addresses of another store.
    for (const key of ["adminEndpoint", "iamEndpoint"] as const) variables[s3Variables[key]] = undefined;
    return await route
      .during((folder) => task({ ...variables, ...route.variables(folder) }))
      .catch((error: unknown) => {
        throw error instanceof InputError ? (route.failure ?? error) : error;
      });
  } catch (error) {
    throw error instanceof ConnectFailure
      ? new InputError(`${error.message}. ${render(error.hint ?? "")}`)
      : error;
  }
}
