// The record on a Secret that a component shares with others. It lists the entries that the component manages.
import { isRecord, mapValues, sha256 } from "../util/values";
import { isJoinedView, joinedPrefix } from "./joined-secret";
import { RejectedError } from "./kubernetes-error";
import { describe, secretKind, type KubernetesObject } from "./object";

/** Holds the {@link Adoption} as JSON. */
export const adoptedAnnotation = "pulumi-cosi/adopted";

export type Entries = Readonly<Record<string, unknown>>;

/** This is a stored format. */
export interface Adoption {
  /** The managed data keys. */
  readonly keys: readonly string[];
  /** A digest of the value that the component wrote to each of them. Release 0.5.0 recorded none. */
  readonly digests?: Readonly<Record<string, string>>;
  /** The managed labels and annotations, with their earlier values or `null`. */
  readonly labels: Entries;
  readonly annotations: Entries;
  /** The component created the Secret. */
  readonly created?: boolean;
}

export function isAdopted({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.[adoptedAnnotation] !== undefined;
}

/** True if the component created the Secret before it shared it, so that the Secret never had a key of the user's. */
export function wasCreatedByComponent(secret: KubernetesObject): boolean {
  return parse(secret)?.created === true;
}

/** The data keys that the component manages. `undefined` if it owns the whole Secret, or if the record is invalid. */
export function ownedKeys(secret: KubernetesObject): readonly string[] | undefined {
  return parse(secret)?.keys;
}

/** @throws RejectedError if the record is invalid. */
export function adoptionOf(secret: KubernetesObject): Adoption | undefined {
  const adoption = parse(secret);
  if (adoption !== undefined || !isAdopted(secret)) return adoption;
  const [prefix, input] = isJoinedView(secret) ? [joinedPrefix, "joinSecret"] : ["", "adoptSecret"];
  throw new RejectedError(
    "ForeignObject",
    `${describe(secretKind, secret.metadata)} has an invalid annotation ${prefix}${adoptedAnnotation}, so its managed keys are ` +
      `unknown. Remove all its ${prefix}pulumi-cosi/ annotations, and run \`pulumi up --refresh\` with ${input}.`,
  );
}

export function backupOf(secret: KubernetesObject) {
  const { namespace = "", name } = secret.metadata;
  const suffix = isJoinedView(secret) ? "-joined-before-adoption" : "-before-adoption";
  return {
    namespace,
    name: (name.length + suffix.length > 253 ? sha256(name) : name) + suffix,
  };
}

function parse({ metadata }: KubernetesObject): Adoption | undefined {
  let record: unknown;
  try {
    record = JSON.parse(metadata.annotations?.[adoptedAnnotation] ?? "null");
  } catch {
    return undefined;
  }
  if (!isRecord(record)) return undefined;
  const { keys, digests, labels, annotations, created } = record;
  if (!Array.isArray(keys) || !isRecord(labels) || !isRecord(annotations)) return undefined;
  return {
    keys: keys.map(String),
    ...(isRecord(digests) && { digests: mapValues(digests, String) }),
    labels,
    annotations,
    ...(created === true && { created }),
  };
}
