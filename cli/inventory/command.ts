import type { Command } from "../command";
import { exitCodes } from "../exit-codes";
import { readClusterConfig } from "../exported-state";
import { limitsText, maxStackMiB } from "../input";
import { oneLine, printable } from "../printable";
import { adoptBuckets } from "./adopt";
import { readInventoryArguments } from "./arguments";
import { withClusterStore } from "./cluster";
import { readCluster } from "./cluster-objects";
import { list } from "./list";
import { readStates } from "./read-states";
import { publicInputs, requireStoreAddress, selectDriver } from "./stack-driver";
import { withStore } from "./store";

const help = `Usage: pulumi-cosi inventory [--stack <name> | --state <file>...] [--claims] [--json]
       pulumi-cosi inventory --adopt <bucket>... --out <folder>

List the buckets and accounts of an S3 store, or generate a program that adopts buckets.
It changes no bucket or account and prints no secrets. In a project's folder, it reads the
stack's state from Pulumi.

Examples:
  pulumi-cosi inventory
  pulumi-cosi inventory --claims
  pulumi-cosi inventory --state dev.json prod.json --json
  pulumi-cosi inventory --adopt photos logs --out adopted

Options:
  --stack <name>        The stack (default: the current one)
  --state <file>...     Output of pulumi stack export, or - for standard input
  --driver <name>       The Driver whose store to list, if the states use several
  --claims              Also read the claims and accesses of the stack's cluster, or of the
                        one that --kubeconfig or --context names. Show each bucket's class,
                        size and quota, and each key's rights on its first bucket
  --json                Print JSON instead of tables
  --adopt <bucket>...   Write a program that adopts these buckets with their current settings
  --out <folder>        Folder for that program. It must not contain another project
  -h, --help            Show this help

Statuses:
  managed       In one of the given states
  orphaned      Created by one of those stacks, but no longer in its state
  other-stack   Created by another stack, or by one that was destroyed
  foreign       Not created by a stack through the bundled driver

Further statuses with --claims:
  claimed       Used by a Bucket, a claim or an access in the cluster
  in-use        A bucket without a claim, which one of the driver's keys can still reach
  unclaimed     Created by this driver for no stack, and used by nothing in that cluster
                or in the given states. Another cluster may still use it

The store and the source of its credentials come from the states' Driver with s3.
Without one, or if S3_DRIVER_S3_ENDPOINT is set, the variables of cosi-driver-s3 apply:
  S3_DRIVER_S3_ENDPOINT                            The store's address. Omit it for Amazon S3
  AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY         The administrator's key
  AWS_REGION                                       Required for Amazon S3 (default: us-east-1, or garage)
  S3_DRIVER_ADMIN_ENDPOINT, S3_DRIVER_ADMIN_TOKEN  For Garage, instead of the keys

For a store inside a cluster, these replace the variables:
  --service <namespace>/<name>:<port>   Reach it through the API server. Prefix https:// for TLS
  --admin-port <port>                   The port of Garage's admin API
  --cluster-domain <domain>             Appended to <name>.<namespace>.svc
  --secret <namespace>/<name>:<keys>    The administrator's Secret, with keys such as rootUser,rootPassword
                                        For Garage, the one key of the admin token
  --kubeconfig <file>, --context <name>

${limitsText(maxStackMiB)}
Exit codes: 0 success, 1 the list is incomplete, 2 invalid arguments or variables, 3 the command failed.
`;

/** `pulumi-cosi inventory`. */
export const command: Command = {
  run: async (args, terminal) => {
    const options = readInventoryArguments(args);
    if (options.help) {
      terminal.out(help);
      return exitCodes.ok;
    }
    const states = await readStates(options, terminal);
    const warn = (text: string) => {
      terminal.err(`warning: ${printable(oneLine(text))}\n`);
    };
    states.warnings.forEach(warn);
    const driver = selectDriver(states.drivers, options, terminal.environment);
    if (driver === undefined) requireStoreAddress(options, terminal.environment);
    const cluster = driver ? publicInputs(driver) : options.cluster;
    const usesCluster = (driver?.s3.service ?? driver?.s3.credentialsFromSecret) !== undefined;
    const needsConfig = states.isFromPulumi && (usesCluster || options.claims !== undefined);
    const config = needsConfig ? await readClusterConfig(options.stack, terminal) : {};
    const { claims } = options;
    const readClaims = claims && (() => readCluster(claims, states, config, warn));
    return withClusterStore(cluster, driver && { ...driver, config }, terminal, (environment) =>
      withStore(environment, terminal.interrupt, warn, async (store) => {
        if (options.adopt === undefined)
          return list(store, states, { json: options.json, readClaims }, terminal, warn);
        terminal.out(
          await adoptBuckets(
            store,
            states,
            { ...options.adopt, cluster },
            { ...terminal, environment },
            warn,
          ),
        );
        return exitCodes.ok;
      }),
    );
  },
};
