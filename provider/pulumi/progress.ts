import type { RunContext } from "../run/context";
import { containsUnknown } from "../util/values";
import type { CompleteProvider } from "./hosted";

/**
 * Shows a provider's calls to `ctx.progress`, and keeps a `destroy` from looking like a replacement.
 *
 * For each target of `destroy --target`, the engine diffs the dependents with unknown inputs, exactly as it does before it
 * replaces a resource. It deletes those dependents whatever `diff` returns.
 */
export function withProgress<Inputs extends object, Outputs extends object>(
  { progress, state }: RunContext,
  provider: CompleteProvider<Inputs, Outputs>,
): CompleteProvider<Inputs, Outputs> {
  return {
    ...provider,
    check(olds, news) {
      progress.recordCheck({ hasState: Object.keys(olds).length > 0 });
      return provider.check(olds, news);
    },
    async diff(id, olds, news) {
      // Outside a preview, only the question about a dependency has unknown inputs.
      if (!containsUnknown(news)) return provider.diff(id, olds, news);
      if (!progress.hasChecked && (await state.isDestroy())) return { changes: false };
      const result = await provider.diff(id, olds, news);
      if (result.replaces?.length) progress.recordCondemned(id);
      return result;
    },
    create(inputs) {
      progress.recordCreate();
      return provider.create(inputs);
    },
  };
}
