import { status } from "@grpc/grpc-js";
import type { KubernetesClient } from "../../kubernetes/client";
import type { ClusterPool } from "../../kubernetes/cluster-pool";
import type { ExecStream } from "../../kubernetes/exec-stream";
import { authenticationFailed, KubernetesError } from "../../kubernetes/kubernetes-error";
import { podKind, type KubernetesObject } from "../../kubernetes/object";
import { CosiError, errorDetail } from "../../util/errors";
import { ConnectFailure } from "../connect/connect-failure";
import { defaultContainer, defaultSocket, podProblems, type PodSettings } from "./settings";

/** A `socat` process in the driver's Pod that connects an exec stream to the driver's socket. */
export interface Relay {
  readonly stream: ExecStream;
  /** For messages: `Pod <namespace>/<name>`. */
  readonly address: string;
  /** Resolves with the cause when the stream closes. */
  readonly closed: Promise<ConnectFailure>;
}

/** The fields of a Pod that are read here. */
type Pod = KubernetesObject & {
  readonly metadata: { readonly creationTimestamp?: string };
  readonly spec?: Partial<Record<"containers" | "initContainers", readonly { name: string }[]>>;
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly { type: string; status: string }[];
    readonly containerStatuses?: readonly { state?: { waiting?: { reason?: string } } }[];
  };
};

/** A code that is not retried. */
const permanent = status.FAILED_PRECONDITION;

/**
 * Starts a relay in the newest ready Pod.
 *
 * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
 */
export async function openRelay(clusters: ClusterPool, settings: PodSettings): Promise<Relay> {
  // Inputs are validated earlier, but a reference or the state can be edited.
  const [problem] = podProblems(settings);
  if (problem !== undefined) {
    throw new ConnectFailure("InvalidArgument", `pod.${problem.key} ${problem.reason}`, {
      code: permanent,
      hint: "Correct the Driver's pod input.",
    });
  }
  const { namespace, selector } = settings;
  const container = settings.container ?? defaultContainer;
  const socket = settings.socket ?? defaultSocket;
  try {
    const client = await connectCluster(clusters, settings);
    const pods = (await client.list(podKind, { namespace, labelSelector: selector })) as readonly Pod[];
    const { name } = selectPod(pods, settings, container).metadata;
    const stream = await client.exec({ namespace, name }, container, [
      "socat",
      "STDIO",
      `UNIX-CONNECT:${socket}`,
    ]);
    const address = `Pod ${namespace}/${name}`;
    const closed = stream.exited.then((output) =>
      exitFailure(`container "${container}" of ${address}`, socket, output),
    );
    return { stream, address, closed };
  } catch (error) {
    throw toConnectFailure(error, namespace);
  }
}

/** Rejects any cluster but the expected one: another cluster can run a driver of the same name for another store. */
async function connectCluster(clusters: ClusterPool, settings: PodSettings): Promise<KubernetesClient> {
  const client = await clusters.connect({ kubeconfig: settings.kubeconfig, context: settings.context });
  const expected = settings.clusterUid ?? client.clusterUid;
  if (client.clusterUid === null || client.clusterUid === expected) return client;
  throw new ConnectFailure(
    "WrongDriverCluster",
    `the driver belongs to the cluster with UID ${String(expected)}, but ${client.server} has UID ${client.clusterUid}`,
    {
      code: permanent,
      hint: `Correct the kubeconfig or context. If the driver moved, set pod.clusterUid to "${client.clusterUid}" and run pulumi up.`,
    },
  );
}

function selectPod(pods: readonly Pod[], { namespace, selector }: PodSettings, container: string): Pod {
  // During a rollout, the newest Pod is the one that will remain.
  const created = ({ metadata }: Pod): string => metadata.creationTimestamp ?? "";
  const ready = pods.filter(isReady).sort((left, right) => created(right).localeCompare(created(left)));
  const [newest] = ready;
  if (newest === undefined) {
    const found = pods.length === 0 ? "" : ` (${pods.slice(0, 3).map(describeStatus).join(", ")})`;
    throw new ConnectFailure(
      "DriverPodNotReady",
      `no ready Pod matches ${JSON.stringify(selector)} in namespace ${namespace}${found}`,
      {
        hint:
          pods.length === 0
            ? "Deploy the driver, or correct the namespace and selector."
            : "Check the Pod's events and logs.",
      },
    );
  }
  const selected = ready.find((pod) => containerNames(pod).includes(container));
  if (selected !== undefined) return selected;
  throw new ConnectFailure(
    "RelayMissing",
    `Pod ${namespace}/${newest.metadata.name} has no container "${container}", only ${containerNames(newest).join(", ")}`,
    {
      code: permanent,
      hint: "Add a container that has socat and mounts the socket volume, or correct the container name.",
    },
  );
}

function isReady(pod: Pod): boolean {
  const ready = pod.status?.conditions?.find(({ type }) => type === "Ready");
  return ready?.status === "True" && pod.metadata.deletionTimestamp === undefined;
}

/** Includes init containers, because native sidecars are declared there. */
function containerNames({ spec }: Pod): string[] {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ name }) => name);
}

function describeStatus(pod: Pod): string {
  const [waiting] = (pod.status?.containerStatuses ?? []).flatMap(
    ({ state }) => state?.waiting?.reason ?? [],
  );
  const state = pod.metadata.deletionTimestamp === undefined ? (waiting ?? pod.status?.phase) : "Terminating";
  return `${pod.metadata.name}: ${state ?? "Unknown"}`;
}

function exitFailure(container: string, socket: string, output: string): ConnectFailure {
  // Container runtimes report a missing program either in a message or as a shell's exit code.
  if (/executable file .*not found|(exit code|exit status|container):? 12[67]\b/i.test(output)) {
    return new ConnectFailure("RelayMissing", `socat cannot be started in ${container}: ${output}`, {
      code: permanent,
      hint: "Use an image that has socat on its PATH.",
    });
  }
  return new ConnectFailure(
    "DriverUnreachable",
    `the relay in ${container} closed${output === "" ? "" : `: ${output}`}`,
    {
      hint: `Check that the driver listens on ${socket}, and that the relay mounts that volume and runs as the driver's user.`,
    },
  );
}

/** Every error becomes a ConnectFailure, so that a call that reconnects keeps its unknown outcome. */
function toConnectFailure(error: unknown, namespace: string): ConnectFailure {
  if (error instanceof ConnectFailure) return error;
  if (error instanceof KubernetesError && error.forbidden) {
    return new ConnectFailure("DriverPodForbidden", error.failure.detail, {
      code: status.PERMISSION_DENIED,
      hint: `Grant "list" on pods, and "get" and "create" on pods/exec, in namespace ${namespace}.`,
    });
  }
  const errorCode = error instanceof CosiError ? error.errorCode : "DriverUnreachable";
  return new ConnectFailure(errorCode, errorDetail(error), {
    code: isTransient(error) ? status.UNAVAILABLE : permanent,
    hint: "Check that kubectl exec works with the same kubeconfig.",
  });
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof KubernetesError)) return false;
  const { code, reason, verb } = error.failure;
  // Exec returns 400 or 404 for a Pod that has just stopped. A list returns 400 for an invalid selector.
  return code !== 401 && reason !== authenticationFailed && !(code === 400 && verb === "list");
}
