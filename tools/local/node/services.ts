/** Runs inside the node, in place of CoreDNS and kube-proxy. A Service is set up when a Pod first resolves its name. */
import { execFileSync } from "node:child_process";
import { createSocket } from "node:dgram";

import { ApiServer } from "../api-server";
import { NODE_ADDRESS } from "./configuration";
import { startRelay, type Address } from "./relay";

interface Port {
  readonly name?: string;
  readonly port: number;
}

interface Service {
  readonly spec: { readonly clusterIP: string; readonly ports: readonly Port[] };
}

interface Endpoints {
  readonly subsets?: readonly { addresses?: readonly { ip: string }[]; ports: readonly Port[] }[];
}

const api = new ApiServer("kubeconfig");
const relays = new Map<string, Promise<unknown>>();

const HEADER_BYTES = 12;
const TYPE_A = 1;
const FLAGS = { found: 0x8580, unknownName: 0x8583 };
/** The question's name, type A, class IN, five seconds to live, and four bytes of data. */
const ANSWER_START = [0xc0, HEADER_BYTES, 0, TYPE_A, 0, 1, 0, 0, 0, 5, 0, 4];

/** Resolves `<name>.<namespace>.svc.cluster.local`, and no other name. */
export function serveServices(): void {
  const server = createSocket("udp4", (query, client) => {
    respond(query).then((response) => {
      server.send(response, client.port, client.address);
    }, console.error);
  });
  server.bind(53, NODE_ADDRESS);
}

async function respond(query: Buffer): Promise<Buffer> {
  const labels: string[] = [];
  let end = HEADER_BYTES;
  for (let length; (length = query.readUInt8(end++)) > 0; end += length)
    labels.push(query.toString("ascii", end, end + length));
  const [name = "", namespace = "", ...domain] = labels;
  const ip =
    domain.join(".") === "svc.cluster.local"
      ? await expose(namespace, name).catch(() => undefined)
      : undefined;
  const hasAnswer = ip !== undefined && query.readUInt16BE(end) === TYPE_A;
  const answer = hasAnswer ? [...ANSWER_START, ...ip.split(".").map(Number)] : [];
  const response = Buffer.concat([query.subarray(0, end + 4), Buffer.from(answer)]).fill(0, 6, HEADER_BYTES);
  response.writeUInt16BE(ip === undefined ? FLAGS.unknownName : FLAGS.found, 2);
  response.writeUInt16BE(Number(hasAnswer), 6);
  return response;
}

/** Gives the node the Service's cluster IP, and relays its ports. */
async function expose(namespace: string, name: string): Promise<string> {
  const read = (plural: string) => api.object(`/api/v1/namespaces/${namespace}/${plural}/${name}`);
  const { clusterIP: host, ports } = ((await read("services")) as Service).spec;
  for (const { name: portName, port } of ports) {
    const key = `${host}:${port}`;
    if (!relays.has(key)) {
      execFileSync("busybox", ["ip", "address", "replace", `${host}/32`, "dev", "lo"]);
      relays.set(
        key,
        startRelay({ host, port }, async () =>
          readyAddress((await read("endpoints")) as Endpoints, portName),
        ),
      );
    }
    await relays.get(key);
  }
  return host;
}

function readyAddress({ subsets: [subset] = [] }: Endpoints, portName: string | undefined): Address {
  const host = subset?.addresses?.[0]?.ip;
  const port = subset?.ports.find(({ name }) => name === portName)?.port;
  if (host === undefined || port === undefined) throw new Error("The Service has no ready Pod.");
  return { host, port };
}
