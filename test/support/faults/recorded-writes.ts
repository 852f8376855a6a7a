import * as fs from "node:fs";
import * as path from "node:path";
import { isRecord } from "../../../provider/util/values";
import type { ApiPoint } from "./api-proxy";
import type { ProgramStack } from "../program-stack";

/** `update` is an `up` with an edited program. */
export type Command = "up" | "update" | "destroy";

/** A write to the API server, as recorded from an undisturbed run. */
export interface Write {
  /** The method, the kind and the changed fields. */
  readonly what: string;
  /** The resource that sends the write, and fails with it. */
  readonly stopsAt: string;
  /** The command's RPCs before the write. */
  readonly sent: readonly string[];
}

/** One line for each write and RPC of a scenario, in order: `<command> | <resource> | <write, or "call <rpc>">`. */
export function recordingOf(scenario: string): string {
  return path.join(__dirname, "writes", `${scenario.replaceAll(" ", "-")}.txt`);
}

function stepsOf(scenario: string, command: Command): { stopsAt: string; what: string; rpc?: string }[] {
  const file = recordingOf(scenario);
  const lines = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : [];
  return lines.flatMap((line) => {
    const [of, stopsAt = "", what = ""] = line.split(" | ");
    if (of !== command) return [];
    return [{ stopsAt, what, ...(what.startsWith("call ") && { rpc: what.slice("call ".length) }) }];
  });
}

export function rpcsOf(scenario: string, command: Command): string[] {
  return stepsOf(scenario, command).flatMap(({ rpc }) => rpc ?? []);
}

export function writesOf(scenario: string, command: Command): Write[] {
  const sent: string[] = [];
  return stepsOf(scenario, command).flatMap(({ stopsAt, what, rpc }) => {
    if (rpc === undefined) return [{ what, stopsAt, sent: [...sent] }];
    sent.push(rpc);
    return [];
  });
}

/** A run that resumes can change more fields with the same write. */
export function isWrite(
  { what, stopsAt }: Write,
  point: ApiPoint,
  stack: Pick<ProgramStack, "running">,
): boolean {
  const words = describeWrite(point).split(" ");
  return stack.running === stopsAt && what.split(" ").every((word) => words.includes(word));
}

/** Describes a write without the names and ids that differ between runs. */
export function describeWrite({ method, path: url, body }: ApiPoint): string {
  const [plural, , ...subresource] = url
    .replace(/^\/(api|apis\/[^/]+)\/[^/]+(\/namespaces\/[^/]+)?\//, "")
    .split("/");
  const fields = method === "PATCH" ? fieldsOf(JSON.parse(body)) : [];
  return [method, [plural, ...subresource].join("/"), ...fields].join(" ");
}

function fieldsOf(patch: unknown): string[] {
  return Object.entries(isRecord(patch) ? patch : {}).flatMap(([key, value]) => {
    const name = key.replace(/^.*\//, "").replace(/-[0-9a-f]{8,}$/, "");
    if (name === "resourceVersion" || name === "uid") return [];
    if (Array.isArray(value)) return [`${name}[${value.length}]`];
    if (isRecord(value)) return fieldsOf(value);
    const isStable = name === "phase" || value === "" || value === null || typeof value === "boolean";
    return [isStable ? `${name}=${String(value)}` : name];
  });
}
