import { once } from "node:events";
import * as net from "node:net";
import { startLocalPostgres } from "../../../tools/local/postgres";
import { startLocalStore } from "../../../tools/local/store";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { adminClient, s3Client } from "../../../tools/local/stores/clients";
import { garageCall } from "../../../tools/local/stores/garage";
import type { Properties } from "../lifecycle";
import { PostgresContents, query, queryAs, type DatabaseEnvironment } from "../drivers/postgres-query";
import { assertWorks, keyOf } from "./probes";

/** A local port that can lead to another server later, as that of `kubectl port-forward` does. */
export class LocalPort {
  #target: number | undefined;
  readonly #sockets = new Set<net.Socket>();
  readonly #server = net.createServer((socket) => {
    if (this.#target === undefined) {
      socket.destroy();
      return;
    }
    const onward = net.connect(this.#target, "127.0.0.1");
    for (const end of [socket, onward]) this.#sockets.add(end.on("error", () => undefined));
    socket.pipe(onward).pipe(socket);
  });

  async start(): Promise<void> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
  }

  /** @returns The local port. */
  forwardTo(target: number | undefined): number {
    this.#target = target;
    for (const socket of this.#sockets) socket.destroy();
    return (this.#server.address() as net.AddressInfo).port;
  }

  stop(): void {
    this.forwardTo(undefined);
    this.#server.close();
  }
}

/** A real store. All those of one product have the same administrator's name. */
export interface ForwardedStore {
  /** Points the ports at this store, and returns the driver's environment. */
  forward(data: LocalPort, admin: LocalPort): Record<string, string>;
  buckets(): Promise<string[]>;
  accounts(): Promise<string[]>;
  assertWorks(access: Properties): Promise<void>;
  deleteAccount(access: Properties): Promise<unknown>;
  deleteBucket(name: string): Promise<unknown>;
  stop(): Promise<void>;
}

export function startForwardedStore(
  product: "minio" | "rustfs" | "garage" | "postgres",
): Promise<ForwardedStore> {
  return product === "postgres" ? startDatabaseServer() : startObjectStore(product);
}

async function startObjectStore(product: "minio" | "rustfs" | "garage"): Promise<ForwardedStore> {
  const root = { MINIO_ROOT_USER: "root-user", RUSTFS_ACCESS_KEY: "root-user" };
  const started = await startLocalStore(product, undefined, undefined, root);
  const { admin } = started;
  const store = admin ? started : { ...started, accessKeyId: "root-user" };
  const through = (port: LocalPort, url: string) =>
    `http://127.0.0.1:${port.forwardTo(Number(new URL(url).port))}`;
  return {
    forward: (data, adminPort) =>
      driverEnvironment({
        ...store,
        endpoint: through(data, store.endpoint),
        ...(admin && { admin: { ...admin, endpoint: through(adminPort, admin.endpoint) } }),
      }),
    buckets: () => administratorOf(store).buckets(),
    accounts: () => administratorOf(store).users(),
    assertWorks: (access) => assertWorks({ ...keyOf(access), endpoint: store.endpoint }),
    deleteAccount(access) {
      const accessKey = keyOf(access).accessKeyId;
      return admin
        ? garageCall(admin, `DeleteKey?id=${accessKey}`)
        : adminClient(store, "minio")("DELETE", "remove-user", { accessKey });
    },
    async deleteBucket(name) {
      if (admin === undefined) return s3Client(store).deleteBucket({ Bucket: name });
      const { id } = await garageCall<{ id: string }>(admin, `GetBucketInfo?globalAlias=${name}`);
      return garageCall(admin, `DeleteBucket?id=${id}`);
    },
    stop: store.stop,
  };
}

async function startDatabaseServer(): Promise<ForwardedStore> {
  const server = await startLocalPostgres();
  const contents = await PostgresContents.of(server);
  return {
    forward: (data) => ({ ...server.environment, PGPORT: String(data.forwardTo(server.port)) }),
    buckets: () => contents.databases(),
    accounts: () => contents.logins(),
    async assertWorks(access) {
      const { postgres } = access["credentials"] as { postgres: DatabaseEnvironment };
      await queryAs({ ...postgres, PGPORT: String(server.port) }, "SELECT 1");
    },
    deleteAccount(access) {
      const role = `"${String(access["accountId"])}"`;
      return query(server, `DROP OWNED BY ${role}; DROP ROLE ${role}`, String(access["deploymentId"]));
    },
    deleteBucket: (name) => query(server, `DROP DATABASE "${name}"`),
    stop: server.stop,
  };
}
