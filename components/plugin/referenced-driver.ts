import * as pulumi from "@pulumi/pulumi";
import { contractNames } from "../../provider/contracts/contract";
import { contractTraits, type ContractTraits } from "../../provider/contracts/traits";
import {
  driverReference,
  referenceProblems,
  unknownDriver,
  unpackReference,
} from "../../provider/plugin/references";
import { entriesOf } from "../../provider/plugin/secrets";
import { UnregisteredResource } from "../../provider/pulumi/sdk-workarounds";
import { Driver } from "../../provider/resources/driver/driver";
import { digest, isUnknown, plain } from "../../provider/util/values";
import { ProblemError } from "../kubernetes/validation";
import { toInput, unmarked, withoutOutputs, type Marked } from "./wire-values";

/** Stands for the plugin's Driver where a component takes the TypeScript class. */
class ReferencedDriver extends UnregisteredResource implements Omit<Driver, keyof pulumi.CustomResource> {
  readonly driverName: pulumi.Output<string>;
  readonly seed: pulumi.Output<string>;
  readonly #settings: pulumi.Inputs;

  /** @param dependencies As in TypeScript, the name and the seed carry them, and the settings remain plain. */
  constructor(fields: Readonly<Record<string, unknown>>, dependencies: readonly string[]) {
    super(Driver.__pulumiType);
    const output = (value: unknown) =>
      pulumi.output(toInput({ ...unmarked, value, dependencies }) as pulumi.Input<string>);
    this.driverName = output(fields["driverName"]);
    this.seed = output(fields["seed"]);
    this.#settings = toInput({ ...unmarked, value: fields }) as pulumi.Inputs;
  }

  contractTraits(): ContractTraits | undefined {
    const known = contractNames.find((name) => name === this.#settings["contract"]);
    return known === undefined ? undefined : contractTraits[known];
  }

  reference(): pulumi.Inputs {
    return { ...this.#settings, driverName: this.driverName, seed: this.seed };
  }
}

/** Converts `reference` outputs to Drivers. Components compare Drivers by identity. */
export class ReferencedDrivers {
  readonly #known = new Map<string, ReferencedDriver>();

  /** @param previewed The references that this preview returned, by URN. Languages drop their known parts. */
  constructor(private readonly previewed: ReadonlyMap<string, unknown>) {}

  of(path: string, input: Marked): pulumi.Resource {
    const found = new Set(input.dependencies);
    const given = withoutOutputs(input.value, found);
    const dependencies = [...found].sort();
    const reference = unpackReference(this.#complete(given, dependencies), driverReference);
    const [problem] = referenceProblems(path, reference, driverReference);
    if (problem !== undefined) throw new ProblemError(`${problem.property} ${problem.reason}`);
    const key = digest([reference, dependencies]);
    const driver =
      this.#known.get(key) ?? new ReferencedDriver(entriesOf(reference) ?? unknownDriver(), dependencies);
    this.#known.set(key, driver);
    return driver;
  }

  #complete(given: unknown, [urn = "", ...others]: readonly string[]): unknown {
    if (!isUnknown(plain(given))) return given;
    return (others.length === 0 ? this.previewed.get(urn) : undefined) ?? pulumi.runtime.unknownValue;
  }
}
