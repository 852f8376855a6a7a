import { hosted } from "../pulumi/hosted";
import type { RunContext } from "../run/context";
import { processContext } from "../run/process-context";

/** The provider behind `stopUpdate`. `hosted` raises the error in `check`, so no Stop is ever stored. */
export function createProvider(ctx: RunContext) {
  return hosted<object, object>(ctx, {
    check: (_olds, inputs) => Promise.resolve({ inputs }),
    diff: () => Promise.resolve({ changes: false }),
    create: () => Promise.reject(new Error("a Stop cannot be created")),
    read: (id, props = {}) => Promise.resolve({ id, props }),
    update: () => Promise.resolve({}),
    delete: () => Promise.resolve(),
  });
}

export const provider = createProvider(processContext);
