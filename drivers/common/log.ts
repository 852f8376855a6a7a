/** In order of increasing verbosity. */
export const LOG_LEVELS = ["error", "info", "debug"] as const;

export type LogLevel = (typeof LOG_LEVELS)[number];

/** Additional fields of a log line. Never credentials or parameter values. */
export type LogFields = Readonly<Record<string, string | number | undefined>>;

export type Log = Readonly<Record<LogLevel, (message: string, fields?: LogFields) => void>>;

const RANK: Readonly<Record<LogLevel, number>> = { error: 0, info: 1, debug: 2 };

/** Creates a logger that writes one JSON object per line, by default to stderr. */
export function createLog(
  threshold: LogLevel,
  write: (line: string) => void = (line) => process.stderr.write(line),
): Log {
  const at =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}) => {
      if (RANK[level] <= RANK[threshold]) {
        write(`${JSON.stringify({ time: new Date().toISOString(), level, message, ...fields })}\n`);
      }
    };
  return { error: at("error"), info: at("info"), debug: at("debug") };
}
