import type { KubernetesKind } from "../../kubernetes/object";
import type { Logger } from "../../util/logger";
import { isUnknown } from "../../util/values";

/** A check that the user lacks the permission for. */
export interface SkippedCheck {
  /** Completes "skipped the check …". */
  readonly check: string;
  readonly needs: readonly [verb: "get" | "list", kind: KubernetesKind];
  /** Full sentences. */
  readonly risk: string;
  /** The text does not depend on the object, so it is shown once per namespace. */
  readonly isGeneral?: true;
}

/** Writes the warnings about one claim or access. */
export class Warnings {
  constructor(
    private readonly log: Logger,
    private readonly kind: KubernetesKind,
    private readonly object: { readonly namespace: string; readonly name: string },
  ) {}

  warn(message: string, name = this.object.name): void {
    const path = [this.object.namespace, name].map((part) => (isUnknown(part) ? "(unknown)" : part));
    this.log.warn(this.kind.kind, path.join("/"), message);
  }

  skipped({ check, needs: [verb, { plural }], risk, isGeneral }: SkippedCheck): void {
    this.warn(`skipped the check ${check}, because you may not ${verb} ${plural}. ${risk}`, isGeneral && "*");
  }
}
