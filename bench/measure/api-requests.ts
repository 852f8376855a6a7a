import type { ApiReader } from "../parts/api-reader";

/** Requests that an API server has served, by resource. */
export type Requests = Readonly<Record<string, number>>;

/** The resources that the claims program writes. Other requests count as `other`. */
const written = ["bucketclaims", "buckets", "bucketaccesses", "secrets"];
/** Resources that the API server requests itself. */
const background = ["leases", "endpointslices", "endpoints", "services", "ipaddresses", "flowschemas"];

/**
 * Reads request counts from the server's metrics, excluding background requests.
 *
 * @param omitted The verbs that do not count, as the metrics name them.
 */
export async function requestsSoFar(
  api: ApiReader,
  omitted: readonly string[] = ["WATCH"],
): Promise<Requests> {
  const counts: Record<string, number> = { other: 0 };
  for (const name of written) counts[name] = 0;
  for (const line of (await api.text("/metrics")).split("\n")) {
    const match = /^apiserver_request_total\{(.*)\} (\S+)$/.exec(line);
    if (match === null) continue;
    const labels = match[1] ?? "";
    const resource = /resource="([^"]*)"/.exec(labels)?.[1] ?? "";
    if (omitted.some((verb) => labels.includes(`verb="${verb}"`)) || background.includes(resource)) continue;
    const key = written.includes(resource) ? resource : "other";
    counts[key] = (counts[key] ?? 0) + Number(match[2]);
  }
  return counts;
}

export function requestsBetween(before: Requests, after: Requests): Requests {
  return Object.fromEntries(Object.entries(after).map(([key, count]) => [key, count - (before[key] ?? 0)]));
}
