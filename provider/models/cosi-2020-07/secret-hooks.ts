import type { SecretHooks } from "../../lifecycle/hooks";
import type { SecretObjects } from "../../lifecycle/model";
import type { RunContext } from "../../run/context";
import type { Kinds } from "./kinds";
import { requireLiving } from "./living-account";
import { accessNameOf } from "./names";

/** What a Secret of credentials has to do with its BucketAccess: the phases are written by the step after it. */
export class RequestedSecretHooks implements SecretHooks {
  readonly #objects: SecretObjects;
  readonly #kinds: Kinds;

  constructor(
    private readonly ctx: RunContext,
    kinds: Kinds,
    objects: SecretObjects,
  ) {
    this.#kinds = kinds;
    this.#objects = objects;
  }

  async prepare(): Promise<void> {
    const { owner, kubernetes } = this.#objects;
    const name = owner.kind === this.#kinds.bucketAccess.kind ? owner.name : accessNameOf(owner);
    await requireLiving(await this.ctx.clusters.connect(kubernetes), this.#kinds, { name });
  }
}
