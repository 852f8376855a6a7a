import * as grpc from "@grpc/grpc-js";
import { EngineService } from "@pulumi/pulumi/proto/engine_grpc_pb";
import { LogSeverity, type LogRequest } from "@pulumi/pulumi/proto/engine_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";

/** A message logged to the engine. */
export interface LogEntry {
  readonly severity: string | undefined;
  readonly urn: string;
  readonly message: string;
}

/** A fake engine that records a plugin's log messages. */
export class RecordingEngine {
  readonly logs: LogEntry[] = [];
  readonly #server = new grpc.Server();
  #port = 0;

  async start(): Promise<this> {
    this.#server.addService(EngineService, {
      log: ({ request }: { request: LogRequest }, done: grpc.sendUnaryData<Empty>) => {
        const [severity] =
          Object.entries(LogSeverity).find(([, value]) => value === request.getSeverity()) ?? [];
        this.logs.push({ severity, urn: request.getUrn(), message: request.getMessage() });
        done(null, new Empty());
      },
    });
    this.#port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
        if (error === null) resolve(port);
        else reject(error);
      });
    });
    return this;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  /** Stops abruptly, like a killed CLI. */
  kill(): void {
    this.#server.forceShutdown();
  }
}
