import type { ResourceKind } from "./kind";
import type { Properties } from "./properties";
import { parseUrn } from "./urn";
import { stringAt } from "../kubernetes/fields";
import type { RunContext } from "../run/context";

/**
 * Detects a forced replacement that had no effect. Without `deleteBeforeReplace`, the engine creates the new
 * resource first, under the same name, and the driver returns the existing one.
 */
export class NoOpReplacements {
  readonly #created = new Set<string>();

  constructor(private readonly ctx: RunContext) {}

  recordCreate(urn: string, id: string, outputs: Properties): void {
    this.#created.add(keyOf(urn, id, outputs));
  }

  /** Call after a delete. @param outputs Without secret wrappers. */
  warnIfUnchanged(kind: ResourceKind, urn: string, id: string, outputs: Properties): void {
    const subject = kind.describeDeleted(outputs);
    if (subject === undefined || !this.#created.has(keyOf(urn, id, outputs))) return;
    const next =
      (outputs["rotation"] ?? null) === null
        ? "Set the deleteBeforeReplace option, then replace it again"
        : "Change rotation.trigger instead";
    this.ctx.log.warn(
      kind.type,
      parseUrn(urn).name,
      `nothing was replaced: the new resource has the same name and was created first, so ${subject} is unchanged. ${next}.`,
    );
  }
}

/** At another Driver, the same name is another bucket or account. */
function keyOf(urn: string, id: string, outputs: Properties): string {
  return JSON.stringify([urn, id, stringAt(outputs, "driver", "seed")]);
}
