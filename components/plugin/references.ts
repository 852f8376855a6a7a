import * as pulumi from "@pulumi/pulumi";
import { contractNames } from "../../provider/contracts/contract";
import { contractTraits, type ContractTraits } from "../../provider/contracts/traits";
import {
  bucketReference,
  driverReference,
  referenceProblems,
  unknownDriver,
  unpackReference,
  type ReferenceType,
} from "../../provider/plugin/references";
import { entriesOf, secret } from "../../provider/plugin/secrets";
import { UnregisteredResource } from "../../provider/pulumi/sdk-workarounds";
import { Bucket } from "../../provider/resources/bucket/bucket";
import { Driver } from "../../provider/resources/driver/driver";
import { hasSecretServerAddress } from "../../provider/resources/driver/plain-addresses";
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

  hasSecretAddress(part: "host" | "port"): Promise<true | undefined> {
    return hasSecretServerAddress(this.#settings, part);
  }

  reference(): pulumi.Inputs {
    return { ...this.#settings, driverName: this.driverName, seed: this.seed };
  }
}

/** Stands for the plugin's Bucket, with the members that an access reads. */
class ReferencedBucket
  extends UnregisteredResource
  implements Pick<Bucket, "bucketId" | "bucketInfo" | "declaredName">
{
  readonly bucketId: Bucket["bucketId"];
  readonly bucketInfo: Bucket["bucketInfo"];
  readonly #driver: pulumi.Resource;
  readonly #dependencies: readonly string[];

  constructor(reference: unknown, dependencies: readonly string[], driver: pulumi.Resource) {
    super(Bucket.__pulumiType);
    const fields = entriesOf(reference);
    const output = <Value>(name: string) => {
      const value = fields === undefined ? pulumi.runtime.unknownValue : (fields[name] ?? null);
      return pulumi.output(toInput({ ...unmarked, value, dependencies })) as pulumi.Output<Value>;
    };
    // A bucket's resource ID is its name.
    Object.assign(this, { id: output("name") });
    this.bucketId = output("bucketId");
    this.bucketInfo = output("bucketInfo");
    this.#driver = driver;
    this.#dependencies = dependencies;
  }

  driverResource(): pulumi.Resource {
    return this.#driver;
  }

  declaredName(): string | undefined {
    const names = this.#dependencies.flatMap(
      (urn) => /(?:::|\$)cosi:index:Bucket::(.*)$/.exec(urn)?.[1] ?? [],
    );
    return names.length === 1 ? names[0] : undefined;
  }
}

/** Converts `reference` outputs to resources. Components compare Drivers by identity. */
export class References {
  readonly #known = new Map<string, ReferencedDriver>();

  /**
   * @param previewed The references that this preview returned, by URN. Other languages send a partly unknown reference
   * as wholly unknown.
   */
  constructor(private readonly previewed: ReadonlyMap<string, unknown>) {}

  driver(path: string, input: Marked): pulumi.Resource {
    return this.#driver(...this.#read(path, input, driverReference));
  }

  bucket(path: string, input: Marked): pulumi.Resource {
    const type = bucketReference("cosi:Bucket", "bucketId", "bucketInfo");
    const [reference, dependencies] = this.#read(path, input, type);
    const driver = this.#driver(entriesOf(reference)?.["driver"], dependencies);
    return new ReferencedBucket(reference, dependencies, driver);
  }

  #read(path: string, input: Marked, type: ReferenceType): [reference: unknown, dependencies: string[]] {
    const found = new Set(input.dependencies);
    const given = withoutOutputs(input.value, found);
    const dependencies = [...found].sort();
    const reference = unpackReference(
      this.#complete(input.isSecret ? secret(given) : given, dependencies),
      type,
    );
    const [problem] = referenceProblems(path, reference, type);
    if (problem !== undefined) throw new ProblemError(`${problem.property} ${problem.reason}`);
    return [reference, dependencies];
  }

  #driver(reference: unknown, dependencies: readonly string[]): pulumi.Resource {
    const key = digest([reference, dependencies]);
    return this.#known.getOrInsertComputed(
      key,
      () => new ReferencedDriver(entriesOf(reference) ?? unknownDriver(), dependencies),
    );
  }

  #complete(given: unknown, [urn = "", ...others]: readonly string[]): unknown {
    if (!isUnknown(plain(given))) return given;
    return (others.length === 0 ? this.previewed.get(urn) : undefined) ?? pulumi.runtime.unknownValue;
  }
}
