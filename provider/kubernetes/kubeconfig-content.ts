import * as path from "node:path";
import { sizeLimits, sizeProblem } from "../util/size-limits";
import { isRecord } from "../util/values";
import { CredentialsError } from "./kubernetes-error";

/** Loaded lazily, because only operations that reach a cluster need it. */
const loadLibrary = () => import("../../gen/kubeconfig/index.js");

/** A raw cluster, user or context entry. */
export type Entry = Readonly<Record<string, unknown>>;

/** A parsed or merged kubeconfig. Paths that came from a file are absolute. */
export interface KubeconfigContent {
  readonly currentContext: string | undefined;
  readonly clusters: ReadonlyMap<string, Entry>;
  readonly users: ReadonlyMap<string, Entry>;
  readonly contexts: ReadonlyMap<string, Entry>;
}

/**
 * Errors omit the YAML parser's message, because it quotes lines that may contain a token.
 *
 * @param folder Base of relative paths. Defaults to the working directory.
 */
export async function parseKubeconfig(text: string, folder?: string): Promise<KubeconfigContent> {
  const problem = sizeProblem(text, sizeLimits.kubeconfig);
  if (problem !== undefined) throw new Error(`it ${problem}`);
  const content = text.trim() === "" ? {} : ((await parseYaml(text)) ?? {});
  if (!isRecord(content)) throw new Error("it is not valid: it has no clusters, users and contexts");
  return {
    currentContext: textOf(content, "current-context"),
    clusters: entries(content, "clusters", "cluster", (entry) =>
      withPaths(entry, ["certificate-authority"], folder),
    ),
    users: entries(content, "users", "user", (entry) => {
      const user = withPaths(entry, ["client-certificate", "client-key", "tokenFile"], folder);
      return isRecord(user["exec"]) ? { ...user, exec: withCommand(user["exec"], folder) } : user;
    }),
    contexts: entries(content, "contexts", "context", (entry) => entry),
  };
}

/** As in client-go, the first file that defines a name or the current context wins. */
export function mergeKubeconfigs(contents: readonly KubeconfigContent[]): KubeconfigContent {
  const lastFirst = [...contents].reverse();
  const merged = (key: "clusters" | "users" | "contexts") =>
    new Map(lastFirst.flatMap((content) => [...content[key]]));
  return {
    currentContext: contents.find(({ currentContext }) => currentContext !== undefined)?.currentContext,
    clusters: merged("clusters"),
    users: merged("users"),
    contexts: merged("contexts"),
  };
}

/**
 * Reads a string field. As in client-go, an empty string counts as unset.
 *
 * @throws CredentialsError for any other type.
 */
export function textOf(entry: Entry, key: string): string | undefined {
  const value = entry[key] ?? "";
  if (typeof value !== "string") throw new CredentialsError(`its ${key} must be a string`);
  return value === "" ? undefined : value;
}

/** Reads a boolean field. kubectl reads YAML 1.1, in which `yes` and `on` are true too. Our parser returns them as text. */
export function isEnabled(entry: Entry, key: string): boolean {
  const value = entry[key];
  return value === true || (typeof value === "string" && /^(y|Y|yes|Yes|YES|on|On|ON)$/.test(value));
}

async function parseYaml(text: string): Promise<unknown> {
  const { load } = await loadLibrary();
  let line: string;
  try {
    return load(text);
  } catch (error) {
    line = lineOf(error);
  }
  throw new Error(`it is not valid: it is neither YAML nor JSON${line}`);
}

function lineOf(error: unknown): string {
  const mark = isRecord(error) ? error["mark"] : undefined;
  return isRecord(mark) && typeof mark["line"] === "number" ? `, see line ${mark["line"] + 1}` : "";
}

function entries(
  content: Entry,
  list: string,
  key: string,
  resolve: (entry: Entry) => Entry,
): Map<string, Entry> {
  const named = content[list] ?? [];
  if (!Array.isArray(named)) throw new Error(`it is not valid: ${list} must be a list`);
  const found = new Map<string, Entry>();
  for (const [index, item] of named.entries()) {
    const element: unknown = item ?? {};
    if (!isRecord(element)) throw new Error(`it is not valid: ${list}[${index}] must be an object`);
    // As in client-go, an entry without a name is valid, and has the empty name.
    const name = textOf(element, "name") ?? "";
    const entry = element[key] ?? {};
    if (!isRecord(entry)) throw new Error(`it is not valid: ${key} of ${list}[${index}] must be an object`);
    if (!found.has(name)) found.set(name, resolve(entry));
  }
  return found;
}

function withPaths(entry: Entry, keys: readonly string[], folder: string | undefined): Entry {
  const result: Record<string, unknown> = { ...entry };
  for (const key of keys) {
    const file = textOf(entry, key);
    if (file !== undefined && folder !== undefined) result[key] = path.resolve(folder, file);
  }
  return result;
}

/** A command without a slash is resolved through PATH. */
function withCommand(exec: Entry, folder: string | undefined): Entry {
  return textOf(exec, "command")?.includes("/") === true ? withPaths(exec, ["command"], folder) : exec;
}
