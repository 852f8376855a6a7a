import * as pulumi from "@pulumi/pulumi";
import { StorageClass, type StorageClassArgs } from "../../../components/objectbucket/storage-class";
import { Driver } from "../../../provider/resources/driver/driver";
import { run as runWith, type Run } from "../cosi20200708/mocks";
import type { Answer } from "../objectstorage/mocks";

export { custom, dynamic, waitsFor, warnings, type Run } from "../cosi20200708/mocks";

/** Name that the driver reports. */
export const driverName = "store.example.com";

const answer: Answer = ({ type, inputs }) =>
  type.endsWith(":Driver")
    ? { id: "driver", state: { driverName, ...(inputs as object), seed: "seed" } }
    : type.endsWith(":AdoptedClaim")
      ? { id: "adopted", state: { ...(inputs as object), secretData: {} } }
      : undefined;

/** Runs a program with mocks. @throws Program and validation errors. */
export function run(
  program: () => void,
  { answer: other, ...options }: { preview?: boolean; answer?: Answer } = {},
): Promise<Run> {
  return runWith(program, { ...options, answer: (args) => other?.(args) ?? answer(args) });
}

export function makeDriver(args: Partial<ConstructorParameters<typeof Driver>[1]> = {}): Driver {
  return new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock", ...args });
}

/** Options of an object that @pulumi/kubernetes writes, by its kind. */
export type ObjectOptions = ReadonlyMap<string, pulumi.CustomResourceOptions>;

/** A created class and the options of its objects. */
export interface CreatedClass {
  readonly result: Run;
  readonly storageClass: StorageClass;
  readonly options: ObjectOptions;
}

/** Test options other than the class's arguments. */
export interface ClassOptions {
  readonly preview?: boolean;
  /** Arguments of its driver; `none` for a class without one. @default a driver of cosi.v1alpha1 */
  readonly driver?: Parameters<typeof makeDriver>[0] | "none";
}

/** Declares a class, greenfield by default. */
export async function classProgram(
  args: Partial<StorageClassArgs> = {},
  { driver, ...options }: ClassOptions = {},
): Promise<CreatedClass> {
  const found = new Map<string, pulumi.CustomResourceOptions>();
  const classes: StorageClass[] = [];
  const result = await run(() => {
    pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
      if (type.startsWith("kubernetes:")) found.set(type.slice(type.lastIndexOf(":") + 1), opts);
      return { props, opts };
    });
    const served = driver === "none" ? {} : { driver: makeDriver(driver) };
    classes.push(new StorageClass("gold", { ...served, ...args }));
  }, options);
  const [storageClass] = classes;
  if (storageClass === undefined) throw new Error("the program made no class");
  return { result, storageClass, options: found };
}

/** Bypasses type checking for a missing or mistyped argument. */
export const untyped = (value: unknown) => value as never;
export const nothing = untyped(undefined);
