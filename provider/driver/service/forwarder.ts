import { once } from "node:events";
import * as net from "node:net";
import type { KubernetesClient } from "../../kubernetes/client";
import type { ExecStream } from "../../kubernetes/exec-stream";
import { errorText } from "../../util/error-text";
import { ConnectFailure } from "../connect/connect-failure";
import { toConnectFailure } from "../pod/cluster";
import { splice } from "../pod/tunnel";
import { findTarget, type ServicePort, type ServiceTarget } from "./target";

/** Below the drivers' request timeouts, so that a request is never delivered after its sender has given up. */
const openTimeoutMs = 15_000;

/** Carries connections of any protocol to a Service's port, through the API server's port forwarding. */
export class ServiceForwarder {
  #failure: ConnectFailure | undefined;

  constructor(
    private readonly client: KubernetesClient,
    private readonly service: ServicePort,
  ) {}

  /** Why a connection failed, unless data has arrived since. Its client sees only a closed socket. */
  get failure(): ConnectFailure | undefined {
    return this.#failure;
  }

  /**
   * Checks the Service, its Pods and the user's rights.
   *
   * @returns The port that workloads use.
   * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
   */
  async verify(): Promise<number> {
    const { stream, port } = await this.#open();
    stream.destroy();
    return port;
  }

  /**
   * Serves a Unix socket, which does not keep the process alive. A TCP port would be open to other local users.
   *
   * @param path In a folder that only this user can enter.
   */
  async listen(path: string): Promise<net.Server> {
    const server = net.createServer((socket) => void this.#forward(socket.unref()));
    await once(server.listen(path), "listening").catch((error: unknown) => {
      throw new ConnectFailure("DriverUnreachable", `cannot create a local socket: ${errorText(error)}`, {
        hint: "Set TMPDIR to a writable folder.",
      });
    });
    return server.unref();
  }

  async #forward(socket: net.Socket): Promise<void> {
    const { namespace, name, inputs } = this.service;
    const fail = (reason: string, hint: string): void => {
      const detail = `port forwarding to Service ${namespace}/${name} ${reason}`;
      this.#failure = new ConnectFailure("ServiceNotReady", detail, { hint });
    };
    // "close" follows every error.
    socket.on("error", () => undefined);
    const timer = setTimeout(() => {
      fail(`did not start within ${openTimeoutMs / 1000} s`, "Check the API server and the Pod's node.");
      socket.destroy();
    }, openTimeoutMs).unref();
    try {
      const { stream, pod, podPort } = await this.#open();
      if (socket.destroyed) {
        stream.destroy();
        return;
      }
      splice(socket, stream);
      stream.on("data", () => (this.#failure = undefined));
      // The upgrade also succeeds for a closed port.
      void stream.exited.then((output) => {
        if (output === "") return;
        const hint = `Check ${inputs.port}, and that the store listens on that port of the Pod's loopback address.`;
        fail(`failed at port ${podPort} of Pod ${pod}: ${output}`, hint);
      });
    } catch (error) {
      if (error instanceof ConnectFailure) this.#failure = error;
      socket.destroy();
    } finally {
      clearTimeout(timer);
    }
  }

  /** Looks the Pod up for each connection, because it can be replaced at any time. */
  async #open(): Promise<ServiceTarget & { stream: ExecStream }> {
    const { namespace } = this.service;
    try {
      const target = await findTarget(this.client, this.service);
      return {
        ...target,
        stream: await this.client.portForward({ namespace, name: target.pod }, target.podPort),
      };
    } catch (error) {
      throw toConnectFailure(error, "port-forward", {
        errorCode: "StoreForbidden",
        hint: `Grant "get" on services, "list" on pods, and "get" and "create" on pods/portforward, in namespace ${namespace}. This package's rbac/store-access.yaml has the Role.`,
      });
    }
  }
}
