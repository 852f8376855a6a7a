import type { KubernetesClient } from "../../kubernetes/client";
import { podKind, type KubernetesKind, type KubernetesObject } from "../../kubernetes/object";
import { ConnectFailure } from "../connect/connect-failure";
import { containersOf, describePods, permanent, readyPods, type Pod } from "../pod/cluster";
import type { Port } from "./settings";

export const serviceKind: KubernetesKind = { apiVersion: "v1", kind: "Service", plural: "services" };

/** One port of a Service. */
export interface ServicePort {
  readonly namespace: string;
  readonly name: string;
  readonly port: Port;
  /** If the Service does not list the port, it is a port of the Pods. Charts often leave out an admin port. */
  readonly mayBeUnlisted?: boolean;
  /** The inputs that name the Service and the port, for messages. */
  readonly inputs: { readonly service: string; readonly port: string };
}

/** Where a connection to a Service's port leads. */
export interface ServiceTarget {
  readonly pod: string;
  readonly podPort: number;
  /** The port that workloads use with the Service's name. */
  readonly port: number;
}

/** The fields of a Service that are read here. */
type Service = KubernetesObject & {
  readonly spec?: {
    readonly clusterIP?: string;
    readonly selector?: Readonly<Record<string, string>>;
    readonly ports?: readonly { name?: string; protocol: string; port: number; targetPort: Port }[];
  };
};

/**
 * Finds the newest ready Pod behind a port.
 *
 * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
 */
export async function findTarget(client: KubernetesClient, wanted: ServicePort): Promise<ServiceTarget> {
  const { namespace, name, inputs } = wanted;
  const subject = `Service ${namespace}/${name}`;
  const mismatch = (reason: string, hint: string) =>
    new ConnectFailure("ServiceMismatch", reason, { code: permanent, hint });

  const service = (await client.get(serviceKind, wanted)) as Service | undefined;
  if (service === undefined) {
    // An operator may still create it.
    throw new ConnectFailure(
      "ServiceNotReady",
      `${subject} does not exist in the cluster at ${client.server}`,
      {
        hint: `Correct ${inputs.service}. If the program deploys the store, add it to the Driver's dependsOn.`,
      },
    );
  }
  const { selector = {}, ports = [], clusterIP } = service.spec ?? {};
  const labelSelector = Object.entries(selector)
    .map((label) => label.join("="))
    .join();
  if (labelSelector === "") {
    throw mismatch(
      `${subject} has no selector, and port forwarding reaches only Pods`,
      `Set ${inputs.service} to a Service that selects the store's Pods, or use the store's address instead.`,
    );
  }
  const port = /^\d+$/.test(String(wanted.port)) ? Number(wanted.port) : wanted.port;
  const tcp = ports.filter(({ protocol }) => protocol === "TCP");
  const listed = tcp.find((each) => each.port === port || each.name === port);
  if (listed === undefined && wanted.mayBeUnlisted !== true) {
    const others = tcp.map((each) => (each.name ? `${each.port} (${each.name})` : each.port)).join(", ");
    throw mismatch(
      `${subject} has no TCP port ${port}${others && `, only ${others}`}`,
      `Correct ${inputs.port}.`,
    );
  }

  const pods = (await client.list(podKind, { namespace, labelSelector })) as readonly Pod[];
  const ready = readyPods(pods);
  if (ready.length === 0) {
    throw new ConnectFailure("ServiceNotReady", `${subject} has no ready Pod${describePods(pods)}`, {
      hint:
        pods.length === 0
          ? `Deploy the store, or correct the Service's selector ${labelSelector}.`
          : "Check the Pod's events and logs. For a slow start, raise the Driver's connectTimeoutSeconds.",
    });
  }
  const targetPort = listed?.targetPort ?? port;
  for (const pod of ready) {
    const podPort = typeof targetPort === "number" ? targetPort : namedPort(pod, targetPort);
    if (podPort === undefined) continue;
    // The name of a headless Service resolves to its Pods, so nothing translates the port.
    const isTranslated = listed !== undefined && clusterIP !== "None";
    return { pod: pod.metadata.name, podPort, port: isTranslated ? listed.port : podPort };
  }
  const reason = `no ready Pod of ${subject} has a port named ${targetPort}`;
  if (listed === undefined) throw mismatch(reason, `Correct ${inputs.port}.`);
  throw new ConnectFailure("ServiceNotReady", reason, { hint: "Correct the Service's targetPort." });
}

function namedPort(pod: Pod, name: string): number | undefined {
  return containersOf(pod)
    .flatMap(({ ports = [] }) => ports)
    .find((port) => port.name === name)?.containerPort;
}
