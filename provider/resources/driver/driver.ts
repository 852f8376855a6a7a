import * as pulumi from "@pulumi/pulumi";
import { contractNames, type ContractName } from "../../contracts/contract";
import { contractTraits, type ContractTraits } from "../../contracts/traits";
import { defaultContract, defaultTimeouts } from "../../driver/settings";
import { derive } from "../../pulumi/derive";
import { DynamicResource } from "../../pulumi/resource";
import { isSecretInput } from "../../pulumi/secret-input";
import { select } from "../../util/select";
import { isRecord, withoutNulls } from "../../util/values";
import { requireArguments } from "../../pulumi/inputs/arguments";
import { guardLimits } from "../../pulumi/inputs/missing-outputs";
import { stopInput } from "../../pulumi/program-stop";
import type { DriverPodArgs } from "./driver-pod";
import type { DriverTls } from "./driver-tls";
import { DriverClusters, withoutKubernetesProvider } from "./store-provider";
import { hasPlainAddresses, hasPlainUser, hasSecretServerAddress } from "./plain-addresses";
import type { PostgresServerArgs } from "./postgres-server";
import type { S3StoreArgs } from "./s3-store";
import { mapInput, withSecretCredentials, withSecretKey, withSecretKubeconfig } from "./secret-settings";
import { announceSettings } from "./settings-notice-resource";

/** References include only the timeouts that the program sets. */
const timeouts = [
  "connectTimeoutSeconds",
  "callTimeoutSeconds",
  "retryBudgetSeconds",
  "firstRetryDelayMilliseconds",
] as const;

/** Connection settings of a {@link Driver}. */
export interface DriverArgs {
  /**
   * Starts the bundled `cosi-driver-s3` for this store: Amazon S3, MinIO, Garage, Ceph RGW or SeaweedFS. The driver inherits no
   * store settings from the environment, so a program can use several stores. Cannot be combined with `endpoint` or `command`.
   *
   * @default none
   */
  s3?: pulumi.Input<S3StoreArgs>;
  /**
   * Starts the bundled `deployment-driver-postgres` for this server. The driver ignores the shell's `PG*` variables. Cannot be
   * combined with `s3`, `pod`, `endpoint` or `command`.
   *
   * @default none
   */
  postgres?: pulumi.Input<PostgresServerArgs>;
  /**
   * Reaches a driver in a Kubernetes Pod through the API server. Cannot be combined with `s3`, `endpoint` or `command`.
   *
   * @default none
   */
  pod?: pulumi.Input<DriverPodArgs>;
  /**
   * Address of a running driver. Either a socket such as `unix:///run/cosi/cosi.sock` (an absolute path of at most
   * 107 bytes, 103 on macOS, ending in `.sock`), or a host such as `dns:///cosi.example.com:443`, which requires
   * `tls`. Changing the endpoint replaces nothing.
   *
   * The contracts `cosi-2020-07` and `cosi-2020-02` also accept a loopback port without `tls`, such as
   * `localhost:9000`.
   *
   * @default The environment variable COSI_ENDPOINT (Deployment_ENDPOINT for `deployment.v1alpha1`), which is read
   * in each run and causes no diff. The two 2020 contracts have no default.
   */
  endpoint?: pulumi.Input<string>;
  /**
   * TLS settings for a `dns:///host:port` endpoint. Use `{}` if Node.js already trusts the driver's certificate.
   * Cannot be combined with `command`.
   *
   * @default No TLS.
   */
  tls?: pulumi.Input<DriverTls>;
  /**
   * Program and arguments of a driver to run as a child process, without a shell. Cannot be combined with
   * `endpoint`.
   *
   * The driver receives its socket in `COSI_ENDPOINT` (`Deployment_ENDPOINT` for `deployment.v1alpha1`) and in
   * place of `{endpoint}` in arguments and variables. `cosi-driver-s3` and `deployment-driver-postgres` are
   * bundled. Other programs without a slash are looked up in `node_modules/.bin`, then in PATH. The driver is
   * restarted up to 5 times and stopped at the end of the run.
   *
   * Secret arguments are encrypted in the state and masked in errors, but other local users can see them. Pass
   * secrets in `environment`.
   *
   * @default none
   */
  command?: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * Additional environment variables for `command`, `s3` or `postgres`. They are secret in the state and masked in the
   * driver's output and errors: values of 8 or more characters everywhere, and values of 4 to 7 characters as
   * whole words, except common ones (`true`, `info`, numbers of up to 5 digits). `up` and `preview` of a Node.js
   * program do not mask addresses, such as `PGHOST`, unless one of them is a secret.
   *
   * @default none
   */
  environment?: pulumi.Input<Record<string, pulumi.Input<string>>>;
  /**
   * The driver's wire protocol: `cosi.v1alpha1`, `cosi.v1alpha2` (Beta), `cosi-2020-07` or `cosi-2020-02` for buckets, and
   * `deployment.v1alpha1` or `database.v1alpha1` for {@link Deployment}. While resources use the Driver, it can change
   * only between the first two, or between the last two. Otherwise add a second Driver.
   *
   * @default "cosi.v1alpha1", or "deployment.v1alpha1" with `postgres`
   */
  contract?: pulumi.Input<ContractName>;
  /**
   * The name that the driver must report. Set it to accept a renamed driver. Required for the two 2020 contracts,
   * which have no identity RPC: `<provisioner-namespace>/<provisioner-name>` for `cosi-2020-07`, any name for
   * `cosi-2020-02`.
   *
   * @default The name that the driver reports at the first `up`.
   */
  driverName?: pulumi.Input<string>;
  /**
   * For the two 2020 contracts: the full path of an RPC that returns the driver's name, such as
   * `/cosi.v1alpha1.Identity/DriverGetInfo`. It is called once per connection and must return `driverName` (for
   * `cosi-2020-07`, the part after the slash).
   *
   * @default The name is not verified.
   */
  identityMethod?: pulumi.Input<string>;
  /**
   * Timeout for connecting to the driver and identifying it, in seconds. It also limits the waits for `service`,
   * `credentialsFromSecret` and `caFromSecret`.
   *
   * @default 30
   */
  connectTimeoutSeconds?: pulumi.Input<number>;
  /**
   * Deadline for one attempt of a call, in seconds.
   *
   * @default 60
   */
  callTimeoutSeconds?: pulumi.Input<number>;
  /**
   * Time in seconds, from a call's first attempt, after which no further attempt starts.
   *
   * @default 120
   */
  retryBudgetSeconds?: pulumi.Input<number>;
  /**
   * Delay before the first retry, in milliseconds. It doubles with each retry, up to 5 s, with ±20 % jitter.
   *
   * @default 200
   */
  firstRetryDelayMilliseconds?: pulumi.Input<number>;
  /**
   * Maximum number of calls in flight to the driver, for drivers that race when called in parallel.
   *
   * @default As many as Pulumi runs in parallel.
   */
  maxConcurrentCalls?: pulumi.Input<number>;
  /**
   * Lifts the contract's limits of 128 bytes per string and 4096 bytes per map, for a driver that documents larger
   * fields. Source: COSI specification, Size Limits.
   *
   * @default false
   */
  largeFields?: pulumi.Input<boolean>;
  /**
   * Tries each S3 key against the store after a grant, after a revoke and on refresh. No object is written. `false` turns
   * off every such request, also the trial of a key in `existingAccount` and that of a revoked database login.
   *
   * @default A key is tried only where a wrong result would otherwise go unnoticed.
   */
  verifyCredentials?: pulumi.Input<boolean>;
}

/**
 * A connection to a storage driver. `pulumi up` connects and records the driver's name. Changing the endpoint is
 * an update and never replaces a bucket.
 *
 * @example
 * ```ts
 * const store = new cosi.Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
 * ```
 */
export class Driver extends DynamicResource {
  /** The name that the driver reports. For the two 2020 contracts, the `driverName` input. */
  declare readonly driverName: pulumi.Output<string>;
  /** Random seed for the generated names of this driver's buckets and accounts. */
  declare readonly seed: pulumi.Output<string>;
  /**
   * Registered as an output only if `pod` or `service` may be set.
   *
   * @internal
   */
  declare readonly clusterUid?: pulumi.Output<string | null>;
  readonly #settings: pulumi.Inputs;
  /** Unlike `#settings`, it shows which variables the program has marked as secret. */
  readonly #given: DriverArgs;
  /** The seed, once the provider knows the declared settings. */
  readonly #announcedSeed: pulumi.Output<string>;

  /** @internal */
  static readonly __pulumiType = "pulumi-nodejs:dynamic/cosi:Driver";

  constructor(name: string, args: DriverArgs = {}, opts?: pulumi.CustomResourceOptions) {
    requireArguments("Driver", name, args);
    const guarded = guardLimits(`Driver ${name}`, args);
    const given = withoutNulls(guarded.args);
    const clusters = new DriverClusters(name, opts);
    const storeInput = (key: "s3" | "postgres") =>
      given[key] === undefined ? {} : { [key]: withSecretCredentials(clusters.store(key, given[key])) };
    const settings = {
      ...storeInput("s3"),
      ...storeInput("postgres"),
      ...(given.pod === undefined ? {} : { pod: withSecretKubeconfig(clusters.pod(given.pod)) }),
      endpoint: given.endpoint,
      tls: given.tls === undefined ? undefined : withSecretKey(given.tls),
      command: given.command,
      secretCommand: given.command === undefined ? undefined : isSecretInput(given.command),
      environment: given.environment === undefined ? undefined : pulumi.secret(given.environment),
      contract: given.contract ?? defaultContract(given),
      identityMethod: given.identityMethod,
      ...select(given, timeouts),
      maxConcurrentCalls: given.maxConcurrentCalls,
      largeFields: given.largeFields,
      ...select(given, ["verifyCredentials"]),
    };
    const store = given.s3 ?? given.postgres;
    const cluster = given.pod ?? mapInput(store, (known) => (isRecord(known) ? known["service"] : undefined));
    const outputs = { seed: undefined, ...(cluster === undefined ? {} : { clusterUid: undefined }) };
    const props = {
      ...outputs,
      ...defaultTimeouts,
      ...settings,
      driverName: given.driverName,
      logicalName: name,
      ...(guarded.stop && stopInput(guarded.stop)),
      ...clusters.conflictsInput(settings),
      ...(given.environment && {
        plainAddresses: hasPlainAddresses(given.environment),
        plainUser: hasPlainUser(given.environment),
      }),
    };
    // Only a store takes its cluster from a provider. With `pod`, the option must not be silently ignored.
    const options = store === undefined ? opts : withoutKubernetesProvider(opts);
    super("cosi", "Driver", "driver-resource/provider", name, props, options);
    // The input can resolve to undefined. The output is then absent, which every preview would treat as unknown.
    const clusterUid = mapInput(cluster, (known) => (isRecord(known) ? this.clusterUid : undefined));
    this.#given = given;
    this.#settings = cluster === undefined ? settings : { ...settings, clusterUid };
    // A failed input or registration reports its error where it is consumed.
    const announced = announceSettings(name, this, settings, opts ?? {}).catch(() => undefined);
    this.#announcedSeed = derive([this.seed, announced], ([seed]) => seed);
  }

  /**
   * Returns `undefined` unless the contract is a plain string.
   *
   * @internal
   */
  contractTraits(): ContractTraits | undefined {
    const contract: unknown = this.#settings["contract"];
    const known = contractNames.find((name) => name === contract);
    return known === undefined ? undefined : contractTraits[known];
  }

  /**
   * Whether the host or the port of a PostgreSQL server comes from a secret input.
   *
   * @internal
   */
  hasSecretAddress(part: "host" | "port"): Promise<true | undefined> {
    return hasSecretServerAddress(this.#given, part);
  }

  /**
   * The inputs of a `DriverReference`. The id is not stored. It distinguishes an update from a creation in
   * previews.
   *
   * @internal
   */
  reference(): pulumi.Inputs {
    return { ...this.#settings, driverName: this.driverName, seed: this.#announcedSeed, id: this.id };
  }
}
