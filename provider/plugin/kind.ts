import type { CompleteProvider } from "../pulumi/hosted";
import type { Properties } from "./properties";
import type { ReferenceType } from "./references";
import type { RunContext } from "../run/context";

/**
 * Adapts a dynamic provider to the plugin, in place of the resource's TypeScript class. Properties have their secret
 * wrappers unless stated otherwise.
 */
export interface ResourceKind {
  /** The last part of the type token, such as `Bucket`. */
  readonly type: string;
  readonly provider: (ctx: RunContext) => CompleteProvider<Properties, Properties>;
  /** Outputs that are not inputs. */
  readonly computed: readonly string[];
  /** Outputs that no update changes. */
  readonly stable: readonly string[];
  /** Inputs that take another resource's `reference` output. */
  readonly references: Readonly<Record<string, ReferenceType>>;
  /** Alternative input names, for suggestions in errors. */
  readonly alternativeNames: Readonly<Record<string, string>>;
  /** The provider's inputs, including those that `check` adds. */
  readonly providerInputs: readonly string[];
  /** Converts the values that are accepted in another form than the schema has. It precedes the validation. */
  normalize?(inputs: Properties): Properties;
  /** Adds the defaults that the TypeScript class adds. */
  complete(inputs: Properties): Properties;
  /** Converts the program's inputs to the provider's. Idempotent. */
  toProvider(inputs: Properties): Properties;
  /** Converts the provider's inputs to the form in which the program passed them (`given`). */
  toProgram(inputs: Properties, given: Properties): Properties;
  /** The program's name for one of the provider's inputs. */
  inputName(input: string, given: Properties): string;
  reference?(outputs: Properties): Properties;
  /** Describes what a delete removes from the backend, if anything. Takes plain values. */
  describeDeleted(outputs: Properties): string | undefined;
  /** The computed outputs that an update does not change. Takes the provider's plain properties. */
  unchangedOutputs(olds: Properties, news: Properties): readonly string[];
  /** The computed outputs that an update sets to the input of the same name. */
  outputsFromInputs?(olds: Properties, news: Properties): readonly string[];
}

/** Erases a provider's types. The engine only passes back properties that the provider returned. */
export function untyped<Inputs extends object, Outputs extends object>(
  provider: CompleteProvider<Inputs, Outputs>,
): CompleteProvider<Properties, Properties> {
  return {
    check: async (olds, news) => {
      const { inputs, failures = [] } = await provider.check(olds as Inputs, news as Inputs);
      return inputs === undefined ? { failures } : { failures, inputs: propertiesOf(inputs) };
    },
    diff: (id, olds, news) => provider.diff(id, olds as Outputs, news as Inputs),
    create: async (inputs) => {
      const { id, outs } = await provider.create(inputs as Inputs);
      return { id, outs: propertiesOf(outs) };
    },
    read: async (id, known) => {
      const { id: result = "", props, inputs } = await provider.read(id, known as Outputs | undefined);
      return { id: result, props: propertiesOf(props), inputs: propertiesOf(inputs) };
    },
    update: async (id, olds, news) => {
      const { outs } = await provider.update(id, olds as Outputs, news as Inputs);
      return { outs: propertiesOf(outs) };
    },
    delete: (id, known) => provider.delete(id, known as Outputs),
  };
}

function propertiesOf(typed: object | undefined): Properties {
  return Object.fromEntries(Object.entries(typed ?? {}));
}
