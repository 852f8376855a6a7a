import { hosted } from "../../pulumi/hosted";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";

/**
 * The provider behind `announceRetain`. Pulumi only ever reads a notice, whose ID is the name of the bucket to retain.
 */
export function createProvider(ctx: RunContext) {
  return hosted<object, object>(ctx, {
    read(id, props = {}) {
      ctx.records.declareRetained(id);
      return Promise.resolve({ id, props });
    },
    check: (_olds, inputs) => Promise.resolve({ inputs }),
    diff: () => Promise.resolve({ changes: false }),
    create: () => Promise.reject(new Error("a RetainNotice cannot be created")),
    update: () => Promise.resolve({}),
    delete: () => Promise.resolve(),
  });
}

export const provider = createProvider(processContext);
