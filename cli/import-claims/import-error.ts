/** An expected failure of the command, reported with exit code 3. */
export class ImportError extends Error {
  override readonly name = "ImportError";
}
