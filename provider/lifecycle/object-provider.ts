import type * as pulumi from "@pulumi/pulumi";
import { keepUid } from "../kubernetes/identity";
import { requireRecorded, refreshed } from "../kubernetes/recorded";
import { type KubernetesTarget, keepTarget } from "../kubernetes/target";
import { CheckFailures } from "../pulumi/check-failures";
import { FailedResourceError } from "../pulumi/failed";
import { type CompleteProvider, hosted } from "../pulumi/hosted";
import type { DeepInput } from "../pulumi/resource";
import type { RunContext } from "../run/context";
import { errorText } from "../util/error-text";
import { withSteps } from "../pulumi/operations";
import type { Identity } from "../run/resource-id";

/** A resource that manages or checks Kubernetes objects and calls no driver. */
interface ObjectResource<Inputs, Outputs> extends Pick<
  CompleteProvider<Inputs, Outputs>,
  "create" | "update"
> {
  /** Names the resource in messages. */
  readonly type: string;
  /** Shows its calls to `ctx.steps`. */
  readonly identify?: (properties: Inputs | Outputs) => Identity;
  /** The outputs that a refresh also returns as inputs. */
  readonly inputKeys: readonly (keyof Outputs)[];
  /** Inputs that refer to an object by UID. See {@link keepUid}. */
  readonly references?: readonly (keyof Inputs)[];
  /** Validates the inputs and returns those to store. */
  check?(olds: Inputs, news: Inputs, failures: CheckFailures): Inputs | Promise<Inputs>;
  diff(id: string, olds: Outputs, news: Inputs): pulumi.dynamic.DiffResult;
  /** Returns the current outputs, or `undefined` to remove the resource from the state. */
  refresh(props: Outputs, id: string): Promise<Outputs | undefined> | Outputs;
  delete?(id: string, props: Outputs): Promise<void>;
}

/** Completes the provider of such a resource. It fills in the recorded cluster and UIDs where a preview lacks them. */
export function objectProvider<
  Inputs extends { kubernetes?: KubernetesTarget | null | undefined },
  Outputs extends object,
>(ctx: RunContext, resource: ObjectResource<Inputs, Outputs>): CompleteProvider<Inputs, Outputs> {
  const operations: CompleteProvider<Inputs, Outputs> = {
    async check(olds, news) {
      const failures = new CheckFailures();
      const inputs: Inputs = {
        ...((await resource.check?.(olds, news, failures)) ?? news),
        kubernetes: keepTarget(olds.kubernetes, news.kubernetes) ?? null,
      };
      for (const key of resource.references ?? []) inputs[key] = keepUid(olds[key], news[key]);
      return failures.result(inputs);
    },
    diff: (id, olds, news) => Promise.resolve(resource.diff(id, olds, news)),
    create: resource.create,
    update: resource.update,
    async read(id, recorded) {
      const outputs = await resource.refresh(requireRecorded(resource.type, id, recorded), id);
      return outputs === undefined ? {} : refreshed(id, outputs, resource.inputKeys);
    },
    delete: (id, props) => resource.delete?.(id, props) ?? Promise.resolve(),
  };
  return hosted(ctx, resource.identify ? withSteps(ctx, resource.identify, operations) : operations);
}

/** Constructor arguments for a provider's inputs. */
export type ArgsOf<Inputs> = { [Key in keyof Inputs]: DeepInput<Inputs[Key]> };

/** Keeps a partly created resource in the state, so that the next `up` completes it or `destroy` cleans it up. */
export function partialFailure(
  id: string,
  inputs: object,
  outputs: object,
  cause: unknown,
): FailedResourceError {
  return new FailedResourceError(errorText(cause), id, { ...inputs, ...outputs }, { cause });
}
