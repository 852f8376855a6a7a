import * as grpc from "@grpc/grpc-js";
import { paths } from "../../../support/cosi-v1alpha1";
import { Rejection, type MemoryDriver } from "./memory-driver";

/** Response bytes, an error, or no response. */
export type Outcome = Uint8Array | Rejection | "silence";

const verbs = ["getInfo", "create", "delete", "grant", "revoke"] as const;

/**
 * Runs before the driver and overrides its response, unless it returns `undefined`. The path is that of cosi.v1alpha1
 * for every contract.
 */
export type Interceptor = (path: string, body: Buffer) => Outcome | undefined | Promise<undefined>;

/** Serves a driver on a socket. */
export async function serve(
  driver: MemoryDriver,
  socket: string,
  intercept: Interceptor = () => undefined,
): Promise<grpc.Server> {
  const server = new grpc.Server();
  const { names } = driver;
  const served: (readonly [spoken: string, path: string])[] = verbs.map((verb) => [
    names.paths[verb],
    paths[verb],
  ]);
  if (driver.reportsStatus && names.statusPath !== undefined) {
    served.push([names.statusPath, names.statusPath]);
  }
  for (const [spoken, path] of served) {
    const definition = {
      path: spoken,
      requestStream: false,
      responseStream: false,
      requestSerialize: (bytes: Buffer) => bytes,
      requestDeserialize: (bytes: Buffer) => bytes,
      responseSerialize: (bytes: Buffer) => bytes,
      responseDeserialize: (bytes: Buffer) => bytes,
    } as const;
    const handler: grpc.handleUnaryCall<Buffer, Buffer> = (call, callback) => {
      void outcomeOf(driver, path, call.request, intercept).then((outcome) => {
        if (outcome === "silence") return;
        if (outcome instanceof Uint8Array) callback(null, Buffer.from(outcome));
        else callback(errorOf(driver, outcome));
      });
    };
    server.addService({ [spoken]: definition }, { [spoken]: handler });
  }
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix://${socket}`, grpc.ServerCredentials.createInsecure(), (error) => {
      if (error === null) resolve();
      else reject(error);
    });
  });
  return server;
}

async function outcomeOf(
  driver: MemoryDriver,
  path: string,
  body: Buffer,
  intercept: Interceptor,
): Promise<Outcome> {
  try {
    const instead = await intercept(path, body);
    if (instead !== undefined) return instead;
    return path === driver.names.statusPath ? driver.status(body) : driver.answer(path, body);
  } catch (error) {
    if (error instanceof Rejection) return error;
    throw error;
  }
}

function errorOf({ faults }: MemoryDriver, { code, message }: Rejection): Partial<grpc.StatusObject> {
  const metadata = new grpc.Metadata();
  if (faults.has("status details")) metadata.set("grpc-status-details-bin", Buffer.from([8, code]));
  return { code, details: faults.has("empty message") ? "" : message, metadata };
}
