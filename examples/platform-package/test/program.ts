import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { setMocks } from "pulumi-cosi/testing";

/** A resource that a program registered, and its inputs. */
export interface Registered {
  readonly type: string;
  readonly name: string;
  readonly inputs: Readonly<Record<string, unknown>>;
}

export interface ProgramRun<Result> {
  readonly registered: readonly Registered[];
  /** Explicit resource options by `<type>::<name>`, without inherited ones. */
  readonly options: ReadonlyMap<string, pulumi.ResourceOptions>;
  readonly result: Result;
}

/** Runs a program without engine, driver and cluster. Throws if an input is invalid. */
export async function run<Result>(program: () => Result): Promise<ProgramRun<Result>> {
  const registered: Registered[] = [];
  const options = new Map<string, pulumi.ResourceOptions>();
  await setMocks({
    newResource: ({ type, name, inputs }) => {
      registered.push({ type, name, inputs: inputs as Record<string, unknown> });
      return undefined;
    },
  });
  let made: { readonly result: Result } | undefined;
  // Pulumi reports a rejected resource only as an unhandled rejection, which Mocha can ignore.
  const failures: unknown[] = [];
  const note = (error: unknown) => failures.push(error);
  process.on("unhandledRejection", note);
  try {
    await pulumi.runtime.runInPulumiStack(() => {
      pulumi.runtime.registerStackTransformation(({ type, name, opts }) => {
        options.set(`${type}::${name}`, opts);
        return undefined;
      });
      made = { result: program() };
      return Promise.resolve();
    });
    await pulumi.runtime.disconnect();
    await setImmediate();
  } finally {
    process.off("unhandledRejection", note);
  }
  if (failures.length > 0) throw failures[0];
  if (made === undefined) throw new Error("the program did not run");
  return { registered, options, ...made };
}

/** Value of an output. */
export function valueOf<T>(output: pulumi.Output<T>): Promise<T> {
  return new Promise((resolve) => output.apply(resolve));
}
