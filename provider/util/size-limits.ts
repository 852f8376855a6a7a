/** The size limits of users' input in MiB, as docs/compatibility.md states them. Each is far above real use. */
export const sizeLimits = {
  /** A cluster with embedded certificates and a key takes about 6 KB. */
  kubeconfig: 10,
  /** An operating system's trust store is below 1 MiB. */
  pem: 4,
  /** A policy or a lifecycle configuration. Amazon S3 allows a policy of 20 KB, and 1,000 rules. */
  document: 2,
} as const;

export const mebibyte = 1024 * 1024;

/** Completes a sentence about an input that is too large. */
export function exceedsLimit(maxMiB: number): string {
  return `exceeds the size limit of ${maxMiB} MiB`;
}

/** Returns `undefined` for a text within the limit. */
export function sizeProblem(text: string, maxMiB: number): string | undefined {
  return Buffer.byteLength(text) > maxMiB * mebibyte ? exceedsLimit(maxMiB) : undefined;
}
