/** Options of {@link withLock}. */
export interface LockOptions {
  /** Called once when another run holds the lock, with that run's pid. */
  readonly onWait?: (pid: number) => void;
}

/**
 * Runs `work` under a lock that is exclusive within and across processes.
 *
 * The lock of a dead owner is broken. An owner is identified by pid and start time, so a recycled pid holds no
 * lock. An owner on another machine or in another container counts as dead if it has not renewed the lock for
 * a minute.
 *
 * @param path - A path that nothing else uses. Its parent folder is created.
 * @throws what `work` throws, after the lock is released.
 */
export function withLock<T>(path: string, work: () => Promise<T>, options?: LockOptions): Promise<T>;
