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
  const { configure } = provider;
  return {
    ...(configure === undefined ? {} : { configure: (request) => configure.call(provider, request) }),
    check: async (olds, news) => {
      const { inputs: checked, ...result } = await provider.check(inputs(olds), inputs(news));
      return { ...result, ...(checked === undefined ? {} : { inputs: toPublic(checked) }) };
    },
    diff: async (id, olds, news) => {
      const result = await provider.diff(id, outputs(olds), inputs(news));
      return { ...result, replaces: (result.replaces ?? []).map((property) => names[property] ?? property) };
    },
    create: async (news) => {
      const { id, outs } = await renamingFailure(() => provider.create(inputs(news)), toPublic);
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
      const { outs } = await renamingFailure(
        () => provider.update(id, outputs(olds), inputs(news)),
        toPublic,
      );
      return { outs: toPublic(outs ?? {}) };
    },
    delete: (id, props) => provider.delete(id, outputs(props)),
  };
}

/** Also renames the partial state of a failed resource. */
async function renamingFailure<Result>(
  call: () => Promise<Result>,
  toPublic: (properties: object) => Properties,
): Promise<Result> {
  try {
    return await call();
  } catch (error) {
    throw withProperties(error, toPublic);
  }
}

function withNames(properties: object, names: Readonly<Record<string, string>>): Properties {
  return Object.fromEntries(
    Object.entries(properties).map(([key, value]) => [
      Object.hasOwn(names, key) ? (names[key] ?? key) : key,
      value,
    ]),
  );
}
