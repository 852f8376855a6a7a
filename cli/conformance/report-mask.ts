import { SecretMask, WordMask } from "../../provider/util/secrets/secret-mask";
import type { Verdict } from "./check";

const shortestAnywhere = 8;

/**
 * Masks credentials and parameter values. Short values such as `true` are only masked as whole words in the driver's
 * messages, so that the report stays readable.
 */
export class ReportMask {
  readonly #anywhere = new SecretMask();
  readonly #words = new WordMask();

  remember(secret: string): void {
    this.#anywhere.remember(secret);
  }

  rememberParameter(value: string): void {
    if (value.length >= shortestAnywhere) this.#anywhere.remember(value);
    else this.rememberWord(value);
  }

  /** Masks a value in the driver's messages only. */
  rememberWord(value: string): void {
    this.#words.remember(value);
  }

  /** Masks the report's own text, which may contain IDs from the driver. */
  apply(text: string): string {
    return this.#anywhere.apply(text);
  }

  applyToDriverText(text: string): string {
    return this.#words.apply(this.apply(text));
  }
}

/** Masks credentials in every string of a verdict. */
export function maskVerdict(verdict: Verdict, mask: ReportMask): Verdict {
  switch (verdict.is) {
    case "met":
      return verdict.note === undefined ? verdict : { ...verdict, note: mask.apply(verdict.note) };
    case "skipped":
      return { ...verdict, reason: mask.apply(verdict.reason) };
    case "violated":
    case "suspect":
      return {
        ...verdict,
        problems: verdict.problems.map(({ sent, answered, wanted, ...rest }) => ({
          sent: mask.apply(sent),
          answered: mask.apply(answered),
          wanted: mask.apply(wanted),
          ...rest,
        })),
      };
  }
}
