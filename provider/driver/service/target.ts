import type { KubernetesClient } from "../../kubernetes/client";
import { podKind } from "../../kubernetes/object";
import { ConnectFailure } from "../connect/connect-failure";
import { containersOf, describePods, permanent, readyPods, type Pod } from "../pod/cluster";
import { findEndpoint, serviceKind, type Service } from "./endpoints";
import type { Port } from "./settings";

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

/**
 * Finds the newest ready Pod behind a port. Without a selector, the Service's endpoints decide.
 *
 * @param isReferred The endpoint of another Service leads to this one.
 * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
 */
export async function findTarget(
  client: KubernetesClient,
  wanted: ServicePort,
  isReferred = false,
): Promise<ServiceTarget> {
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
  if (service.spec?.type === "ExternalName") throw leavesPods(wanted, "is an ExternalName");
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

  // The name of a headless Service resolves to its endpoints, so nothing translates the port.
  const servicePort = clusterIP === "None" ? undefined : listed?.port;
  if (labelSelector === "") {
    const endpoint = await findEndpoint(client, wanted, listed && (listed.name ?? ""));
    if (endpoint === undefined || (endpoint.namesPod && endpoint.pod === undefined)) {
      throw new ConnectFailure("ServiceNotReady", `${subject} has no selector and no ready endpoint`, {
        hint: "Check that the store has a leader. For a slow start, raise the Driver's connectTimeoutSeconds.",
      });
    }
    if (endpoint.service !== undefined && !isReferred) {
      const next = { ...wanted, name: endpoint.service.metadata.name, port: endpoint.port ?? port };
      const target = await findTarget(client, next, true);
      return { ...target, port: servicePort ?? target.port };
    }
    const { pod } = endpoint;
    if (pod === undefined)
      throw leavesPods(wanted, `leads to ${endpoint.address}, which is no Pod of its namespace`);
    const podPort = endpoint.port ?? (typeof port === "number" ? port : namedPort(pod, port));
    if (podPort === undefined)
      throw mismatch(`the Pod of ${subject} has no port named ${port}`, `Correct ${inputs.port}.`);
    return { pod: pod.metadata.name, podPort, port: servicePort ?? podPort };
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
    return { pod: pod.metadata.name, podPort, port: servicePort ?? podPort };
  }
  const reason = `no ready Pod of ${subject} has a port named ${targetPort}`;
  if (listed === undefined) throw mismatch(reason, `Correct ${inputs.port}.`);
  throw new ConnectFailure("ServiceNotReady", reason, { hint: "Correct the Service's targetPort." });
}

function leavesPods({ namespace, name, inputs }: ServicePort, fact: string): ConnectFailure {
  return new ConnectFailure(
    "ServiceMismatch",
    `Service ${namespace}/${name} ${fact}, and port forwarding reaches only Pods`,
    {
      code: permanent,
      hint: `Set ${inputs.service} to a Service of the store's Pods, or use the store's address instead.`,
    },
  );
}

function namedPort(pod: Pod, name: string): number | undefined {
  return containersOf(pod)
    .flatMap(({ ports = [] }) => ports)
    .find((port) => port.name === name)?.containerPort;
}
