/** Control, bidirectional and invisible characters. */
const unprintable = /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Zl}\p{Zp}]/gu;

/** Escapes characters that could move the cursor or hide or reorder text. Keeps newlines and tabs. */
export function printable(text: string): string {
  return text.replaceAll(unprintable, (character) =>
    character === "\n" || character === "\t" ? character : codeOf(character),
  );
}

/** Escapes newlines in every string, so that untrusted text cannot forge a line of output. */
export function oneLine<Value>(value: Value): Value {
  return mapStrings(value, (text) => text.replaceAll("\n", codeOf));
}

/** Escapes all of these characters in every string. For messages that quote names from a store or a database. */
export function escapeControls<Value>(value: Value): Value {
  return mapStrings(value, (text) => text.replaceAll(unprintable, codeOf));
}

function mapStrings<Value>(value: Value, change: (text: string) => string): Value {
  return JSON.parse(JSON.stringify(value), (_key, entry: unknown) =>
    typeof entry === "string" ? change(entry) : entry,
  ) as Value;
}

function codeOf(character: string): string {
  return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`;
}
