import { spawn, type ChildProcess } from "node:child_process";
import { Socket } from "node:net";
import { pTimeout } from "../../gen/libraries";
import { exitWithEngine } from "../util/host-process";
import { signalGroup } from "../util/process-group";
import { givenSecrets } from "../util/secrets/given-secrets";
import { isRecord, tryParseRecord } from "../util/values";
import { CredentialsError, errorCode } from "./kubernetes-error";
import { maskedStderr } from "./exec-stderr";
import { isEnabled, textOf, type Entry } from "./kubeconfig-content";
import type { Logger } from "../util/logger";

/** In characters. Real credentials have a few thousand. */
const maxStdout = 1_000_000;

/** Characters of error output to keep. */
const maxStderr = 64_000;
/** A plugin that runs this long may be waiting for a login, so its error output is shown. */
const promptDelayMs = 3_000;
/** A process that the plugin started, such as a browser, can hold its error output open after it has exited. */
const stderrGraceMs = 200;

const exitSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export interface IssuedCredentials {
  readonly token: string | undefined;
  /** PEM-encoded, like the key. */
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  /** Unix time in milliseconds, or infinity if the credentials do not expire. */
  readonly expires: number;
}

/**
 * Runs a kubeconfig's exec plugin without standard input. It is killed at the deadline or when this process
 * exits. Its standard output is never shown; its error output is shown with secrets masked.
 *
 * @param cluster Passed to the plugin if `provideClusterInfo` is set.
 * @throws CredentialsError
 */
export async function runExecPlugin(
  log: Logger,
  exec: Entry,
  cluster: Entry,
  deadlineMs: number,
): Promise<IssuedCredentials> {
  const command = textOf(exec, "command");
  if (command === undefined) throw new CredentialsError("the user's exec section has no command");
  const plugin = `the exec plugin ${command}`;
  if (exec["interactiveMode"] === "Always") {
    throw new CredentialsError(
      `${plugin} requires a terminal (interactiveMode Always). Log in first and set interactiveMode to IfAvailable`,
    );
  }
  const args = Array.isArray(exec["args"]) ? exec["args"].map(String) : [];
  return credentialsOf(
    log,
    plugin,
    [command, ...args],
    environment(exec, cluster),
    deadlineMs,
    textOf(exec, "installHint"),
  );
}

/** The same environment that client-go passes. */
function environment(exec: Entry, cluster: Entry): NodeJS.ProcessEnv {
  const own = Array.isArray(exec["env"]) ? exec["env"].filter(isRecord) : [];
  const spec = { ...(isEnabled(exec, "provideClusterInfo") ? { cluster } : {}), interactive: false };
  const info = { apiVersion: exec["apiVersion"], kind: "ExecCredential", spec };
  return {
    ...process.env,
    ...Object.fromEntries(own.map((entry) => [textOf(entry, "name") ?? "", textOf(entry, "value") ?? ""])),
    KUBERNETES_EXEC_INFO: JSON.stringify(info),
  };
}

async function credentialsOf(
  log: Logger,
  plugin: string,
  [command, ...args]: readonly [string, ...string[]],
  env: NodeJS.ProcessEnv,
  deadlineMs: number,
  installHint: string | undefined,
): Promise<IssuedCredentials> {
  // Otherwise a hanging plugin would keep this process alive after the engine exits.
  exitWithEngine();
  // Use a new process group, so that the plugin's children can be killed with it.
  const child = spawn(command, args, { env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  const output = { stdout: "", stderr: "" };
  const masked = (text: string): string =>
    text === "" ? "" : maskedStderr(log, text, output.stdout, givenSecrets(env, args));
  const prompts = setInterval(() => {
    // An incomplete line may end in the middle of a secret.
    const text = masked(output.stderr.slice(0, output.stderr.lastIndexOf("\n") + 1));
    if (text !== "") log.warn("exec plugin", command, `still running, with this output: ${text}`);
  }, promptDelayMs);
  const kill = (): void => void signalGroup(child.pid, "SIGKILL");
  const stopWatching = onExit(kill);
  try {
    const message = new CredentialsError(
      `${plugin} returned no credentials within ${deadlineMs / 1000} s and was killed. If it prompts for a login, log in first`,
    );
    await pTimeout(finished(plugin, child, output, installHint), { milliseconds: deadlineMs, message });
    return parseCredentials(plugin, output.stdout);
  } catch (error) {
    kill();
    child.stdout.destroy();
    const text = masked(output.stderr);
    if (text === "" || !(error instanceof CredentialsError)) throw error;
    throw new CredentialsError(`${error.message} (stderr: ${text})`);
  } finally {
    if (child.stderr instanceof Socket) child.stderr.unref();
    clearInterval(prompts);
    stopWatching();
  }
}

/** Runs a callback when this process exits or is signaled, without changing the signal's effect. */
function onExit(kill: () => void): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    kill();
    stop();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  const stop = (): void => {
    process.off("exit", kill);
    for (const signal of exitSignals) process.off(signal, onSignal);
  };
  process.once("exit", kill);
  for (const signal of exitSignals) process.on(signal, onSignal);
  return stop;
}

/** Collects the plugin's output until it exits. */
function finished(
  plugin: string,
  child: ChildProcess,
  output: { stdout: string; stderr: string },
  installHint: string | undefined,
): Promise<void> {
  return new Promise((resolve, reject) => {
    child.stdout?.setEncoding("utf8").on("data", (part: string) => {
      output.stdout += part;
      if (output.stdout.length > maxStdout) reject(new CredentialsError(`${plugin} wrote too much output`));
    });
    child.stderr?.setEncoding("utf8").on("data", (part: string) => {
      output.stderr = (output.stderr + part).slice(-maxStderr);
    });
    child.once("error", (error) => {
      const code = errorCode(error) ?? error.name;
      const hint = installHint?.replace(/\s+/g, " ").trim() ?? "install it or add its directory to PATH";
      reject(
        new CredentialsError(`${plugin} cannot be started (${code})${code === "ENOENT" ? `: ${hint}` : ""}`),
      );
    });
    const settle = (): void => {
      const { exitCode: code, signalCode: signal } = child;
      if (code === 0) resolve();
      else if (code === null) reject(new CredentialsError(`${plugin} was killed by ${signal ?? "a signal"}`));
      else reject(new CredentialsError(`${plugin} failed with exit code ${code}`));
    };
    const stdoutClosed = new Promise((closed) => child.stdout?.once("close", closed));
    child.once("close", settle);
    child.once("exit", () => void stdoutClosed.then(() => setTimeout(settle, stderrGraceMs).unref()));
  });
}

function parseCredentials(plugin: string, output: string): IssuedCredentials {
  // The parser's message would quote the credentials.
  const status = tryParseRecord(output)?.["status"];
  if (!isRecord(status)) throw new CredentialsError(`${plugin} wrote no ExecCredential with a status`);
  const token = textOf(status, "token");
  const certificate = textOf(status, "clientCertificateData");
  const key = textOf(status, "clientKeyData");
  if ((certificate === undefined) !== (key === undefined)) {
    throw new CredentialsError(`${plugin} returned only one of client certificate and key`);
  }
  if (token === undefined && certificate === undefined) {
    throw new CredentialsError(`${plugin} returned neither a token nor a client certificate`);
  }
  const expires = Date.parse(textOf(status, "expirationTimestamp") ?? "");
  return { token, certificate, key, expires: Number.isNaN(expires) ? Number.POSITIVE_INFINITY : expires };
}
