import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "./client";
import { KubernetesError } from "./kubernetes-error";
import type { KubernetesKind, KubernetesObject, ObjectReference } from "./object";

const retryMs = 1000;
/** Watches are reopened at this interval, because a proxy can drop an idle connection silently. */
const maxWatchMs = 60_000;

/**
 * Watches an object until `done` accepts it. Polls if the user may not list or watch the kind.
 *
 * @param done Receives `undefined` while the object does not exist.
 * @param deadline In milliseconds since the epoch.
 * @param since A `resourceVersion` of the object. `done` then receives every later change, unless the watch breaks off.
 * @returns The last state of the object. After the deadline, it may not satisfy `done`.
 */
export async function waitForObject(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  done: (object: KubernetesObject | undefined) => boolean,
  deadline: number,
  since?: string,
): Promise<KubernetesObject | undefined> {
  let mayWatch = true;
  for (let version = since; ; version = undefined) {
    if (version === undefined) {
      const current = await client.get(kind, reference);
      if (done(current) || Date.now() >= deadline) return current;
    }
    if (mayWatch) {
      const timeoutMs = Math.min(Math.max(1, Math.ceil(deadline - Date.now())), maxWatchMs);
      try {
        for await (const object of client.watch(kind, reference, timeoutMs, version)) {
          if (done(object)) return object;
        }
      } catch (error) {
        // The next get reports any lasting problem.
        if (!(error instanceof KubernetesError)) throw error;
        mayWatch = !error.forbidden;
      }
    }
    if (version === undefined) await pause(Math.max(0, Math.min(retryMs, deadline - Date.now())));
  }
}
