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
 * @returns The last state of the object. After the deadline, it may not satisfy `done`.
 */
export async function waitForObject(
  client: KubernetesClient,
  kind: KubernetesKind,
  reference: ObjectReference,
  done: (object: KubernetesObject | undefined) => boolean,
  deadline: number,
): Promise<KubernetesObject | undefined> {
  let mayWatch = true;
  for (;;) {
    const current = await client.get(kind, reference);
    const remaining = Math.ceil(deadline - Date.now());
    if (done(current) || remaining <= 0) return current;
    if (mayWatch) {
      try {
        for await (const object of client.watch(kind, reference, Math.min(remaining, maxWatchMs))) {
          if (done(object)) return object;
        }
      } catch (error) {
        // The next get reports any lasting problem.
        if (!(error instanceof KubernetesError)) throw error;
        mayWatch = !error.forbidden;
      }
    }
    await pause(Math.max(0, Math.min(retryMs, deadline - Date.now())));
  }
}
