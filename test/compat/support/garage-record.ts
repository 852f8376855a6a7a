/** Garage's record is part of a key's name. @param tags Patterns of its members. */
export function withoutTags(entry: string, tags: readonly string[]): string {
  return entry.replace(/(?<=cosi_record\/)[\w-]+/, (encoded) => {
    const record = Buffer.from(encoded, "base64url").toString();
    return Buffer.from(tags.reduce((rest, tag) => rest.replace(new RegExp(tag), ""), record)).toString(
      "base64url",
    );
  });
}
