import { ConfigError, optional, required, type Environment } from "../environment";

export interface SocketConfig {
  readonly path: string;
  /** The variable that set the path, for error messages. */
  readonly variable: string;
  /** Permission bits of the socket file. */
  readonly mode: number;
}

/** In bytes. Node silently truncates longer paths. */
const MAX_SOCKET_PATH = process.platform === "darwin" ? 103 : 107;

const DEFAULT_SOCKET_MODE = "0600";

/** Reads the socket's path and permissions from the named variables. @throws ConfigError */
export function readSocketConfig(env: Environment, variable: string, modeVariable: string): SocketConfig {
  const endpoint = required(env, variable, "set it to unix:///absolute/path.sock");
  const path = /^unix:\/\/(\/.+\.sock)$/.exec(endpoint)?.[1];
  if (path === undefined) {
    throw new ConfigError(variable, `"${endpoint}" does not have the form unix:///absolute/path.sock`);
  }
  const bytes = Buffer.byteLength(path);
  if (bytes > MAX_SOCKET_PATH) {
    throw new ConfigError(
      variable,
      `the path has ${bytes} bytes, but the limit for a socket is ${MAX_SOCKET_PATH}: "${path}"`,
    );
  }
  const mode = optional(env, modeVariable) ?? DEFAULT_SOCKET_MODE;
  if (!/^0?[67][0-7]{2}$/.test(mode)) {
    throw new ConfigError(modeVariable, `"${mode}" is not an octal mode such as 0600 or 0660`);
  }
  return { path, variable, mode: Number.parseInt(mode, 8) };
}
