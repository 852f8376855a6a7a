// Lists the Pods of a namespace, and paces the waits that repeat this list. No selector finds the Pods that use a Secret,
// so each poll costs as much as the namespace is large.
import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient, ListOptions } from "../kubernetes/client";
import { podKind, type KubernetesObject } from "../kubernetes/object";

const shortestPollMs = 1000;
const longestPollMs = 10_000;
const pollMsPerPod = 2;

function unfinishedIn(namespace: string): ListOptions {
  return { namespace, fieldSelector: "status.phase!=Succeeded,status.phase!=Failed" };
}

/** The Pods that have not finished. */
export function listPods(client: KubernetesClient, namespace: string): Promise<readonly KubernetesObject[]> {
  return client.list(podKind, unfinishedIn(namespace));
}

/** The number of Pods that {@link listPods} last found, or 0. */
export function lastPodCount(client: KubernetesClient, namespace: string): number {
  return client.lastLength(podKind, unfinishedIn(namespace));
}

/**
 * The time until the next poll. Among many Pods, all waits poll at the same multiples of a longer interval, so that they
 * share their lists.
 */
export function pollDelayMs(podCount: number, now: number): number {
  // Whole seconds keep the waits together while Pods come and go.
  const intervalMs = Math.min(Math.floor((podCount * pollMsPerPod) / 1000) * 1000, longestPollMs);
  return intervalMs <= shortestPollMs ? shortestPollMs : intervalMs - (now % intervalMs);
}

/** @param cancelled Ends the pause early. */
export async function pauseUntilPoll(podCount = 0, cancelled?: AbortSignal): Promise<void> {
  try {
    await pause(pollDelayMs(podCount, Date.now()), undefined, { signal: cancelled });
  } catch (error) {
    if (cancelled?.aborted !== true) throw error;
  }
}
