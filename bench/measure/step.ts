import * as fs from "node:fs";
import * as path from "node:path";
import type { Stack } from "../../tools/local/stack";
import type { ApiReader } from "../parts/api-reader";
import type { DriverProcess } from "../parts/driver-process";
import { requestsBetween, requestsSoFar, type Requests } from "./api-requests";
import { measure, type CommandCost } from "./command";

export type Command = "up" | "preview" | "destroy";

const argumentsOf: Readonly<Record<Command, readonly string[]>> = {
  up: ["up", "--yes", "--skip-preview"],
  preview: ["preview", "--expect-no-changes"],
  destroy: ["destroy", "--yes", "--skip-preview"],
};

/** The cost of one command. */
export interface Step extends CommandCost {
  /** Number of RPCs, by name. */
  readonly rpcs: Readonly<Record<string, number>>;
  /** Number of requests to the API server, by resource. */
  readonly requests: Requests;
  /** Size of the state after an `up`; 0 for other commands. */
  readonly stateBytes: number;
}

/** The servers that a benchmark uses. */
export interface Parts {
  readonly kubeconfig: string;
  readonly api: ApiReader;
  readonly driver: DriverProcess;
}

/** Runs and measures one command of a stack. */
export async function runStep(
  stack: Stack,
  { api, driver }: Parts,
  command: Command,
  variables: Readonly<Record<string, string>>,
): Promise<Step> {
  await driver.forget();
  const before = await requestsSoFar(api);
  const cost = await measure(stack, argumentsOf[command], variables);
  const { counts: rpcs } = await driver.calls();
  const requests = requestsBetween(before, await requestsSoFar(api));
  return { ...cost, rpcs, requests, stateBytes: command === "up" ? stateBytes(stack) : 0 };
}

/** The size of the only checkpoint in the backend folder, ignoring its `.bak` backup. */
function stateBytes({ environment }: Stack): number {
  const folder = path.join(environment.backend, ".pulumi", "stacks");
  const files = fs.readdirSync(folder, { recursive: true, encoding: "utf8" });
  const file = files.find((name) => name.endsWith(".json"));
  if (file === undefined) throw new Error(`there is no state in ${folder}: ${files.join(", ")}`);
  return fs.statSync(path.join(folder, file)).size;
}
