/** The signals that stop a run. */
export type EndingSignal = "SIGINT" | "SIGTERM" | "SIGHUP";

/**
 * Registers a cleanup for SIGINT, SIGTERM, SIGHUP and the exit of the parent run. Cleanups run in reverse order.
 * The process exits within 30 seconds, with 128 plus the signal number. Further signals are ignored, because npm
 * and the terminal each send one.
 *
 * @returns a function that unregisters the cleanup.
 */
export function onShutdown(close: (signal: EndingSignal) => Promise<void>): () => void;

/**
 * Shuts down, as on SIGTERM, when the parent process exits. npm starts a script through a shell, so a signal to
 * npm stops both without reaching the script.
 */
export function endWithParent(): void;

/** Whether a shutdown is in progress. Nothing new may be started then. */
export function isShuttingDown(): boolean;
