// Finds the Pod behind a Service without a selector. Patroni writes the endpoints of such a Service at each failover.
import type { KubernetesClient } from "../../kubernetes/client";
import { podKind, type KubernetesKind, type KubernetesObject } from "../../kubernetes/object";
import { toConnectFailure, type Pod } from "../pod/cluster";

export const serviceKind: KubernetesKind = { apiVersion: "v1", kind: "Service", plural: "services" };

export const endpointSliceKind: KubernetesKind = {
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  plural: "endpointslices",
};

/** The fields of a Service that are read here. */
export type Service = KubernetesObject & {
  readonly spec?: {
    readonly type?: string;
    readonly clusterIP?: string;
    readonly selector?: Readonly<Record<string, string>>;
    readonly ports?: readonly {
      name?: string;
      protocol: string;
      port: number;
      targetPort: number | string;
    }[];
  };
};

type EndpointSlice = KubernetesObject & {
  readonly ports?: readonly { name?: string; port?: number }[] | null;
  readonly endpoints?:
    | readonly {
        addresses: readonly string[];
        conditions?: { ready?: boolean };
        targetRef?: { kind?: string; namespace?: string; name?: string };
      }[]
    | null;
};

/** A ready endpoint. It has neither a Pod nor a Service if it leads out of the namespace, or if its Pod is gone. */
export interface Endpoint {
  readonly address: string;
  /** Absent for a port that the Service does not list. */
  readonly port: number | undefined;
  /** It refers to a Pod of the namespace by name. */
  readonly namesPod: boolean;
  readonly pod: Pod | undefined;
  /** Crunchy's primary Service leads to the cluster IP of another one. */
  readonly service: Service | undefined;
}

/**
 * Returns the first ready endpoint that leads to a Pod or a Service, else any ready one.
 *
 * @param portName Empty for an unnamed port, and absent for one that the Service does not list.
 */
export async function findEndpoint(
  client: KubernetesClient,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  portName: string | undefined,
): Promise<Endpoint | undefined> {
  const list = (kind: KubernetesKind, selector = {}) =>
    client.list(kind, { namespace, ...selector }).catch((error: unknown) => {
      throw toConnectFailure(error, `get ${kind.plural}`, {
        errorCode: "StoreForbidden",
        hint: `Service ${namespace}/${name} has no selector, so grant "list" on endpointslices, services and pods in its namespace. This package's rbac/store-access.yaml has the Role.`,
      });
    });
  const slices: readonly EndpointSlice[] = await list(endpointSliceKind, {
    labelSelector: `kubernetes.io/service-name=${name}`,
  });
  let unusable: Endpoint | undefined;
  for (const { ports, endpoints } of slices) {
    const port = ports?.find((each) => (each.name ?? "") === portName)?.port;
    if (portName !== undefined && port === undefined) continue;
    for (const {
      addresses: [address = ""],
      conditions,
      targetRef: ref,
    } of endpoints ?? []) {
      if (conditions?.ready === false) continue;
      const podName =
        ref?.kind === "Pod" && (ref.namespace ?? namespace) === namespace ? ref.name : undefined;
      const fieldSelector = podName === undefined ? `status.podIP=${address}` : `metadata.name=${podName}`;
      const pods = ((await list(podKind, { fieldSelector })) as readonly Pod[]).filter(isRunning);
      // Pods on the host's network share an address.
      const pod = pods.length === 1 ? pods[0] : undefined;
      const services: readonly Service[] =
        pod === undefined && podName === undefined ? await list(serviceKind) : [];
      const service = services.find(({ spec }) => spec?.clusterIP === address);
      const endpoint = { address, port, namesPod: podName !== undefined, pod, service };
      if ((pod ?? service) !== undefined) return endpoint;
      unusable ??= endpoint;
    }
  }
  return unusable;
}

function isRunning({ status, metadata }: Pod): boolean {
  return status?.phase === "Running" && metadata.deletionTimestamp === undefined;
}
