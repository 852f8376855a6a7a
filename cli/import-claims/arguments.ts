import { parseEndpoint } from "../../provider/driver/connect/endpoint";
import { errorText } from "../../provider/util/error-text";
import { UsageError, parseFlags } from "../usage-error";

/** The arguments of the program's Driver. */
export type ImportedDriver = BundledDriver | RunningDriver;

interface BundledDriver {
  readonly s3: { readonly endpoint: string; readonly credentialsFromEnv: string };
}

interface RunningDriver {
  readonly endpoint: string;
  /** Enables TLS with Node's default CAs for a network endpoint. */
  readonly tls?: Readonly<Record<string, never>>;
  readonly driverName?: string;
}

export interface ImportArguments {
  readonly help: false;
  /** File with the claims. @default stdin */
  readonly file: string | undefined;
  readonly objectBuckets: string | undefined;
  readonly storageClasses: string | undefined;
  /** Only import claims of these classes. Empty for all. */
  readonly classes: readonly string[];
  /** `undefined` in controller mode. */
  readonly driver: ImportedDriver | undefined;
  readonly folder: string;
  /** `--to v1alpha2`: write the objects of an upgraded cluster instead of a program. */
  readonly isMove: boolean;
}

const flags = {
  to: { type: "string" },
  mode: { type: "string" },
  endpoint: { type: "string" },
  "driver-name": { type: "string" },
  out: { type: "string" },
  "object-buckets": { type: "string" },
  "storage-classes": { type: "string" },
  class: { type: "string", multiple: true },
  help: { type: "boolean", short: "h", default: false },
} as const;

/** @throws UsageError */
export function readImportArguments(args: readonly string[]): ImportArguments | { readonly help: true } {
  const { values, positionals } = parseFlags({ args, options: flags, allowPositionals: true });
  if (values.help) return { help: true };
  const [file, ...more] = positionals;
  const [second] = more;
  if (second !== undefined) {
    throw new UsageError(
      `${JSON.stringify(second)} is a second input file. Pass other lists with --object-buckets and --storage-classes.`,
    );
  }
  const { out = "" } = values;
  if (out === "") throw new UsageError("--out is required, for example --out claims.");
  const isMove = values.to !== undefined;
  if (isMove) requireMoveFlags(values);
  return {
    help: false,
    isMove,
    file: file === "-" ? undefined : file,
    objectBuckets: values["object-buckets"],
    storageClasses: values["storage-classes"],
    classes: values.class ?? [],
    driver: isMove ? undefined : parseDriver(values.mode ?? "direct", values.endpoint, values["driver-name"]),
    folder: out,
  };
}

/** The upgrade deletes every claim, so a move selects none. */
function requireMoveFlags({ to, ...others }: { readonly to?: string }): void {
  if (to !== "v1alpha2") throw new UsageError(`--to is ${JSON.stringify(to)}. Use v1alpha2.`);
  const other = Object.keys(others).find((flag) => flag !== "out" && flag !== "help");
  if (other !== undefined) throw new UsageError(`--${other} cannot be used with --to.`);
}

function parseDriver(
  mode: string,
  address: string | undefined,
  driverName: string | undefined,
): ImportedDriver | undefined {
  if (mode === "controller") {
    if (address === undefined && driverName === undefined) return undefined;
    throw new UsageError("--endpoint and --driver-name cannot be used with --mode controller.");
  }
  if (mode !== "direct") throw new UsageError(`--mode is ${JSON.stringify(mode)}. Use direct or controller.`);
  if (address === undefined) {
    throw new UsageError(
      "--endpoint is required in direct mode. Pass the store's address, such as --endpoint https://s3.example.com, " +
        "or that of a running COSI driver, such as unix:///path/driver.sock.",
    );
  }
  if (/^https?:/i.test(address)) return bundledDriver(address, driverName);
  try {
    const { kind } = parseEndpoint(address);
    return {
      endpoint: address,
      ...(kind === "network" ? { tls: {} } : {}),
      ...(driverName === undefined ? {} : { driverName }),
    };
  } catch (error) {
    throw new UsageError(errorText(error));
  }
}

function bundledDriver(address: string, driverName: string | undefined): BundledDriver {
  if (driverName !== undefined) throw new UsageError("--driver-name cannot be used with a store's address.");
  const url = URL.parse(address);
  // The address is not quoted, because it may contain a password.
  if (url === null || url.href !== `${url.origin}/`)
    throw new UsageError("--endpoint must be a URL of the form https://host[:port] or http://host[:port].");
  return { s3: { endpoint: url.origin, credentialsFromEnv: "STORE" } };
}
