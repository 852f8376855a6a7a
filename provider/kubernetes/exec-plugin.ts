import { spawn, type ChildProcess } from "node:child_process";
import { Socket } from "node:net";
import { exitWithEngine } from "../util/host-process";
import { signalGroup } from "../util/process-group";
import { givenSecrets } from "../util/secrets/given-secrets";
import { isRecord } from "../util/values";
import { CredentialsError, errorCode } from "./kubernetes-error";
import { maskedStderr } from "./exec-stderr";
import { textOf, type Entry } from "./kubeconfig-content";
import type { Logger } from "../util/logger";

/** Characters of an answer; credentials have a few thousand. */
const longestAnswer = 1_000_000;

/** Characters of error output to keep. */
const longestStderr = 64_000;
/** A plugin that runs this long may be waiting for a login, so its error output is shown. */
const promptDelayMs = 3_000;
/** A process that the plugin started, such as a browser, can hold its error output open after it has exited. */
const stderrGraceMs = 200;

const endingSignals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** What an exec plugin gave. */
export interface IssuedCredentials {
  readonly token: string | undefined;
  /** As PEM, with its key. */
  readonly certificate: string | undefined;
  readonly key: string | undefined;
  /** Milliseconds since 1970; infinite where the plugin sets no end. */
  readonly expires: number;
}

/**
 * Runs the exec plugin of a kubeconfig's user. It gets no standard input, as there is no terminal here, and is ended at the
 * deadline, and with this process. Its standard output is never shown; its error output is shown with secrets masked.
 *
 * @param exec The `exec` of the user.
 * @param cluster What the plugin is told of the cluster where the kubeconfig says so (`provideClusterInfo`).
 * @throws CredentialsError that names the command and what became of it.
 */
export async function runExecPlugin(
  log: Logger,
  exec: Entry,
  cluster: Entry,
  deadlineMs: number,
): Promise<IssuedCredentials> {
  const command = textOf(exec, "command");
  if (command === undefined) throw new CredentialsError("the exec of the kubeconfig's user has no command");
  const plugin = `the exec plugin ${command}`;
  if (exec["interactiveMode"] === "Always") {
    throw new CredentialsError(
      `${plugin} wants a terminal (interactiveMode Always), and there is none here: log in beforehand, and set ` +
        "interactiveMode to IfAvailable if it can do without",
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

/** As client-go makes it. */
function environment(exec: Entry, cluster: Entry): NodeJS.ProcessEnv {
  const own = Array.isArray(exec["env"]) ? exec["env"].filter(isRecord) : [];
  const spec = { ...(exec["provideClusterInfo"] === true ? { cluster } : {}), interactive: false };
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
  // The engine gives no sign of its end: this process would stay as long as the plugin does.
  exitWithEngine();
  // A group of its own: what the plugin has started ends with it.
  const child = spawn(command, args, { env, detached: true, stdio: ["ignore", "pipe", "pipe"] });
  const output = { stdout: "", stderr: "" };
  const masked = (text: string): string =>
    text === "" ? "" : maskedStderr(log, text, output.stdout, givenSecrets(env, args));
  const prompts = setInterval(() => {
    // An incomplete line may end in the middle of a secret.
    const text = masked(output.stderr.slice(0, output.stderr.lastIndexOf("\n") + 1));
    if (text !== "") log.warn("exec plugin", command, `still running, with this output: ${text}`);
  }, promptDelayMs);
  const end = (): void => void signalGroup(child.pid, "SIGKILL");
  const stopWatching = callAtEnd(end);
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      const within = `within ${deadlineMs / 1000} s`;
      reject(
        new CredentialsError(
          `${plugin} gave no credentials ${within} and was ended: if it asks, log in beforehand`,
        ),
      );
    }, deadlineMs);
  });
  try {
    await Promise.race([finished(plugin, child, output, installHint), late]);
    return issued(plugin, output.stdout);
  } catch (error) {
    end();
    child.stdout.destroy();
    const text = masked(output.stderr);
    if (text === "" || !(error instanceof CredentialsError)) throw error;
    throw new CredentialsError(`${error.message} (stderr: ${text})`);
  } finally {
    if (child.stderr instanceof Socket) child.stderr.unref();
    clearInterval(prompts);
    clearTimeout(timer);
    stopWatching();
  }
}

/** Calls back when this process ends, also by a signal, which has the effect that it has without this. */
function callAtEnd(end: () => void): () => void {
  const onSignal = (signal: NodeJS.Signals): void => {
    end();
    stop();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  const stop = (): void => {
    process.off("exit", end);
    for (const signal of endingSignals) process.off(signal, onSignal);
  };
  process.once("exit", end);
  for (const signal of endingSignals) process.on(signal, onSignal);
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
      if (output.stdout.length > longestAnswer)
        reject(new CredentialsError(`${plugin} wrote too much output`));
    });
    child.stderr?.setEncoding("utf8").on("data", (part: string) => {
      output.stderr = (output.stderr + part).slice(-longestStderr);
    });
    child.once("error", (error) => {
      const code = errorCode(error) ?? error.name;
      const hint = installHint?.replace(/\s+/g, " ").trim() ?? "install it, or have its folder in PATH";
      reject(
        new CredentialsError(`${plugin} cannot be started (${code})${code === "ENOENT" ? `: ${hint}` : ""}`),
      );
    });
    const settle = (): void => {
      const { exitCode: code, signalCode: signal } = child;
      if (code === 0) resolve();
      else if (code === null) reject(new CredentialsError(`${plugin} was ended by ${signal ?? "a signal"}`));
      else reject(new CredentialsError(`${plugin} failed with exit code ${code}`));
    };
    const stdoutClosed = new Promise((closed) => child.stdout?.once("close", closed));
    child.once("close", settle);
    child.once("exit", () => void stdoutClosed.then(() => setTimeout(settle, stderrGraceMs).unref()));
  });
}

function issued(plugin: string, output: string): IssuedCredentials {
  let status: unknown;
  try {
    const answer: unknown = JSON.parse(output);
    status = isRecord(answer) ? answer["status"] : undefined;
  } catch {
    // The parser quotes what it has read.
  }
  if (!isRecord(status)) throw new CredentialsError(`${plugin} wrote no ExecCredential with a status`);
  const token = textOf(status, "token");
  const certificate = textOf(status, "clientCertificateData");
  const key = textOf(status, "clientKeyData");
  if ((certificate === undefined) !== (key === undefined)) {
    throw new CredentialsError(`${plugin} gave a client certificate without its key, or a key without one`);
  }
  if (token === undefined && certificate === undefined) {
    throw new CredentialsError(`${plugin} gave neither a token nor a client certificate`);
  }
  const expires = Date.parse(textOf(status, "expirationTimestamp") ?? "");
  return { token, certificate, key, expires: Number.isNaN(expires) ? Number.POSITIVE_INFINITY : expires };
}
