/** In characters. Shorter values would match by chance. */
export const shortestSecret = 8;

/** Searches text for leaked secrets in common encodings. */
export class SecretScanner {
  readonly #forms: readonly { readonly label: string; readonly text: string }[];

  /** @param secrets Values, keyed by the label to use in findings. */
  constructor(secrets: Readonly<Record<string, string>>) {
    this.#forms = Object.entries(secrets).flatMap(([name, secret]) => {
      if (secret.length < shortestSecret) throw new Error(`${name} is too short to be looked for`);
      return [...formsOf(secret)].map(([form, text]) => ({ label: `${name} (${form})`, text }));
    });
  }

  /**
   * @param texts The texts to search, keyed by the label to use in findings.
   * @returns One line per finding, without the secret itself.
   */
  find(texts: Readonly<Record<string, string>>): string[] {
    return Object.entries(texts).flatMap(([place, text]) =>
      this.#forms.filter((form) => text.includes(form.text)).map(({ label }) => `${label} in ${place}`),
    );
  }
}

function formsOf(secret: string): Map<string, string> {
  const quoted = JSON.stringify(secret).slice(1, -1);
  const hex = Buffer.from(secret).toString("hex");
  const base64 = [0, 1, 2].map((offset): [string, string] => [
    `base64 at ${offset}`,
    base64Within(secret, offset),
  ]);
  const forms: [string, string][] = [
    ["plain", secret],
    ["JSON", quoted],
    ["JSON in JSON", JSON.stringify(quoted).slice(1, -1)],
    ["JSON of Go", quoted.replaceAll("<", "\\u003c").replaceAll(">", "\\u003e").replaceAll("&", "\\u0026")],
    ["URL", encodeURIComponent(secret)],
    ["form", new URLSearchParams([["", secret]]).toString().slice(1)],
    ["XML", secret.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;")],
    ["hex", hex],
    ["HEX", hex.toUpperCase()],
    ...base64,
    ...base64.map(([form, text]): [string, string] => [
      `${form}, for URLs`,
      text.replaceAll("+", "-").replaceAll("/", "_"),
    ]),
  ];
  // Of identical encodings, keep the first.
  return new Map(forms.filter(([, text], index) => forms.findIndex(([, other]) => other === text) === index));
}

/** The base64 substring produced by a secret at this byte offset, modulo 3, in any text. */
function base64Within(secret: string, offset: number): string {
  const encoded = Buffer.from("-".repeat(offset) + secret).toString("base64");
  const bytes = offset + Buffer.byteLength(secret);
  // Drop the characters that also depend on neighboring bytes.
  return encoded.slice(Math.ceil((offset * 4) / 3), Math.floor((bytes * 4) / 3));
}
