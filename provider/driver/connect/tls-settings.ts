import * as tls from "node:tls";
import { status } from "@grpc/grpc-js";
import { readPemFile } from "../../util/text-file";
import { errorText } from "../../util/error-text";
import { isUnknown } from "../../util/values";
import { ConnectFailure } from "./connect-failure";
import { hasPem, pemProblem, type PemContent } from "./pem";
import type { Logger } from "../../util/logger";
import { trusting } from "../../util/tls-trust";

/** The resolved `DriverTls`. */
export interface TlsSettings {
  ca?: string;
  caFile?: string;
  cert?: string;
  certFile?: string;
  key?: string;
  keyFile?: string;
  serverName?: string;
}

export interface ClientTls {
  readonly context: tls.SecureContext;
  /** Overrides the host name that the certificate must match. */
  readonly serverName?: string;
}

const texts = {
  ca: "CERTIFICATE",
  cert: "CERTIFICATE",
  key: "PRIVATE KEY",
} as const satisfies Record<string, PemContent>;
const kinds = ["ca", "cert", "key"] as const;

/** Returns why the settings are invalid, without reading files or quoting values. */
export function tlsProblem(settings: TlsSettings): string | undefined {
  for (const kind of kinds) {
    const file = `${kind}File` as const;
    const text = settings[kind];
    if (given(text) && given(settings[file])) return `has both ${kind} and ${file}. Set only one`;
    if (given(text) && !isUnknown(text) && !hasPem(text, texts[kind])) {
      return `has a ${kind} that is not PEM text with a ${texts[kind]}. Use ${file} for a path`;
    }
  }
  const cert = given(settings.cert) || given(settings.certFile);
  const key = given(settings.key) || given(settings.keyFile);
  if (cert && !key) return "has a client certificate but no key. Set key or keyFile";
  if (key && !cert) return "has a key but no client certificate. Set cert or certFile";
  for (const kind of kinds) {
    const text = settings[kind];
    const problem = given(text) && !isUnknown(text) ? pemProblem(text, texts[kind]) : undefined;
    if (problem !== undefined) return `has a ${kind} that ${problem}`;
  }
  return undefined;
}

function given(value: string | null | undefined): value is string {
  return value !== undefined && value !== null;
}

/**
 * Builds the TLS context and registers the key for masking. Files are read for each connection, so renewed
 * certificates take effect.
 *
 * @throws ConnectFailure if a file is unreadable or invalid.
 */
export function readTls(log: Logger, settings: TlsSettings): ClientTls {
  const [ca, cert, key] = kinds.map((kind) => read(settings, kind));
  rememberKey(log, key);
  try {
    const context = tls.createSecureContext({ ...trusting(ca), cert, key });
    const { serverName } = settings;
    return { context, ...(serverName === undefined ? {} : { serverName }) };
  } catch (error) {
    throw unusable(`certificates and key cannot be used: ${errorText(error)}`);
  }
}

function read(settings: TlsSettings, kind: (typeof kinds)[number]): string | undefined {
  const file = settings[`${kind}File`];
  const input = given(file) ? `${kind}File ${JSON.stringify(file)}` : kind;
  const text = given(file) ? readFile(file, input) : settings[kind];
  if (!given(text)) return undefined;
  // The file can be empty or partly written during a renewal.
  const problem = pemProblem(text, texts[kind]);
  if (problem !== undefined) throw unusable(`${input} ${problem}`);
  return text;
}

function readFile(file: string, input: string): string {
  try {
    return readPemFile(file);
  } catch (error) {
    throw unusable(`${input} cannot be read: ${errorText(error)}`);
  }
}

/** Masks each line of the key as well as the whole. */
function rememberKey(log: Logger, key: string | undefined): void {
  if (key === undefined) return;
  log.secrets.remember(key);
  for (const line of key.split(/\r?\n/)) if (!line.startsWith("-----")) log.secrets.remember(line);
}

function unusable(reason: string): ConnectFailure {
  return new ConnectFailure("DriverTlsFailed", `the Driver's tls: ${reason}`, {
    code: status.FAILED_PRECONDITION,
    hint: "Correct the Driver's tls input.",
  });
}
