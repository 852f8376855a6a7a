import type { Stack } from "../../tools/local/stack";
import type { ApiReader } from "../parts/api-reader";
import type { DriverProcess } from "../parts/driver-process";
import { requestsBetween, requestsSoFar, type Requests } from "./api-requests";
import { measure, type CommandCost } from "./command";
import { stateSize } from "./state-size";

export const commands = ["up", "preview", "refresh", "destroy"] as const;

export type Command = (typeof commands)[number];

const argumentsOf: Readonly<Record<Command, readonly string[]>> = {
  up: ["up", "--yes", "--skip-preview"],
  preview: ["preview", "--expect-no-changes"],
  refresh: ["refresh", "--yes", "--skip-preview", "--expect-no-changes"],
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
  readonly namespace: string;
}

/** Runs and measures the commands of one stack. */
export class Cycle {
  constructor(
    private readonly stack: Stack,
    private readonly parts: Parts,
    private readonly variables: Readonly<Record<string, string>>,
    private readonly failing = 0,
  ) {}

  async run(command: Command): Promise<Step> {
    const { api, driver } = this.parts;
    await driver.forget(this.failing);
    const before = await requestsSoFar(api);
    const cost = await measure(this.stack, argumentsOf[command], this.variables);
    const { counts: rpcs } = await driver.calls();
    const requests = requestsBetween(before, await requestsSoFar(api));
    return {
      ...cost,
      rpcs,
      requests,
      stateBytes: command === "up" ? (await stateSize(this.stack)).bytes : 0,
    };
  }
}
