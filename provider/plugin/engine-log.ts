import { AsyncLocalStorage } from "node:async_hooks";
import * as grpc from "@grpc/grpc-js";
import type { IEngineClient } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb";
import { engineClient } from "../pulumi/sdk-workarounds";
import { engineAddress } from "../util/host-process";

const timeoutMilliseconds = 2_000;

const warningPrefix = "warning: ";

// Not a field: each instance slows every later promise of the process.
const resource = new AsyncLocalStorage<string>();

/** Sends log lines to the engine, which shows them under their resource. */
export class EngineLog {
  readonly #pending = new Set<Promise<void>>();
  #client: IEngineClient | undefined;

  /** Attributes the lines that `call` logs to a resource, and flushes them before it returns. */
  during<Result>(urn: string, call: () => Promise<Result>): Promise<Result> {
    return resource.run(urn, async () => {
      try {
        return await call();
      } finally {
        await Promise.all(this.#pending);
      }
    });
  }

  /** Logs a line, or prints it if there is no engine. */
  readonly show = (line: string): void => {
    const address = engineAddress();
    if (address === undefined) {
      process.stdout.write(`${line}\n`);
      return;
    }
    this.#client ??= engineClient(address);
    const isWarning = line.startsWith(warningPrefix);
    const request = new LogRequest()
      .setSeverity(isWarning ? LogSeverity.WARNING : LogSeverity.INFO)
      .setMessage(isWarning ? line.slice(warningPrefix.length) : line)
      .setUrn(resource.getStore() ?? "");
    const sending = this.#send(this.#client, request).finally(() => this.#pending.delete(sending));
    this.#pending.add(sending);
  };

  /** A failure to log is ignored. */
  #send(client: IEngineClient, request: LogRequest): Promise<void> {
    return new Promise((resolve) => {
      const options = { deadline: Date.now() + timeoutMilliseconds };
      client.log(request, new grpc.Metadata(), options, () => {
        resolve();
      });
    });
  }
}
