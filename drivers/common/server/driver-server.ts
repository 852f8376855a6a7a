import {
  Server,
  ServerCredentials,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { promisify } from "node:util";
import { HealthImplementation } from "grpc-health-check";
import type { SocketConfig } from "./socket-config";
import { claimSocketPath, preservingForeignSocket, socketFile } from "./socket";

export interface Service {
  readonly definition: ServiceDefinition;
  readonly implementation: UntypedServiceImplementation;
}

export interface DriverServer {
  /**
   * Rejects new calls, waits for `work` and removes the socket. Remaining streams, such as health watches, are closed.
   */
  stop(work: Promise<unknown>): Promise<void>;
}

/** Time allowed for the last responses to be sent. */
const FLUSH_MS = 1_000;

/**
 * Serves the services and the health service on the socket. The umask is changed during the bind, so that the socket
 * never has wider permissions.
 *
 * @throws ConfigError if the socket path is unusable.
 */
export async function startServer(socket: SocketConfig, services: readonly Service[]): Promise<DriverServer> {
  await claimSocketPath(socket);
  const server = new Server();
  for (const { definition, implementation } of services) {
    server.addService(definition, implementation);
  }
  const health = new Health(services.map(({ definition }) => definition));
  health.addTo(server);
  const umask = process.umask(0o777 & ~socket.mode);
  try {
    await promisify(server.bindAsync.bind(server))(
      `unix://${socket.path}`,
      ServerCredentials.createInsecure(),
    );
  } finally {
    process.umask(umask);
  }
  const own = socketFile(socket.path);
  return {
    stop: async (work) => {
      health.stop();
      const closed = preservingForeignSocket(socket.path, own, () =>
        promisify(server.tryShutdown.bind(server))(),
      );
      await work.catch(() => undefined);
      const cut = setTimeout(() => {
        server.forceShutdown();
      }, FLUSH_MS);
      await closed;
      clearTimeout(cut);
    },
  };
}

/** The service name that stands for the whole server. */
const WHOLE_SERVER = "";

/** The standard service `grpc.health.v1.Health`: a service is healthy from the start of the server to its stop. */
class Health {
  readonly #names: readonly string[];
  readonly #implementation: HealthImplementation;

  constructor(services: readonly ServiceDefinition[]) {
    this.#names = [WHOLE_SERVER, ...services.map(nameOf)];
    this.#implementation = new HealthImplementation(
      Object.fromEntries(this.#names.map((name) => [name, "SERVING"])),
    );
  }

  addTo(server: Server): void {
    this.#implementation.addToServer(server);
  }

  /** Reports NOT_SERVING to watchers. */
  stop(): void {
    for (const name of this.#names) {
      this.#implementation.setStatus(name, "NOT_SERVING");
    }
  }
}

/** `package.Service`, from the path `/package.Service/Method` of any of its methods. */
function nameOf(service: ServiceDefinition): string {
  return Object.values(service)[0]?.path.split("/")[1] ?? "";
}
