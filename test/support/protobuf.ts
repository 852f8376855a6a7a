/** A field value: a string, bytes, an enum number or a string map. */
type Value = string | number | Uint8Array | Readonly<Record<string, string>>;

/**
 * Encodes a protobuf message independently of the product, so that tests catch a wrong field number in a
 * .proto. Default values are encoded too, except in map entries.
 *
 * @param fields Field numbers and values, in wire order.
 */
export function message(...fields: readonly (readonly [number, Value])[]): Buffer {
  return Buffer.concat(fields.flatMap(([number, value]) => field(number, value)));
}

function field(number: number, value: Value): Buffer[] {
  if (typeof value === "number") return [Buffer.from([number << 3]), varint(value)];
  if (typeof value === "string" || value instanceof Uint8Array) {
    const bytes = Buffer.from(value);
    return [Buffer.from([(number << 3) | 2]), varint(bytes.length), bytes];
  }
  return Object.entries(value).flatMap(([key, entry]) => {
    const present = [[1, key] as const, [2, entry] as const].filter(([, text]) => text !== "");
    return field(number, message(...present));
  });
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  for (let rest = value; ; rest = Math.floor(rest / 128)) {
    if (rest < 128) return Buffer.from([...bytes, rest]);
    bytes.push((rest % 128) + 128);
  }
}
