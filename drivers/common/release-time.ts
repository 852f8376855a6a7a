/** The present time in UTC, to the second, for the record of data that is released. This is a stored format. */
export function releaseTime(): string {
  return new Date().toISOString().replace(/\.\d+Z$/, "Z");
}
