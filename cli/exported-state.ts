// Gets a stack's state and configuration from Pulumi, and reads exported states.
import { existsSync } from "node:fs";
import * as path from "node:path";
import { maxDepth } from "../provider/util/json-text";
import { isRecord, isSecretOutput, mapValues, nonEmpty, tryParseJson } from "../provider/util/values";
import type { Terminal } from "./command";
import { InputError, maxStackMiB, parsePulumiJson, readFileText, snapshotOf, tooDeep } from "./input";
import { hiddenOrValue, readable } from "./review/values";
import { runPulumi } from "./run-pulumi";
import { UsageError } from "./usage-error";

export type ExportedResource = Readonly<Record<string, unknown>>;

/** True if Pulumi finds a project from this folder. */
export function isInProject(folder: string | undefined): boolean {
  if (folder === undefined) return false;
  const parent = path.dirname(folder);
  const hasProject = ["yaml", "yml", "json"].some((type) => existsSync(path.join(folder, `Pulumi.${type}`)));
  return hasProject || (parent !== folder && isInProject(parent));
}

/** The arguments that select a stack, or none for the current one. */
export function stackArguments(stack: string | undefined): string[] {
  return stack === undefined ? [] : [`--stack=${stack}`];
}

/** Runs `pulumi stack export`, which takes no lock. The result stays in memory. @throws InputError */
export function exportState(args: readonly string[], terminal: Terminal): Promise<string> {
  return outputOf(["stack", "export", ...args], terminal);
}

/** The stack's `kubernetes:kubeconfig` and `kubernetes:context`, which the state lacks. @throws InputError */
export async function readClusterConfig(stack: string | undefined, terminal: Terminal) {
  const config = tryParseJson(
    await outputOf(["config", "--json", "--show-secrets", ...stackArguments(stack)], terminal),
  );
  const valueOf = (key: string) => nonEmpty(readable(hiddenOrValue(config, `kubernetes:${key}.value`)));
  return { kubeconfig: valueOf("kubeconfig"), context: valueOf("context") };
}

async function outputOf(args: readonly string[], terminal: Terminal): Promise<string> {
  const result = await runPulumi(args, terminal);
  if (!result.ok) throw new InputError(result.problem);
  return result.stdout;
}

/** Returns the text of a value of `--state`, and its name for messages. */
export async function readStateFile(
  file: string,
  { input }: Terminal,
): Promise<[text: string, name: string]> {
  if (file !== "-") return [await readFileText(file, maxStackMiB), file];
  if (input !== undefined) return [await input(maxStackMiB), "the input"];
  throw new UsageError("Nothing is piped in for --state -. Pipe in pulumi stack export, or pass a file.");
}

/**
 * Reads the output of `pulumi stack export`, or a checkpoint file of a state backend.
 *
 * @returns Its resources, and those of interrupted operations, which the next update completes.
 * @throws InputError
 */
export function resourcesIn(
  text: string,
  source: string,
): { resources: ExportedResource[]; pending: ExportedResource[] } {
  const advice = "Pass the complete output of pulumi stack export.";
  const snapshot = snapshotOf(parsePulumiJson(text, source, advice));
  const { resources: stored, pending_operations: interrupted } = isRecord(snapshot) ? snapshot : {};
  const [resources, operations] = [stored ?? [], interrupted ?? []];
  if (isRecord(snapshot) && Array.isArray(resources) && Array.isArray(operations)) {
    const pending = operations.map((each) => hiddenOrValue(each, "resource"));
    if (resources.every(isResource) && pending.every(isResource)) return { resources, pending };
  }
  throw new InputError(`${source} is not the state of a Pulumi stack. ${advice}`);
}

function isResource(value: unknown): value is ExportedResource {
  return isRecord(value) && typeof value["urn"] === "string";
}

/** Unwraps the secrets of `--show-secrets`. Encrypted ones stay hidden. @throws InputError */
export function withoutSecretWrappers(resource: ExportedResource): ExportedResource {
  return mapValues(resource, (value) => unwrapped(value, 1));
}

function unwrapped(value: unknown, depth: number): unknown {
  // A secret's `plaintext` is JSON in a string, so the check of the file has not seen its nesting.
  if (depth > maxDepth) throw tooDeep("A secret in the state");
  const inner = (part: unknown) => unwrapped(part, depth + 1);
  if (Array.isArray(value)) return value.map(inner);
  if (!isRecord(value)) return value;
  const { plaintext } = value;
  if (isSecretOutput(value) && typeof plaintext === "string") return inner(tryParseJson(plaintext));
  return mapValues(value, inner);
}
