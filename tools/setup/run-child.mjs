import { spawn } from "node:child_process";
import { mkdir, open, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { clearTimeout } from "node:timers";

import { isShuttingDown, onShutdown } from "./shutdown.mjs";

/** Shorter than the limit in shutdown.mjs, and long enough for a child to stop its own children. */
const KILL_AFTER_MS = 25_000;

/** @param {number} pid @param {NodeJS.Signals} signal */
const send = (pid, signal) => {
  try {
    process.kill(pid, signal);
  } catch {
    // It has already exited.
  }
};

/** @typedef {(signal: NodeJS.Signals) => Promise<void>} Stop */

/** @type {Set<Stop>} */
const running = new Set();

/**
 * Stops all children at once. One after the other, they could exceed the limit in shutdown.mjs.
 *
 * @type {Stop}
 */
const stopAll = async (signal) => {
  await Promise.all([...running].map((stop) => stop(signal)));
};

/** @returns {Promise<never>} */
const forever = () => new Promise(() => undefined);

/** @type {typeof import("./run-child.d.mts").runChild} */
export const runChild = async (command, args, options = {}) => {
  if (isShuttingDown()) return forever();
  if (options.log !== undefined) await mkdir(dirname(options.log), { recursive: true });
  const log = options.log === undefined ? undefined : await open(options.log, "w", 0o600);
  // Installs the signal handlers first: a signal right after the spawn would otherwise orphan the child.
  onShutdown(() => Promise.resolve())();
  try {
    const output = log?.fd ?? "inherit";
    // A group of its own: a terminal's Ctrl-C reaches this process only, which passes it on exactly once.
    const child = spawn(command, args, {
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
      env: options.env ?? process.env,
      detached: true,
      stdio: [log ? "ignore" : "inherit", output, output, ...(options.ownsChildren ? ["ipc"] : [])],
    });
    if (options.onMessage) child.on("message", options.onMessage);
    /** @type {Promise<import("./run-child.d.mts").ChildEnd>} */
    const ended = new Promise((resolve, reject) => {
      child.once("error", (error) =>
        reject(new Error(`${command} cannot be started: ${error.message}`, { cause: error })),
      );
      child.once("close", (code, signal) => resolve({ code, signal }));
    });
    const pid = child.pid;
    if (pid === undefined) return await ended;
    options.onStart?.(pid);
    /** @type {Stop} */
    const stop = async (signal) => {
      send(options.ownsChildren ? pid : -pid, signal);
      const kill = setTimeout(() => send(-pid, "SIGKILL"), options.killAfterMs ?? KILL_AFTER_MS);
      await ended.finally(() => clearTimeout(kill));
    };
    running.add(stop);
    const unregister = onShutdown((signal) => stopAll(signal));
    const end = await ended.finally(() => {
      running.delete(stop);
      unregister();
    });
    return isShuttingDown() ? await forever() : end;
  } finally {
    await log?.close();
  }
};

/** @type {typeof import("./run-child.d.mts").lastLines} */
export const lastLines = async (log, count = 40) => {
  const text = await readFile(log, "utf8").catch(() => "");
  return text.trim() === "" ? "(it wrote nothing)" : text.trimEnd().split("\n").slice(-count).join("\n");
};
