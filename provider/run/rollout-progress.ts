/**
 * When the rollouts of one access last advanced. Only a count that is lower than ever before is progress, so a Pod that
 * flaps cannot prolong a wait, and every wait ends.
 */
export class RolloutProgress {
  /** In milliseconds since the epoch, or 0. */
  advancedAt = 0;
  readonly #lowest = new Map<string, number>();

  /** Notes how many Pods or replicas a rollout has yet to replace. The first count of a subject is no progress. */
  note(subject: string, remaining: number, now = Date.now()): void {
    const lowest = this.#lowest.get(subject);
    if (lowest !== undefined && remaining < lowest) this.advancedAt = now;
    this.#lowest.set(subject, Math.min(remaining, lowest ?? remaining));
  }
}
