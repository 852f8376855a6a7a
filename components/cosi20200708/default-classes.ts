import { readProtocol, type ApiProtocol } from "../../provider/models/cosi-proposals/protocols";
import type { Installation } from "../kubernetes/installation";
import { ProblemError } from "../kubernetes/validation";
import type { BucketClass } from "./bucket-class";

interface DefaultClass {
  readonly bucketClass: BucketClass;
  /** `undefined` if the protocol or the default flag is an output. */
  readonly protocol: ApiProtocol | undefined;
}

/** The default classes declared so far, in program order. */
const defaultClasses = new WeakMap<Installation, DefaultClass[]>();

export function registerDefaultClass(installation: Installation, entry: DefaultClass): void {
  const known = defaultClasses.get(installation) ?? [];
  defaultClasses.set(installation, [...known, entry]);
}

export interface DefaultClasses {
  /** If absent, the default class is read from the cluster during `up`. */
  readonly bucketClass?: BucketClass;
  /** Classes that may resolve to the default, and so must be created before that lookup. */
  readonly possible: readonly BucketClass[];
}

/** K07-026: finds the default class among those declared before a request. An output `protocol` matches none. */
export function defaultClassFor(installation: Installation, protocol: unknown): DefaultClasses {
  const known = defaultClasses.get(installation) ?? [];
  const wanted = readProtocol(protocol);
  const [found, ...others] = known.filter((entry) => wanted !== undefined && entry.protocol === wanted);
  if (others.length > 0) {
    throw new ProblemError(
      `bucketClass is missing, and this program has ${others.length + 1} default classes for protocol ` +
        `${JSON.stringify(wanted)}. Set isDefaultBucketClass on only one of them.`,
      "DefaultClassConflict",
    );
  }
  if (found !== undefined) return { bucketClass: found.bucketClass, possible: [] };
  const possible = known.filter((entry) => wanted === undefined || entry.protocol === undefined);
  return { possible: possible.map(({ bucketClass }) => bucketClass) };
}
