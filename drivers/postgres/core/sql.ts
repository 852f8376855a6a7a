import { escapeIdentifier, escapeLiteral } from "pg";

/** Part of a statement that is already quoted. */
class Quoted {
  constructor(readonly text: string) {}
}

export function identifier(name: string): Quoted {
  return new Quoted(escapeIdentifier(name));
}

export function identifiers(names: readonly string[]): Quoted {
  return new Quoted(names.map(escapeIdentifier).join(", "));
}

/** Quotes a string value. DDL statements do not accept bind parameters. */
export function literal(text: string): Quoted {
  return new Quoted(escapeLiteral(text));
}

/** Builds a statement. The types only allow quoted values and numbers. */
export function sql(texts: TemplateStringsArray, ...values: readonly (Quoted | number)[]): string {
  return texts
    .map((text, index) => {
      const value = values[index];
      return text.replace(/\s+/g, " ") + (value instanceof Quoted ? value.text : String(value ?? ""));
    })
    .join("")
    .trim();
}
