/** Powers by suffix. Source: Kubernetes, `resource.Quantity`. */
const decimal: Readonly<Record<string, number>> = {
  n: -9,
  u: -6,
  m: -3,
  "": 0,
  k: 3,
  M: 6,
  G: 9,
  T: 12,
  P: 15,
  E: 18,
};
const binary: Readonly<Record<string, number>> = { Ki: 10, Mi: 20, Gi: 30, Ti: 40, Pi: 50, Ei: 60 };

const pattern = /^\+?(?=\.?[0-9])([0-9]*)\.?([0-9]*)(?:([eE][+-]?[0-9]{1,2})|([A-Za-z]{0,2}))$/;

/** Decimal places of precision. */
const places = 9;
const one = 10n ** BigInt(places);
const largest = (2n ** 63n - 1n) * one;

/**
 * Parses a Kubernetes quantity (`1000`, `2G`, `4Ki`) into billionths. Returns `undefined` if it is invalid,
 * negative or exceeds 63 bits.
 */
export function billionthsOf(quantity: string): bigint | undefined {
  const found = pattern.exec(quantity);
  if (found === null) return undefined;
  const [, whole = "", fraction = "", exponent, suffix = ""] = found;
  const power = exponent === undefined ? decimal[suffix] : Number(exponent.slice(1));
  const digits = BigInt(`${whole}${fraction}`);
  const shift = binary[suffix];
  if (power === undefined && shift === undefined) return undefined;
  const value = scaled(digits << BigInt(shift ?? 0), (power ?? 0) + places - fraction.length);
  return value > largest ? undefined : value;
}

/** Rounds up, like Kubernetes. */
function scaled(digits: bigint, power: number): bigint {
  if (power >= 0) return digits * 10n ** BigInt(power);
  const divisor = 10n ** BigInt(-power);
  return (digits + divisor - 1n) / divisor;
}
