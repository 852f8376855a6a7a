import { isRecord, isUnknown } from "../../util/values";

/** Selects a cluster, and optionally confirms which one it must be. */
export interface ClusterSettings {
  kubeconfig?: string | null | undefined;
  context?: string | null | undefined;
  clusterUid?: string | null | undefined;
}

/** The resolved `DriverPodArgs`. */
export interface PodSettings extends ClusterSettings {
  namespace: string;
  selector: string;
  container?: string | null | undefined;
  socket?: string | null | undefined;
}

export const defaultContainer = "relay";
export const defaultSocket = "/var/lib/cosi/cosi.sock";

export const clusterUidFormat = [/^[0-9a-f-]{36}$/, "the UID of the namespace kube-system"] as const;
export const dnsLabel = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const labelKey = String.raw`[A-Za-z0-9][\w./-]*`;
const requirement = String.raw` *(! *${labelKey}|${labelKey}( *(==?|!=)( *[\w.-]+)?| +(in|notin) *\([\w., -]*\))?) *`;

const formats = [
  ["namespace", dnsLabel, "a namespace name"],
  ["selector", new RegExp(`^${requirement}(,${requirement})*$`), "a label selector such as app=ceph-cosi"],
  ["container", dnsLabel, "a container name"],
  // socat would interpret other punctuation as address options.
  [
    "socket",
    /^\/[\w./@+-]{1,106}$/,
    `an absolute path such as ${defaultSocket}, of at most 107 letters, digits and the characters _./@+-`,
  ],
  ["clusterUid", ...clusterUidFormat],
] as const;

/** Validates the known values without quoting them. */
export function podProblems(pod: PodSettings): { key: keyof PodSettings; reason: string }[] {
  return formats.flatMap(([key, format, expected]) => {
    const value = pod[key] ?? undefined;
    return value === undefined || isUnknown(value) || format.test(value)
      ? []
      : [{ key, reason: `must be ${expected}` }];
  });
}

/** The settings that select a driver within a cluster. Absent or unknown settings are returned unchanged. */
export function podLocation(pod: PodSettings | undefined): unknown {
  return isRecord(pod) ? [pod.namespace, pod.selector, pod.socket ?? defaultSocket] : pod;
}

export function describePod({ namespace, selector }: PodSettings): string {
  return `Pod ${JSON.stringify(selector)} in namespace ${namespace}`;
}

/** Applies `mark` to the kubeconfig, which can contain credentials. */
export function markKubeconfig<T>(pod: T, mark: (value: unknown) => unknown): T {
  if (!isRecord(pod) || (pod["kubeconfig"] ?? null) === null) return pod;
  return { ...pod, kubeconfig: mark(pod["kubeconfig"]) };
}
