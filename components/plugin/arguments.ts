import * as pulumi from "@pulumi/pulumi";
import { namedType, type DescribedResource, type SchemaType } from "../../provider/plugin/schema-types";
import { limits } from "../../provider/pulumi/inputs/limits";
import { pathTo, suggestName } from "../../provider/pulumi/inputs/value-problems";
import { isRecord, isUnknown } from "../../provider/util/values";
import { ProblemError } from "../kubernetes/validation";
import type { Constructed } from "./catalog";
import { Installation } from "./installations";
import type { References } from "./references";
import { holdsOutput, toInput, unwrap, type Marked } from "./wire-values";

const resourcePrefix = "#/resources/";

/** Converts the inputs of one component to the arguments of its class, as the schema describes them. */
export class ArgumentReader {
  /** The components among the inputs. */
  readonly references: Constructed[] = [];
  /** The dependencies of the arguments that cannot be outputs. */
  readonly dependencies: string[] = [];

  /** @param constructed The components of this run, by URN. */
  constructor(
    private readonly constructed: ReadonlyMap<string, Constructed>,
    private readonly coreResources: References,
  ) {}

  read(
    { inputProperties }: DescribedResource,
    inputs: Readonly<Record<string, unknown>>,
    dependenciesOf: (input: string) => readonly string[],
  ): Record<string, unknown> {
    const args: Record<string, unknown> = {};
    // A language may send a missing output as null, or only send its dependencies.
    const guarded = Object.keys(inputProperties).filter((name) => Object.hasOwn(limits, name));
    for (const name of new Set([...Object.keys(inputs), ...guarded])) {
      const value = inputs[name] ?? null;
      const input = { value, isSecret: false, dependencies: holdsOutput(value) ? [] : dependenciesOf(name) };
      if (unwrap(input).value === null) {
        const isOutput = holdsOutput(value) || input.dependencies.length > 0;
        if (isOutput && guarded.includes(name) && !limits[name]?.isContainer)
          args[name] = pulumi.output(toInput(input));
        continue;
      }
      const type = Object.hasOwn(inputProperties, name) ? inputProperties[name] : undefined;
      if (type === undefined) throw unknownInput(name, inputProperties);
      if (name === "driver") args[name] = this.coreResources.driver(name, input);
      else if (name === "installation") args[name] = this.#installation(input);
      else args[name] = this.#value(name, input, type);
    }
    return args;
  }

  #value(path: string, input: Marked, type: SchemaType | undefined): unknown {
    if (type?.$ref?.startsWith(resourcePrefix))
      return this.#component(path, input, `a ${type.$ref.slice(resourcePrefix.length)}`);
    if (type?.plain !== true) return toInput(input);
    // The schema cannot name the type of a component inside an object, or in a union.
    if (type.$ref === "pulumi.json#/Any") {
      if (!/(^|\.)bucket$/.test(path)) return this.#component(path, input, "a component");
      const { value } = unwrap(input);
      if (isRecord(value) || isUnknown(value)) return this.coreResources.bucket(path, input);
      return this.#component(
        path,
        input,
        "a cosi:index:AppBucket or an ObjectBucketClaim",
        ", or the reference output of a cosi:Bucket",
      );
    }
    const { value: given, ...marks } = unwrap(input);
    const { items, properties, additionalProperties } = namedType(type);
    // An SDK that makes an object secret also makes it unknown if one member is.
    const isUnknownObject = isUnknown(given) && properties !== undefined;
    const value = isUnknownObject
      ? Object.fromEntries(Object.keys(properties).map((key) => [key, given]))
      : given;
    // The members of a list or an object take over its secrecy and dependencies.
    const member = (at: string, one: unknown, of: SchemaType | undefined) =>
      one === null ? undefined : this.#value(at, { ...marks, value: one }, of);
    if (Array.isArray(value)) return value.map((one, index) => member(`${path}[${index}]`, one, items));
    if (isRecord(value)) {
      const entries = Object.entries(value).filter(([, one]) => one !== null);
      return Object.fromEntries(
        entries.map(([key, one]) => [
          key,
          member(pathTo(path, key), one, properties?.[key] ?? additionalProperties),
        ]),
      );
    }
    if (marks.isSecret || isUnknown(value)) {
      throw new ProblemError(
        `${path} is ${marks.isSecret ? "secret" : "unknown"}, but it decides which resources are created. Use a plain value.`,
      );
    }
    this.dependencies.push(...marks.dependencies);
    return value;
  }

  /** The engine sends a component as its URN. The class validates the type. */
  #component(path: string, input: Marked, wanted: string, advice = ", not one of its outputs"): unknown {
    const { value } = unwrap(input);
    const found = typeof value === "string" ? this.constructed.get(value) : undefined;
    if (found === undefined) {
      throw new ProblemError(
        `${path} must be ${wanted} of this program that uses the same provider. Pass the resource${advice}.`,
      );
    }
    this.references.push(found);
    return found.component;
  }

  #installation(input: Marked): Installation {
    const component = this.#component("installation", input, "an Installation");
    if (component instanceof Installation) return component;
    throw new ProblemError("installation is another kind of component. Pass an Installation.");
  }
}

function unknownInput(name: string, inputs: DescribedResource["inputProperties"]): ProblemError {
  const advice = ["kubeconfig", "context"].includes(name)
    ? "Set it on an Installation, and pass that as installation."
    : suggestName(name, Object.keys(inputs), {}, (one) => inputs[one] && namedType(inputs[one]));
  return new ProblemError(`${name} is not a known argument. ${advice}`);
}
