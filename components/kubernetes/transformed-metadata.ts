/*
 * Transformations that add labels or annotations to every `kubernetes:` resource.
 *
 * They expect a plain `metadata`, but that of our objects is one output. Pulumi ignores a field that is set on an output,
 * or on a spread copy of one, so this file merges such labels and annotations. Other fields stay ignored, because another
 * name or namespace would replace the claim. Objects that dynamic resources write match no such transformation.
 */
import * as pulumi from "@pulumi/pulumi";
import {
  dependenciesOf,
  resolveInput,
  secretOf,
  unknownOutput,
  withDependencies,
} from "../../provider/pulumi/derive";
import {
  appendTransformation,
  createOutput,
  wrapTransformations,
} from "../../provider/pulumi/sdk-workarounds";
import { withCode } from "../../provider/util/errors";
import { select, split } from "../../provider/util/select";
import { mapValues, readRecord, sameValue } from "../../provider/util/values";
import type { NamedComponent } from "./custom-resource";

const maps = ["labels", "annotations"] as const;

/** The other fields that a client can write. Only a transformation adds them. */
const addableFields = ["namespace", "ownerReferences", "finalizers"];

/** The inputs of `metadata` other than the program's labels and annotations. */
interface Identity {
  readonly name: pulumi.Input<string>;
  readonly namespace?: pulumi.Input<string>;
}

/**
 * Must be the first transformation of a custom resource.
 *
 * @param managed The package's annotations, which no transformation can override.
 */
export function mergingMetadata(
  named: NamedComponent,
  managed: pulumi.Output<Readonly<Record<string, string>>>,
  identity: Identity,
): pulumi.ResourceTransformation {
  let hasRun = false;
  return ({ resource }) => {
    // Children inherit the transformation.
    if (hasRun) return undefined;
    hasRun = true;
    const fields = new Set<string>(maps);
    wrapTransformations(resource, (transformation) => (args) => {
      const given: unknown = args.props["metadata"];
      if (!pulumi.Output.isInstance(given)) return transformation(args);
      const editable: pulumi.Output<unknown> = pulumi.output<object>(given);
      // An output returns a new object for each read of a field, which would lose `metadata.labels.team = "shop"`.
      const offered = Object.fromEntries(
        maps.map((map) => [map, editable.apply((known) => readRecord(known)[map])]),
      );
      const own = { ...args, props: { ...args.props, metadata: Object.assign(editable, offered) } };
      const { props, opts } = transformation(own) ?? own;
      const edited = readRecord(props)["metadata"];
      if (edited !== editable) for (const field of addableFields) fields.add(field);
      const [changed, others] = split(fieldsSetOn(edited), (key) => key in offered);
      const isPlain = !pulumi.Output.isInstance(edited);
      if (!isPlain) warnOfIgnored(named, edited, others);
      const added = Object.entries(changed).flatMap(([map, value]) => {
        // Pulumi ignores nothing that is outside an output.
        const entries = isPlain && !pulumi.Output.isInstance(value) ? {} : fieldsSetOn(value);
        const isDerived = !isPlain && value !== offered[map] && isWholeInput(value);
        if (!isDerived && Object.keys(entries).length === 0) return [];
        return [{ map, parts: [isDerived ? value : {}, entries] }];
      });
      const metadata = added.length === 0 ? edited : withAdded(edited, added, managed);
      return { props: { ...props, metadata }, opts };
    });
    appendTransformation(resource, replacedOnlyWith(identity, fields));
    return undefined;
  };
}

/**
 * Before Pulumi deletes a resource to replace it, it deletes every object whose `metadata` depends on that resource,
 * because the name might change. The sources of labels and annotations therefore move to `dependsOn`.
 *
 * @param fields The fields that `metadata` can have.
 */
function replacedOnlyWith(identity: Identity, fields: ReadonlySet<string>): pulumi.ResourceTransformation {
  return ({ props, opts }) => {
    const given: unknown = props["metadata"];
    const value = fieldByField(given, identity, fields);
    const metadata = createOutput(
      [],
      value,
      Promise.resolve(true),
      Promise.resolve(false),
      Promise.resolve([]),
    );
    return {
      props: { ...props, metadata: withDependencies(metadata, dependenciesOf(identity)) },
      opts: pulumi.mergeOptions(opts, { dependsOn: dependenciesOf(given) }),
    };
  };
}

/**
 * One unknown label makes the whole of `metadata` unknown, and a preview would take that for a new name. So the preview
 * gets the name and the namespace, and an unknown value for each other field.
 *
 * A saved plan accepts any value for an unknown field, but no further field and no change of secrecy. So it is always
 * the fields that are marked as secret, in the preview too.
 */
async function fieldByField(
  metadata: unknown,
  identity: Identity,
  fields: ReadonlySet<string>,
): Promise<unknown> {
  const [{ value, isSecret }, { value: known }] = await Promise.all([
    resolveInput(metadata as pulumi.Input<object>),
    resolveInput(identity),
  ]);
  const place = select(identity, ["name", "namespace"]);
  if (value === undefined) {
    if (known === undefined || !pulumi.runtime.isDryRun()) return unknownOutput();
    const unknown = isSecret ? secretOf(unknownOutput()) : unknownOutput();
    return { ...Object.fromEntries([...fields].map((field) => [field, unknown])), ...place };
  }
  if (!isSecret) return metadata;
  return mapValues(definedIn(value), (field, key) =>
    (key === "name" || key === "namespace") && field === known?.[key] ? place[key] : secretOf(field),
  );
}

let outputMembers: readonly string[] | undefined;

/** The fields that a transformation has set on an object, an output or a copy of an output. */
function fieldsSetOn(value: unknown): Record<string, unknown> {
  if (!pulumi.Output.isInstance(value)) return readRecord(value);
  const ofOutputs = (outputMembers ??= Object.keys(pulumi.output(undefined)));
  // A label can have the name of an output's member, such as `resources`.
  return split(value, (key, field) => !ofOutputs.includes(key) || typeof field === "string")[0];
}

/** True for a promise or an output, but not for a spread copy, which lacks the prototype. */
function isWholeInput(value: unknown): boolean {
  return value instanceof Promise || (pulumi.Output.isInstance(value) && "apply" in value);
}

function withAdded(
  metadata: unknown,
  added: readonly { map: string; parts: unknown[] }[],
  managed: pulumi.Output<object>,
): pulumi.Output<unknown> {
  return pulumi.output({ metadata, added, managed }).apply((known) => {
    const result = { ...readRecord(known.metadata) };
    for (const { map, parts } of known.added) {
      const all = [result[map], ...parts, map === "annotations" ? known.managed : {}];
      result[map] = unlessEmpty(Object.fromEntries(all.flatMap((part) => Object.entries(definedIn(part)))));
    }
    return result;
  });
}

function definedIn(map: unknown): Record<string, unknown> {
  return split(readRecord(map), (_key, value) => value !== undefined && value !== null)[0];
}

/**
 * The API server drops an empty map from metadata and built-in types, so every refresh would find it missing. In a custom
 * resource, it rejects a server-side apply that replaces the last entry of a map with an empty map.
 */
export function unlessEmpty<T>(map: T): T | undefined {
  return Object.keys(definedIn(map)).length === 0 ? undefined : map;
}

function warnOfIgnored(named: NamedComponent, metadata: pulumi.Output<unknown>, edits: object): void {
  if (Object.keys(edits).length === 0) return;
  pulumi.output({ metadata, edits }).apply((known) => {
    const kept = readRecord(known.metadata);
    const ignored = Object.entries(definedIn(known.edits))
      // A cluster-scoped object has no namespace.
      .filter(([key, value]) => !sameValue(kept[key], value) && (key !== "namespace" || key in kept))
      .map(([key]) => `metadata.${key}`);
    if (ignored.length === 0) return;
    warn(
      named,
      `a transformation's change of ${ignored.join(" and ")} is ignored. Transformations can add only labels and ` +
        "annotations. The arguments name and namespace place the object, and changing them replaces it.",
    );
  });
}

function warn({ component, logicalName }: NamedComponent, text: string): void {
  const message = withCode("OptionIgnored", `${component.constructor.name} ${logicalName}: ${text}`);
  void pulumi.log.warn(message, component);
}
