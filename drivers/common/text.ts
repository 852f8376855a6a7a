export { quote, shorten } from "../../provider/util/quote";

/** A command line for a message, which users can paste into a POSIX shell whatever its arguments contain. */
export function command(texts: TemplateStringsArray, ...values: readonly string[]): string {
  const words = values.map((value) =>
    /^[\w+=,.@:/-]+$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`,
  );
  return `\`${String.raw({ raw: texts }, ...words)}\``;
}
