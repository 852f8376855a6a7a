import type { RunContext } from "../run/context";
import { CosiError } from "../util/errors";
import type { ResourceKind } from "./kind";
import type { Properties } from "./properties";
import { parseUrn } from "./urn";

/**
 * Rejects the deletion of protected data that has the option `replaceWith`.
 *
 * For that option, Pulumi deletes a resource without an earlier call, so the delete looks like a removal. A TypeScript
 * constructor sees the option, but the provider protocol does not carry it. The plugin therefore reads the stack's state.
 */
export class ReplaceWithGuard {
  /** The engine has started the plugin in a project's folder. */
  hasProject = false;

  constructor(private readonly ctx: RunContext) {}

  /** Call before a delete. @param outputs Without secret wrappers. */
  async requireAbsent(kind: ResourceKind, urn: string, outputs: Properties): Promise<void> {
    const isProtected = outputs["deletionPolicy"] === "Delete" && outputs["protectData"] !== false;
    if (!isProtected || !this.hasProject) return;
    const state = await this.ctx.state.read();
    const { name } = parseUrn(urn);
    if (state === undefined) {
      throw new CosiError(
        "DataProtected",
        `${kind.type} ${name} was kept: the option replaceWith may have caused its deletion. That could not be checked, ` +
          `because ${this.ctx.state.failure}. Select this stack with pulumi stack select, make that command work, and ` +
          "try again. Alternatively, first apply protectData: false.",
      );
    }
    if (!state.hasReplaceWith(urn)) return;
    throw new CosiError(
      "DataProtected",
      `${kind.type} ${name} was kept: it has the policy Delete and the option replaceWith, whose replacements the plugin ` +
        "cannot tell from a removal. In a separate update, first remove the option, or apply Retain or protectData: false.",
    );
  }
}
