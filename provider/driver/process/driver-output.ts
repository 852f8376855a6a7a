import { invalidConfigStatus } from "../../contracts/driver-texts";
import { withInputNames } from "../s3-settings";
import type { SupervisedDriver } from "./supervised-driver";
import { withPostgresInputs } from "../postgres-settings";
import { credentialsAdvice } from "./credential-source";
import { postgresSource } from "./postgres-environment";
import { s3Source } from "./s3-environment";
import { commandOf, type ConnectionSettings } from "../settings";
import { exitStatus } from "./last-lines";

/** The output of a child driver, which is its only log. */
export interface DriverOutput {
  /** Masks the secrets that were passed to the driver. */
  readonly mask: (text: string) => string;
  /** Masked. Empty after the driver has exited. */
  readonly lastLines: () => Promise<readonly string[]>;
  /** Prepares the report of the driver's exit for the user. */
  readonly describeExit: (report: string) => string;
  /** The driver's errors are complete, and its log would only repeat them. */
  readonly hidesLog: boolean;
  /** What to do if the driver does not start, where the general advice does not apply. */
  readonly configurationAdvice?: string;
  /** Likewise, if the store rejects the driver's credentials. */
  readonly credentialsAdvice?: string | undefined;
  /** Rewrites an error about the driver's configuration in terms of the Driver's inputs. */
  readonly withInputNames?: (message: string) => string;
}

/** The bundled drivers and the variables that set their log levels. */
const logLevelVariables: ReadonlyMap<string | undefined, string> = new Map([
  ["cosi-driver-s3", "S3_DRIVER_LOG_LEVEL"],
  ["deployment-driver-postgres", "POSTGRES_DRIVER_LOG_LEVEL"],
]);

function hidesLog(settings: ConnectionSettings): boolean {
  const variable = logLevelVariables.get(commandOf(settings)?.[0]);
  return variable !== undefined && (settings.environment?.[variable] ?? process.env[variable]) !== "debug";
}

/** Removes the JSON log lines of a bundled driver, unless its log level is `debug`. */
export function withoutLogLines(text: string, settings: ConnectionSettings): string {
  return hidesLog(settings) ? text.replace(/(^|\n)\{"time":[^\n]*/g, "") : text;
}

export function outputOf(
  mask: DriverOutput["mask"],
  driver: SupervisedDriver,
  settings: ConnectionSettings,
): DriverOutput {
  const { s3, postgres } = settings;
  const source = postgres ? postgresSource(postgres) : s3 && s3Source(s3);
  const withPostgresNames = (text: string) => (postgres ? withPostgresInputs(text, postgres) : text);
  return {
    mask,
    describeExit: (report) => withPostgresNames(withCauseFirst(mask(withoutLogLines(report, settings)))),
    hidesLog: hidesLog(settings),
    ...(source && {
      configurationAdvice: `Correct the Driver's ${source.input} settings or credentials.`,
      credentialsAdvice: credentialsAdvice(source),
      withInputNames: s3 ? (message: string) => withInputNames(message, s3) : withPostgresNames,
    }),
    // Mask the joined lines, because a secret can span several.
    lastLines: async () =>
      mask(withoutLogLines((await driver.lastLines()).join("\n"), settings))
        .split("\n")
        .filter(isShown),
  };
}

/**
 * Moves the output that explains an exit into the report's first line: the only line, or the last one before a driver
 * exits with the status for an invalid configuration.
 */
export function withCauseFirst(report: string): string {
  const [exit = "", ...lines] = report.split("\n");
  const cause =
    lines.length === 1 || exit.endsWith(exitStatus(invalidConfigStatus)) ? lines.pop() : undefined;
  return cause === undefined ? report : [`${cause} (${exit})`, ...lines].join("\n");
}

function isShown(line: string): boolean {
  return line.trim() !== "";
}
