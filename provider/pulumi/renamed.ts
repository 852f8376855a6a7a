import type { CompleteProvider } from "./hosted";
import { withProperties } from "./failed";

type Properties = Record<string, unknown>;

/**
 * Exposes a provider's inputs and outputs under other names, in programs and in the state.
 *
 * @param names Maps internal names to public names.
 */
export function renamed<Inputs extends object, Outputs extends object>(
  provider: CompleteProvider<Inputs, Outputs>,
  names: Readonly<Record<string, string>>,
): CompleteProvider<Properties, Properties> {
  const own = Object.fromEntries(Object.entries(names).map(([code, user]) => [user, code]));
  const toInternal = (properties: object): Properties => withNames(properties, own);
  const toPublic = (properties: object): Properties => withNames(properties, names);
  // The types cannot express the renaming.
  const inputs = (properties: object): Inputs => toInternal(properties) as Inputs;
  const outputs = (properties: object): Outputs => toInternal(properties) as Outputs;
  // The partial state of a failed resource is renamed too.
  const renameFailure = (error: unknown): never => {
    throw withProperties(error, toPublic);
  };
  return {
    ...provider,
    emptyData: (checked) => provider.emptyData?.(inputs(checked)),
    check: async (olds, news) => {
      const { inputs: checked, ...result } = await provider.check(inputs(olds), inputs(news));
      return { ...result, ...(checked === undefined ? {} : { inputs: toPublic(checked) }) };
    },
    diff: async (id, olds, news) => {
      const result = await provider.diff(id, outputs(olds), inputs(news));
      return { ...result, replaces: (result.replaces ?? []).map((property) => names[property] ?? property) };
    },
    create: async (news) => {
      const { id, outs } = await provider.create(inputs(news)).catch(renameFailure);
      return { id, outs: toPublic(outs ?? {}) };
    },
    read: async (id, props) => {
      const known = props === undefined ? undefined : outputs(props);
      const { props: seen, inputs: given, ...result } = await provider.read(id, known);
      return {
        ...result,
        ...(seen === undefined ? {} : { props: toPublic(seen) }),
        ...(given === undefined ? {} : { inputs: toPublic(given) }),
      };
    },
    update: async (id, olds, news) => {
      const { outs } = await provider.update(id, outputs(olds), inputs(news)).catch(renameFailure);
      return { outs: toPublic(outs ?? {}) };
    },
    delete: (id, props) => provider.delete(id, outputs(props)),
  };
}

function withNames(properties: object, names: Readonly<Record<string, string>>): Properties {
  return Object.fromEntries(
    Object.entries(properties).map(([key, value]) => [
      Object.hasOwn(names, key) ? (names[key] ?? key) : key,
      value,
    ]),
  );
}
