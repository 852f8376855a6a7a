import type { ClusterPool } from "../../kubernetes/cluster-pool";
import type { ExecStream } from "../../kubernetes/exec-stream";
import { podKind } from "../../kubernetes/object";
import { ConnectFailure } from "../connect/connect-failure";
import {
  connectCluster,
  containersOf,
  describePods,
  permanent,
  readyPods,
  toConnectFailure,
  type Pod,
} from "./cluster";
import { defaultContainer, defaultSocket, podProblems, type PodSettings } from "./settings";

/** A `socat` process in the driver's Pod that connects an exec stream to the driver's socket. */
export interface Relay {
  readonly stream: ExecStream;
  /** For messages: `Pod <namespace>/<name>`. */
  readonly address: string;
  /** Resolves with the cause when the stream closes. */
  readonly closed: Promise<ConnectFailure>;
}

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
    const client = await connectCluster(clusters, settings, "pod");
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
    throw toConnectFailure(error, "exec", {
      errorCode: "DriverPodForbidden",
      hint: `Grant "list" on pods, and "get" and "create" on pods/exec, in namespace ${namespace}.`,
    });
  }
}

function selectPod(pods: readonly Pod[], { namespace, selector }: PodSettings, container: string): Pod {
  const ready = readyPods(pods);
  const [newest] = ready;
  if (newest === undefined) {
    throw new ConnectFailure(
      "DriverPodNotReady",
      `no ready Pod matches ${JSON.stringify(selector)} in namespace ${namespace}${describePods(pods)}`,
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

function containerNames(pod: Pod): string[] {
  return containersOf(pod).map(({ name }) => name);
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
