import { callId } from "./calls/call-id";

/** How long a request of an earlier attempt may still be on its way. */
const REMEMBERED_MS = 15 * 60_000;

interface Choice {
  readonly secret: string;
  /** The calls that have used it. Their retries have the same IDs. */
  readonly calls: Set<string | undefined>;
  usedAt: number;
  /** A call has succeeded, so a workload may have the secret. */
  isIssued: boolean;
}

/**
 * The secrets that a driver chooses for its accounts. A proxy can deliver a request after its retry, and would overwrite
 * the retry's secret with another one. So all attempts of one grant get the same secret: the retries of one call, and
 * whatever follows a failed call. Any other grant gets a new secret, which ends the earlier key.
 */
export class GrantSecrets {
  readonly #choices = new Map<string, Choice>();

  constructor(private readonly random: () => string) {}

  /** The secret of this attempt. Call `issued` once the attempt has succeeded. */
  choose(account: string): { readonly secret: string; readonly issued: () => void } {
    const [call, now] = [callId(), Date.now()];
    for (const [name, { usedAt }] of this.#choices)
      if (now - usedAt > REMEMBERED_MS) this.#choices.delete(name);
    const earlier = this.#choices.get(account);
    const isRetry = earlier !== undefined && (!earlier.isIssued || earlier.calls.has(call));
    const choice = isRetry
      ? earlier
      : { secret: this.random(), calls: new Set<string | undefined>(), usedAt: now, isIssued: false };
    choice.usedAt = now;
    if (call !== undefined) choice.calls.add(call);
    this.#choices.set(account, choice);
    return {
      secret: choice.secret,
      issued() {
        choice.isIssued = true;
      },
    };
  }
}
