import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import * as https from "node:https";
import type { AddressInfo } from "node:net";
import { WebSocketServer, type WebSocket } from "ws";
import type { KubernetesClient } from "../../provider/kubernetes/client";
import { podKind } from "../../provider/kubernetes/object";
import { provideTool } from "../../tools/toolchain/toolchain";
import { CertificateAuthority } from "./certificate-authority";

const nodeKind = { apiVersion: "v1", kind: "Node", plural: "nodes" };
const mountedSocket = "/var/lib/cosi/cosi.sock";

export interface FakePod {
  readonly namespace: string;
  readonly name: string;
  /** The local socket that appears in the Pod as /var/lib/cosi/cosi.sock. */
  readonly socket: string;
  /** @default app=driver */
  readonly labels?: Record<string, string>;
  /** @default the containers "driver" and "relay" */
  readonly spec?: object;
  /** The reason why the Pod is not ready. */
  readonly waiting?: string;
}

/**
 * Serves the kubelet's exec endpoint on loopback for a real API server. There is no container runtime: an exec in a
 * container named "relay" starts the real socat as a local process, and other containers have no programs.
 */
export class FakeKubelet {
  /** The Pod of each exec so far. */
  readonly execs: string[] = [];
  readonly #node = `fake-${randomUUID()}`;
  readonly #server = https.createServer(new CertificateAuthority().issue(["127.0.0.1"]));
  readonly #streams = new WebSocketServer({ server: this.#server });
  readonly #sockets = new Map<string, string>();
  readonly #exits: Promise<unknown>[] = [];

  private constructor(
    private readonly client: KubernetesClient,
    private readonly socat: string,
  ) {
    this.#streams.on("connection", (stream, request) => {
      this.#exec(stream, new URL(request.url ?? "", "https://localhost"));
    });
  }

  static async start(client: KubernetesClient): Promise<FakeKubelet> {
    const kubelet = new FakeKubelet(client, (await provideTool("socat")).path);
    await once(kubelet.#server.listen(0, "127.0.0.1"), "listening");
    await client.create(nodeKind, {
      metadata: { name: kubelet.#node },
      status: {
        addresses: [{ type: "InternalIP", address: "127.0.0.1" }],
        daemonEndpoints: { kubeletEndpoint: { Port: (kubelet.#server.address() as AddressInfo).port } },
      },
    });
    return kubelet;
  }

  async addPod({
    namespace,
    name,
    socket,
    labels = { app: "driver" },
    spec,
    waiting,
  }: FakePod): Promise<void> {
    this.#sockets.set(`${namespace}/${name}`, socket);
    const containers = ["driver", "relay"].map((container) => ({ name: container, image: "fake" }));
    await this.client.create(podKind, {
      metadata: { namespace, name, labels },
      spec: { containers, ...spec, nodeName: this.#node },
    });
    await this.client.patchStatus(
      podKind,
      { namespace, name },
      {
        phase: "Running",
        conditions: [{ type: "Ready", status: waiting === undefined ? "True" : "False" }],
        containerStatuses:
          waiting === undefined ? [] : [{ name: "driver", state: { waiting: { reason: waiting } } }],
      },
    );
  }

  /** Drops all open streams without a close frame. */
  cut(): void {
    for (const stream of this.#streams.clients) stream.terminate();
  }

  /** Resolves when every socat process has exited. */
  async idle(): Promise<void> {
    await Promise.all(this.#exits);
  }

  async stop(): Promise<void> {
    this.cut();
    this.#server.close();
    await this.idle();
  }

  #exec(stream: WebSocket, { pathname, searchParams }: URL): void {
    const [, , namespace = "", pod = "", container] = pathname.split("/");
    const [program = "", ...args] = searchParams.getAll("command");
    const socket = this.#sockets.get(`${namespace}/${pod}`);
    this.execs.push(pod);
    const send = (channel: number, data: Buffer | string): void => {
      stream.send(Buffer.concat([Buffer.of(channel), Buffer.from(data)]));
    };
    const finish = (message?: string): void => {
      send(3, JSON.stringify({ status: message === undefined ? "Success" : "Failure", message }));
      stream.close();
    };
    stream.on("error", () => undefined);
    send(1, "");
    if (container !== "relay" || program !== "socat") {
      finish(`exec: "${program}": executable file not found in $PATH`);
      return;
    }
    // This endpoint has no authentication, so it connects to nothing but the Pod's socket.
    if (socket === undefined || args.join(" ") !== `STDIO UNIX-CONNECT:${mountedSocket}`) {
      finish(`the fake kubelet does not run socat ${args.join(" ")}`);
      return;
    }
    const child = spawn(this.socat, ["STDIO", `UNIX-CONNECT:${socket}`]);
    this.#exits.push(once(child, "close"));
    child.stdin.on("error", () => undefined);
    child.stdout.on("data", send.bind(undefined, 1));
    child.stderr.on("data", send.bind(undefined, 2));
    child.once("close", (code) => {
      finish(
        code === 0 ? undefined : `command terminated with non-zero exit code: exit code ${String(code)}`,
      );
    });
    stream.on("message", (message: Buffer) => {
      if (message[0] === 0) child.stdin.write(message.subarray(1));
    });
    // Like a container runtime, close stdin and leave it to the process to exit.
    stream.once("close", () => child.stdin.end());
  }
}
