import type * as pulumi from "@pulumi/pulumi";
import type { RunContext } from "../run/context";
import type { Identity } from "../run/resource-id";
import type { DeleteStep, DiffStep, History, Options } from "../run/steps";
import { split } from "../util/select";
import type { CompleteProvider } from "./hosted";

type Result<Value> = Value | Promise<Value>;

/** The methods of a provider. Each also receives what `Steps` knows about the call. */
export interface Operations<Inputs, Outputs> {
  check(
    olds: Inputs,
    news: Inputs,
    history: History<Inputs, Outputs>,
  ): Result<pulumi.dynamic.CheckResult<Inputs>>;
  diff(
    id: string,
    olds: Outputs,
    news: Inputs,
    step: DiffStep<Inputs, Outputs>,
  ): Result<pulumi.dynamic.DiffResult>;
  create(inputs: Inputs, history: History<Inputs, Outputs>): Promise<pulumi.dynamic.CreateResult<Outputs>>;
  read(id: string, olds?: Outputs): Promise<pulumi.dynamic.ReadResult<Outputs>>;
  update(
    id: string,
    olds: Outputs,
    news: Inputs,
    history: History<Inputs, Outputs>,
  ): Promise<pulumi.dynamic.UpdateResult<Outputs>>;
  delete(id: string, olds: Outputs, step: DeleteStep<Inputs, Outputs>): Promise<void>;
}

const optionNames: readonly string[] = [
  "origin",
  "nameIsSecret",
  "__secretTarget",
  "workloadSecret",
  "__claimSecret",
  "__accessClassName",
  "__liveClass",
  "bucketRecord",
  "sharedSettings",
  "__ignoresFilters",
  "__unsetFilters",
] satisfies (keyof Options)[];

/** Shows each call to `ctx.steps`, and passes its answer to the method. */
export function withSteps<Inputs extends object, Outputs>(
  { steps }: RunContext,
  identify: (properties: Inputs | Outputs) => Identity,
  operations: Operations<Inputs, Outputs>,
): CompleteProvider<Inputs, Outputs> {
  return {
    async check(olds, given) {
      const [options, inputs] = split(given, (name) => optionNames.includes(name));
      const news = inputs as Inputs;
      const stored = "name" in olds ? ([identify(olds), olds] as const) : undefined;
      const history = steps.check<Inputs, Outputs>([identify(news), news], stored, options);
      const result = await operations.check(olds, news, history);
      if (result.inputs !== undefined) steps.checked(history, [identify(result.inputs), result.inputs]);
      return result;
    },
    async diff(id, olds, news) {
      const entry = identify(olds);
      const step = steps.diff<Inputs, Outputs>(entry, [identify(news), news]);
      const result = await operations.diff(id, olds, news, step);
      steps.diffed(step, [entry, olds], result);
      return result;
    },
    create: (inputs) => operations.create(inputs, steps.create(identify(inputs))),
    read: (id, olds) => operations.read(id, olds),
    update: (id, olds, news) => operations.update(id, olds, news, steps.of(identify(news))),
    delete: (id, olds) => operations.delete(id, olds, steps.delete(identify(olds))),
  };
}
