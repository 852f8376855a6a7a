import { loadAll, YAMLException } from "js-yaml";
import { errorText } from "../../provider/util/error-text";
import { isRecord } from "../../provider/util/values";
import { maxDepth } from "../../provider/util/json-text";
import { InputError, checkJsonDepth, tooDeep } from "../input";

/** The command that produces a complete input. */
export const listing = "kubectl get obc,ob,sc -A -o json";

/**
 * Parses the JSON or YAML output of kubectl. Errors give a position and never quote the input, which may hold Secrets.
 *
 * @throws InputError
 */
export function parseDocuments(source: string, text: string): unknown[] {
  if (text.trim() === "") {
    throw new InputError(`${source} is empty. Check that ${listing} succeeds.`);
  }
  const documents = /^\s*[{[]/.test(text) ? [parseJson(source, text)] : parseYaml(source, text);
  return documents.map(withoutNullFields);
}

/** Kubernetes treats a `null` field as absent. In YAML, a key without a value is `null`. */
function withoutNullFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNullFields);
  if (!isRecord(value)) return value;
  const present = Object.entries(value).filter(([, field]) => field !== null);
  return Object.fromEntries(present.map(([key, field]) => [key, withoutNullFields(field)]));
}

function parseYaml(source: string, text: string): unknown[] {
  const advice = "Write it again with kubectl get obc,ob,sc -A -o yaml.";
  let documents: unknown[];
  try {
    // kubectl writes no aliases, and they would let a small file expand beyond the limits.
    documents = loadAll(text, { maxDepth, maxAliases: 0 }).filter((document) => document !== null);
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    if (error.reason.includes("maxDepth")) throw tooDeep(source);
    const problem = error.reason.includes("maxAliases")
      ? "has an unsupported YAML alias"
      : "is not JSON or YAML: syntax error";
    const location = error.mark ? ` at line ${error.mark.line + 1}` : "";
    throw new InputError(`${source} ${problem}${location}. ${advice}`);
  }
  // Truncated YAML is usually still valid, but kubectl writes `kind` after the items.
  if (documents.some((document) => isRecord(document) && "items" in document && !("kind" in document))) {
    throw new InputError(`${source} is truncated: its list has no "kind". ${advice}`);
  }
  return documents;
}

function parseJson(source: string, text: string): unknown {
  checkJsonDepth(text, source);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new InputError(
      `${source} is not JSON${syntaxErrorDetail(errorText(error), text.length)}. Write it again with ${listing}`,
    );
  }
}

function syntaxErrorDetail(message: string, length: number): string {
  const [, position] = / at position (\d+)/.exec(message) ?? [];
  if (message.includes("after JSON")) return `: unexpected content at character ${position ?? "unknown"}`;
  const isTruncated =
    message.includes("end of JSON") || (position !== undefined && Number(position) >= length);
  if (isTruncated) return `: truncated after ${length} characters`;
  return position === undefined ? "" : `: syntax error at character ${position} of ${length}`;
}
