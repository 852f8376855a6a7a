// The stack's configuration `cosi:resumeData` maps a resource's complete URN to the ID of its retained data.
// `cosi:startEmpty` lets every resource without such an entry start with new data.
import { shellWord } from "../../../gen/libraries";
import { step, type Step } from "../../util/errors";
import { LeaveData, moveRemovalCommand } from "./leave-data";
import { pulumiCommand, stackOfUrn } from "../../util/pulumi-command";
import { isRecord, tryParseJson } from "../../util/values";

/** An entry of `cosi:resumeData`. */
export interface ResumeEntry {
  readonly urn: string;
  readonly id: string;
  /** The stack that the commands name. Defaults to the one in the URN. */
  readonly stack?: string | undefined;
}

/** What the stack's configuration says about the retained data of one resource. It is an input that is never stored. */
export interface DataChoice {
  /** The resource's complete URN, followed by its aliases. */
  readonly urns: readonly string[];
  readonly entry?: ResumeEntry | undefined;
  /** The entry names a key of `cosi:leaveData`. */
  readonly isLeft?: true;
  readonly startsEmpty?: boolean | undefined;
  /** Describes a value that is not understood. The text is a whole error message. */
  readonly problem?: string | undefined;
}

/**
 * @param config Returns the text of a key in the namespace `cosi`.
 * @param stack See {@link ResumeEntry.stack}.
 */
export function dataChoice(
  urns: readonly string[],
  config: (key: string) => string | undefined,
  stack?: string,
): DataChoice {
  const invalid = (key: string, expected: string) =>
    `The configuration cosi:${key} is not ${expected}. Correct it, or run ` +
    `\`${pulumiCommand(stack ?? stackOfUrn(urns[0]), "config rm", `cosi:${key}`)}\`.`;
  const [entries, startEmpty = "false"] = [tryParseJson(config("resumeData") ?? "{}"), config("startEmpty")];
  if (!isRecord(entries))
    return {
      urns,
      problem: `${invalid("resumeData", "a map from URNs to IDs")} ${startsEmpty("Each new resource")}`,
    };
  if (!["true", "false"].includes(startEmpty))
    return { urns, problem: invalid("startEmpty", "true or false") };
  const urn = urns.find((each) => Object.hasOwn(entries, each));
  if (urn === undefined) return { urns, ...(startEmpty === "true" && { startsEmpty: true }) };
  const id = entries[urn];
  // The CLI stores an ID that consists of digits as a number.
  if ((typeof id === "string" && id !== "") || Number.isSafeInteger(id)) {
    const entry = { urn, id: String(id), ...(stack !== undefined && { stack }) };
    return { urns, entry, ...(new LeaveData(config("leaveData")).has(entry.id) && { isLeft: true }) };
  }
  return {
    urns,
    problem: `Its entry in cosi:resumeData is not an ID. ${toRemoveEntry({ urn, stack }).text}`,
  };
}

function pathOf(urn: string): string {
  return `cosi:resumeData[${JSON.stringify(urn)}]`;
}

/** The step that returns a resource to its retained data. @param lead The sentence up to the verb. */
export function toResume({ urn, id, stack = stackOfUrn(urn) }: ResumeEntry, lead: string): Step {
  // Without `--plaintext`, the CLI rejects a generated name as a possible secret if the key contains a word such as "pass".
  const command = pulumiCommand(stack, "config set --path", pathOf(urn), id, "--plaintext");
  return step(`${lead} run \`${command}\`.`, { do: "resumeData", urn, id });
}

function startsEmpty(subject: string): string {
  return `${subject} then starts empty, unless the search finds data that it has released.`;
}

export function removalCommand({ urn, stack = stackOfUrn(urn) }: Omit<ResumeEntry, "id">): string {
  return pulumiCommand(stack, "config rm --path", pathOf(urn));
}

/** @param result A sentence on what the resource has without the entry. */
export function toRemoveEntry(entry: Omit<ResumeEntry, "id">, result = startsEmpty("The resource")): Step {
  const text = `To remove the entry, run \`${removalCommand(entry)}\`. ${result}`;
  return step(text, { do: "resumeData", urn: entry.urn });
}

/** The advice for an entry that names data which the stack has left. */
export function toSettleLeftEntry({ urn, id, stack = stackOfUrn(urn) }: ResumeEntry): string {
  const correction = pulumiCommand(stack, `config set --path ${shellWord(pathOf(urn))} <ID> --plaintext`);
  return (
    `To return to the data that it had last, run \`${correction}\` with the ID that its removal has printed. ` +
    `If the stack has since returned to ${id}, run \`${moveRemovalCommand(stack, id)}\`.`
  );
}

/** True if this text of `cosi:resumeData` has the entry. */
export function hasEntry(text: string | undefined, { urn, id }: ResumeEntry): boolean {
  return dataChoice([urn], (key) => (key === "resumeData" ? text : undefined)).entry?.id === id;
}

export function toStartEmpty(stack: string | undefined): Step {
  const command = pulumiCommand(stack, "config set cosi:startEmpty true");
  return step(`To start empty in every rebuild of this stack, run \`${command}\`.`, { do: "startEmpty" });
}
