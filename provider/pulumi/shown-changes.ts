/*
 * Makes `--diff` show only the inputs that change. Without a detailed diff, Pulumi prints every input of an update,
 * and for a replacement also every output, as if it were removed.
 */
import { PropertyDiff } from "@pulumi/pulumi/proto/provider_pb";
import { canonical, plain, sameValue } from "../util/values";
import type { CompleteProvider } from "./hosted";
import { withDetailedDiff } from "./sdk-workarounds";

/**
 * Only `check` receives this input. A detailed diff would make the option `replaceOnChanges` replace a resource that
 * is updated in place without one.
 */
export const replacesOnChangesInput = "__replacesOnChanges";

type Properties = Readonly<Record<string, unknown>>;

interface Changes {
  readonly kinds: ReadonlyMap<string, PropertyDiff.Kind>;
  /** The second `check` of a replacement has no state, and may change more than the first. */
  readonly describesReplacement: boolean;
}

/**
 * @param preservedInputs Also shortens the diff of a replacement, unless `check` has kept the stored value of one of
 * these inputs. A resource with data omits it, so that its replacement shows `onDelete`.
 */
export function showingChanges<Inputs extends object, Outputs extends object>(
  provider: CompleteProvider<Inputs, Outputs>,
  preservedInputs?: readonly string[],
): CompleteProvider<Inputs, Outputs> {
  // By the checked inputs. `diff` receives those, but not the stored ones.
  const found = new Map<string, Changes>();
  return {
    ...provider,
    async check(olds, news) {
      const result = await provider.check(olds, news);
      if (result.inputs === undefined || Object.keys(olds).length === 0 || replacesOnChangesInput in news)
        return result;
      const [given, checked] = [news as Properties, plain(result.inputs) as Properties];
      const kinds = changedInputs(olds as Properties, checked);
      const isAsGiven = (name: string) => given[name] === undefined || sameValue(given[name], checked[name]);
      if (kinds.size > 0)
        found.set(canonical(checked), {
          kinds,
          describesReplacement: preservedInputs?.every(isAsGiven) ?? false,
        });
      return result;
    },
    async diff(id, olds, news) {
      const result = await provider.diff(id, olds, news);
      const changes = result.changes === true ? found.get(canonical(news)) : undefined;
      if (changes === undefined || (result.replaces?.length && !changes.describesReplacement)) return result;
      return withDetailedDiff(result, changes.kinds);
    },
  };
}

/** Names only top-level inputs, because a path would show the keys of a secret map. Pulumi compares their parts. */
function changedInputs(olds: Properties, news: Properties): Changes["kinds"] {
  const { ADD, DELETE, UPDATE } = PropertyDiff.Kind;
  const kinds = new Map<string, PropertyDiff.Kind>();
  for (const name of Object.keys({ ...olds, ...news })) {
    const [before, after] = [olds[name] ?? null, news[name] ?? null];
    if (name.startsWith("__") || sameValue(before, after)) continue;
    kinds.set(name, before === null ? ADD : after === null ? DELETE : UPDATE);
  }
  return kinds;
}
