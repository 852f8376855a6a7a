/** Identifies a process, even if its pid is reused later. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time in the system's format. It is only compared. */
  readonly started: string;
  /** The boot and the pid namespace, or else the machine's name: a pid means nothing outside of them. */
  readonly host: string;
}

/**
 * Reads the identity of a running process.
 *
 * @returns `undefined` if there is no such process, or if it is a zombie.
 */
export function identityOf(pid: number): ProcessIdentity | undefined;

/** The identity of this process. */
export function ownIdentity(): ProcessIdentity;

/** The `host` of this process. */
export function ownHost(): string;

/**
 * Whether this process is still running. A recycled pid has a different start time.
 * Only meaningful when `identity.host` is {@link ownHost}.
 */
export function isRunning(identity: ProcessIdentity): boolean;
