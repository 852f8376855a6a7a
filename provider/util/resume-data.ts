// The stack's configuration `cosi:resumeData` maps a resource's complete URN to the ID of its retained data.
// `cosi:startEmpty` lets every resource without such an entry start with new data.
import { shellWord } from "../../gen/libraries";
import { step, type Step } from "./errors";
import { isRecord, tryParseJson } from "./values";

/** An entry of `cosi:resumeData`. */
export interface ResumeEntry {
  readonly urn: string;
  readonly id: string;
}

/** What the stack's configuration says about the retained data of one resource. It is an input that is never stored. */
export interface DataChoice {
  /** The resource's complete URN, followed by its aliases. */
  readonly urns: readonly string[];
  readonly entry?: ResumeEntry | undefined;
  readonly startsEmpty?: boolean | undefined;
  /** Describes a value that is not understood. The text is a whole error message. */
  readonly problem?: string | undefined;
}

/** @param config Returns the text of a key in the namespace `cosi`. */
export function dataChoice(urns: readonly string[], config: (key: string) => string | undefined): DataChoice {
  const [entries, startEmpty = "false"] = [tryParseJson(config("resumeData") ?? "{}"), config("startEmpty")];
  if (!isRecord(entries)) return { urns, problem: invalid("resumeData", "a map from URNs to IDs") };
  if (!["true", "false"].includes(startEmpty))
    return { urns, problem: invalid("startEmpty", "true or false") };
  const urn = urns.find((each) => Object.hasOwn(entries, each));
  if (urn === undefined) return { urns, ...(startEmpty === "true" && { startsEmpty: true }) };
  const id = entries[urn];
  // The CLI stores an ID that consists of digits as a number.
  if ((typeof id === "string" && id !== "") || Number.isSafeInteger(id))
    return { urns, entry: { urn, id: String(id) } };
  return { urns, problem: `Its entry in cosi:resumeData is not an ID. ${toRemoveEntry(urn).text}` };
}

function invalid(key: string, expected: string): string {
  return `The configuration cosi:${key} is not ${expected}. Correct it, or run \`pulumi config rm cosi:${key}\`.`;
}

function pathOf(urn: string): string {
  return shellWord(`cosi:resumeData[${JSON.stringify(urn)}]`);
}

/** The step that returns a resource to its retained data. @param lead The sentence up to the verb. */
export function toResume({ urn, id }: ResumeEntry, lead: string): Step {
  // Without `--plaintext`, the CLI rejects a generated name as a possible secret if the key contains a word such as "pass".
  const command = `pulumi config set --path ${pathOf(urn)} ${shellWord(id)} --plaintext`;
  return step(`${lead} run \`${command}\`.`, { do: "resumeData", urn, id });
}

export function toRemoveEntry(urn: string): Step {
  return step(`To remove the entry, run \`pulumi config rm --path ${pathOf(urn)}\`.`, {
    do: "resumeData",
    urn,
  });
}

/** The command names the stack, because this value would also take effect in another stack that is selected. */
export function toStartEmpty(stack: string): Step {
  const command = `pulumi config set cosi:startEmpty true --stack ${shellWord(stack)}`;
  return step(`To start empty in every rebuild of this stack, run \`${command}\`.`, { do: "startEmpty" });
}
