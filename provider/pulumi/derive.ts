import * as pulumi from "@pulumi/pulumi";
import { isUnknown } from "@pulumi/pulumi/output";
import { isRecord, mapValues } from "../util/values";
import { createOutput, internalsOf } from "./sdk-workarounds";

/** What the outputs in an input contribute besides their values. */
interface Marks {
  isKnown: boolean;
  isSecret: boolean;
  readonly resources: Set<pulumi.Resource>;
}

type Values<Inputs> = { [Key in keyof Inputs]: pulumi.Unwrap<Inputs[Key]> };

/**
 * Equivalent to `pulumi.all(inputs).apply(compute)`. That creates two outputs for each input and two more, of about
 * 5 KB each, and this creates one. Use it in code that runs for every component.
 */
export function derive<Inputs extends readonly unknown[], Result>(
  inputs: readonly [...Inputs],
  compute: (values: Values<Inputs>) => pulumi.Output<Result> | Result,
): pulumi.Output<Result> {
  return outputOf(inputs, noMarks(), (values) => compute(values as Values<Inputs>));
}

/** Like `pulumi.unsecret` of {@link derive}, with one output. The result must reveal no secret input. */
export function derivePlain<Inputs extends readonly unknown[]>(
  inputs: readonly [...Inputs],
  compute: (values: Values<Inputs>) => string,
): pulumi.Output<string> {
  return outputOf(inputs, noMarks(), (values) => compute(values as Values<Inputs>), Promise.resolve(false));
}

/** Like `pulumi.secret`, with one output. It is unknown as a whole if any part is. */
export function secretOf<Input>(input: Input): pulumi.Output<pulumi.Unwrap<Input>> {
  return outputOf(input, { ...noMarks(), isSecret: true }, (value) => value);
}

/** Makes an output secret while it is unknown. A known one keeps its own mark, which an empty value lacks. */
export function secretWhileUnknown(output: pulumi.Output<unknown>): pulumi.Output<unknown> {
  const own = internalsOf(output);
  const isSecret = own.isKnown.then((isKnown) => !isKnown || own.isSecret);
  return createOutput(own.resources(), own.promise(true), own.isKnown, isSecret, own.allResources());
}

/** An output that is unknown, and neither secret nor dependent on a resource. A saved plan accepts any plain value for it. */
export function unknownOutput(): pulumi.Output<unknown> {
  return outputOf(undefined, { ...noMarks(), isKnown: false }, () => undefined);
}

function outputOf<Result>(
  input: unknown,
  marks: Marks,
  compute: (value: unknown) => unknown,
  isSecret?: Promise<boolean>,
): pulumi.Output<Result> {
  const value = resolve(input, marks).then((known) => (marks.isKnown ? compute(known) : undefined));
  return createOutput(
    marks.resources,
    value,
    value.then(() => marks.isKnown),
    isSecret ?? value.then(() => marks.isSecret),
    value.then(() => marks.resources),
  );
}

/** Resolves an input without creating an output or a dependency. The value is `undefined` if any part is unknown. */
export async function resolveInput<Input>(
  input: Input,
): Promise<{ value: pulumi.Unwrap<Input> | undefined; isSecret: boolean }> {
  const marks = noMarks();
  const value = (await resolve(input, marks)) as pulumi.Unwrap<Input>;
  return { value: marks.isKnown ? value : undefined, isSecret: marks.isSecret };
}

/** The resources that the outputs in an input depend on. */
export async function dependenciesOf(input: unknown): Promise<pulumi.Resource[]> {
  const marks = noMarks();
  await resolve(input, marks);
  return [...marks.resources];
}

/** Copies an input, and makes each output in it depend only on `resources`. Each stays as known and as secret as it is. */
export function withDependencies<Input>(input: Input, resources: Promise<pulumi.Resource[]>): Input {
  return mapOutputs(input, (output, value) =>
    createOutput([], value, output.isKnown, output.isSecret, resources),
  );
}

/**
 * Copies an input, and makes the secrets in it plain that have no value, which the Kubernetes plugin rejects. An unknown
 * secret stays secret, because a saved plan does not let a plain value turn out to be secret.
 */
export function withoutEmptySecrets<Input>(input: Input): Input {
  return mapOutputs(input, (output, value) => {
    const isSecret = Promise.all([output.isSecret, output.isKnown, value]).then(
      ([isMarked, isKnown, own]) => isMarked && (!isKnown || (own !== undefined && own !== null)),
    );
    return createOutput(output.resources(), value, output.isKnown, isSecret, output.allResources());
  });
}

/** @param rebuild Gets each output, and a copy of its value. */
function mapOutputs<Input>(
  input: Input,
  rebuild: (output: ReturnType<typeof internalsOf>, value: Promise<unknown>) => pulumi.Output<unknown>,
): Input {
  const copy = (part: unknown): unknown => {
    if (part instanceof Promise) return part.then(copy);
    if (pulumi.Output.isInstance(part)) {
      const output = internalsOf(part);
      return rebuild(output, output.promise(true).then(copy));
    }
    if (Array.isArray(part)) return part.map(copy);
    return isRecord(part) && !isUnknown(part) && !pulumi.Resource.isInstance(part)
      ? mapValues(part, copy)
      : part;
  };
  return copy(input) as Input;
}

function noMarks(): Marks {
  return { isKnown: true, isSecret: false, resources: new Set() };
}

async function resolve(input: unknown, marks: Marks): Promise<unknown> {
  if (typeof input !== "object" || input === null || pulumi.Resource.isInstance(input)) return input;
  if (isUnknown(input)) {
    marks.isKnown = false;
    return undefined;
  }
  if (input instanceof Promise) return resolve(await input, marks);
  if (pulumi.Output.isInstance(input)) {
    const output = internalsOf(input);
    for (const resource of output.resources()) marks.resources.add(resource);
    const [isKnown, isSecret] = await Promise.all([output.isKnown, output.isSecret]);
    marks.isKnown &&= isKnown;
    marks.isSecret ||= isSecret;
    for (const resource of await output.allResources()) marks.resources.add(resource);
    return resolve(await output.promise(true), marks);
  }
  if (Array.isArray(input)) return Promise.all(input.map((item) => resolve(item, marks)));
  const keys = Object.keys(input);
  const values = await Promise.all(Object.values(input).map((item) => resolve(item, marks)));
  return Object.fromEntries(keys.map((key, index) => [key, values[index]]));
}
