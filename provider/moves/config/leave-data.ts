// The stack's configuration `cosi:leaveData` maps the name of data that an update leaves behind to its successor.
import { step, type Step } from "../../util/errors";
import { pulumiCommand } from "../../util/pulumi-command";
import { isRecord, tryParseJson } from "../../util/values";

export const leaveDataKey = "cosi:leaveData";

/** Follows each piece of advice that puts the name or the ID of a stack's data into the program. */
export const thisStackOnly =
  "Make that edit apply to this stack only, or the program's other stacks would use this stack's data.";

/** The parsed value of `cosi:leaveData`. */
export class LeaveData {
  readonly #successors: ReadonlyMap<string, string>;
  readonly #isMalformed: boolean;

  /**
   * @param text The JSON that Pulumi passes for the key, if the stack has it.
   * @param source Has the stack that the commands name.
   */
  constructor(
    text = "{}",
    private readonly source: { readonly stack?: string | undefined } = {},
  ) {
    const value = tryParseJson(text);
    this.#isMalformed = !isRecord(value);
    // The CLI stores a name that consists of digits as a number.
    const entries = Object.entries(isRecord(value) ? value : {});
    this.#successors = new Map(entries.map(([name, successor]) => [name, String(successor)]));
  }

  /** True if the stack has left the data with this name. */
  has(name: string): boolean {
    return this.#successors.has(name);
  }

  /** The successors that the configuration gives the data with any of these names. */
  successorsOf(names: readonly unknown[]): string[] {
    return names.flatMap((name) => (typeof name === "string" ? (this.#successors.get(name) ?? []) : []));
  }

  /**
   * True if the configuration has this move.
   *
   * @param old The ID and the name of the old data.
   * @param successor The name of the new data, and that of its resource.
   */
  accepts(old: readonly unknown[], successor: readonly unknown[]): boolean {
    return this.successorsOf(old).some((name) => successor.includes(name));
  }

  /** The names of the data whose successor has one of these names. */
  predecessorsOf(successor: readonly unknown[]): string[] {
    return [...this.#successors].filter(([, name]) => successor.includes(name)).map(([old]) => old);
  }

  /** The sentence with the command that accepts a move. @param lead Its words up to the first comma. */
  advice(old: string, successor: string, lead = "To leave the data on purpose"): Step {
    const { stack } = this.source;
    const reset = this.#isMalformed
      ? `remove the present value, which is not a map, with \`${pulumiCommand(stack, "config rm", leaveDataKey)}\`. Then `
      : "";
    // Without `--plaintext`, the CLI rejects a generated name as a possible secret if the key contains a word such as "pass".
    const command = pulumiCommand(stack, "config set --path", pathOfMove(old), successor, "--plaintext");
    return step(`${lead}, ${reset}run \`${command}\`.`, {
      do: "leaveData",
      old,
      successor,
    });
  }
}

/** The key of one move, for `pulumi config` with `--path`. */
function pathOfMove(old: string): string {
  return `${leaveDataKey}[${JSON.stringify(old)}]`;
}

export function moveRemovalCommand(stack: string | undefined, old: string): string {
  return pulumiCommand(stack, "config rm --path", pathOfMove(old));
}

/** After a rename, the old claim's objects hold its data, so a new claim can adopt that only in a later update. */
export function afterRemovingClaim(adoption: string): string {
  return (
    "make sure that the old claim's policy in force is Retain, remove the claim from the program and run pulumi up. " +
    `Then declare it again, and ${adoption}`
  );
}
