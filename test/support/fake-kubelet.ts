import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import * as https from "node:https";
import { connect, type AddressInfo } from "node:net";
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
  readonly socket?: string;
  /** The loopback port of a test server, by the port at which it appears in the Pod. */
  readonly ports?: Readonly<Record<number, number>>;
  /** @default app=driver */
  readonly labels?: Record<string, string>;
  /** @default the containers "driver" and "relay" */
  readonly spec?: object;
  /** The reason why the Pod is not ready. */
  readonly waiting?: string;
}

/**
 * Serves the kubelet's exec and port forwarding endpoints on loopback for a real API server. There is no container runtime: an exec in a
 * container named "relay" starts the real socat as a local process, and other containers have no programs.
 */
export class FakeKubelet {
  /** The Pod of each exec so far. */
  readonly execs: string[] = [];
  /** The Pod of each forwarded connection so far. */
  readonly forwards: string[] = [];
  readonly #node = `fake-${randomUUID()}`;
  readonly #server = https.createServer(new CertificateAuthority().issue(["127.0.0.1"]));
  readonly #streams = new WebSocketServer({ server: this.#server });
  readonly #pods = new Map<string, FakePod>();
  readonly #exits: Promise<unknown>[] = [];

  private constructor(
    private readonly client: KubernetesClient,
    private readonly socat: string,
  ) {
    this.#streams.on("connection", (stream, request) => {
      stream.on("error", () => undefined);
      const url = new URL(request.url ?? "", "https://localhost");
      if (url.pathname.startsWith("/portForward/")) this.#forward(stream, url);
      else this.#exec(stream, url);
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

  async addPod(pod: FakePod): Promise<void> {
    const { namespace, name, labels = { app: "driver" }, spec, waiting } = pod;
    this.#pods.set(`${namespace}/${name}`, pod);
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

  #forward(stream: WebSocket, { pathname, searchParams }: URL): void {
    const [, , namespace = "", pod = ""] = pathname.split("/");
    const port = Number(searchParams.get("port"));
    this.forwards.push(pod);
    const send = senderOf(stream);
    for (const channel of [0, 1]) send(channel, Buffer.of(port & 0xff, port >> 8));
    const refuse = (): void => {
      send(1, `error forwarding port ${port} to pod ${pod}: connection refused`);
      stream.close();
    };
    const local = this.#pods.get(`${namespace}/${pod}`)?.ports?.[port];
    if (local === undefined) {
      refuse();
      return;
    }
    const socket = connect({ host: "127.0.0.1", port: local, noDelay: true });
    socket.on("data", send.bind(undefined, 0)).on("error", refuse);
    socket.on("end", () => {
      stream.close();
    });
    stream.on("message", (message: Buffer) => socket.write(message.subarray(1)));
    stream.once("close", () => socket.destroy());
  }

  #exec(stream: WebSocket, { pathname, searchParams }: URL): void {
    const [, , namespace = "", pod = "", container] = pathname.split("/");
    const [program = "", ...args] = searchParams.getAll("command");
    const socket = this.#pods.get(`${namespace}/${pod}`)?.socket;
    this.execs.push(pod);
    const send = senderOf(stream);
    const finish = (message?: string): void => {
      send(3, JSON.stringify({ status: message === undefined ? "Success" : "Failure", message }));
      stream.close();
    };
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

function senderOf(stream: WebSocket): (channel: number, data: Buffer | string) => void {
  return (channel, data) => {
    stream.send(Buffer.concat([Buffer.of(channel), Buffer.from(data)]));
  };
}
