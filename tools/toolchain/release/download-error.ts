/** A download failed and should not be retried in this run. */
export class DownloadError extends Error {
  override readonly name: string = "DownloadError";

  /**
   * @param remedy - What the user can do about it.
   */
  constructor(
    message: string,
    readonly remedy?: string,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

/** A host is unavailable for the rest of this run. */
export class HostError extends DownloadError {
  override readonly name = "HostError";
}
