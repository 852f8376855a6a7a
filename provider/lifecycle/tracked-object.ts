import type { KubernetesClient } from "../kubernetes/client";
import { addFinalizers } from "../kubernetes/finalizers";
import {
  changeMetadata,
  type MetadataChange,
  getRequired,
  type ObjectChange,
  changeObject,
  changeStatus,
} from "../kubernetes/metadata";
import {
  describe,
  hasFinalizer,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../kubernetes/object";
import type { KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import { readList, tryParseJson } from "../util/values";

type Predicate = (object: KubernetesObject) => boolean;

interface OwnershipTests {
  /** @default the object has the recorded UID */
  readonly isOwn?: Predicate;
  /** Whose finalizers are removed. Should accept a copy from a backup, which has another UID. @default isOwn */
  readonly isReleasable?: Predicate;
}

/** A Kubernetes object on which a resource records its progress. Writes skip a foreign object with the same name. */
export class TrackedObject {
  readonly isOwn: Predicate;
  readonly #isReleasable: Predicate;

  constructor(
    private readonly ctx: RunContext,
    private readonly target: KubernetesTarget,
    readonly kind: KubernetesKind,
    readonly reference: ObjectReference & { readonly uid?: string },
    { isOwn = ({ metadata }) => metadata.uid === reference.uid, isReleasable = isOwn }: OwnershipTests = {},
  ) {
    this.isOwn = isOwn;
    this.#isReleasable = isReleasable;
  }

  get description(): string {
    return describe(this.kind, this.reference);
  }

  connect(): Promise<KubernetesClient> {
    return this.ctx.clusters.connect(this.target);
  }

  /** Reads the object with this name, whoever owns it. */
  async get(): Promise<KubernetesObject | undefined> {
    return (await this.connect()).get(this.kind, this.reference);
  }

  async getOwn(): Promise<KubernetesObject | undefined> {
    const found = await this.get();
    return found !== undefined && this.isOwn(found) ? found : undefined;
  }

  /** The object as this run last wrote it. Rely on it only for this package's fields and for conditional writes. */
  async cached(): Promise<KubernetesObject | undefined> {
    return (await this.connect()).lastWritten(this.kind, this.reference);
  }

  async cachedOrOwn(): Promise<KubernetesObject | undefined> {
    return (await this.cached()) ?? this.getOwn();
  }

  /** @throws RejectedError if the object is missing or has another UID. */
  async require(): Promise<KubernetesObject> {
    return getRequired(await this.connect(), this.kind, this.reference);
  }

  /** @param known A recent copy of the object, which saves a read. */
  async update(
    change: (object: KubernetesObject) => MetadataChange | undefined,
    known?: KubernetesObject,
  ): Promise<KubernetesObject | undefined> {
    const ifOwn = (object: KubernetesObject) => (this.isOwn(object) ? change(object) : undefined);
    return changeMetadata(await this.connect(), this.kind, this.reference, ifOwn, known);
  }

  /** Unlike {@link update}, this can change `spec`, and `change` must check the ownership. */
  async change(change: (object: KubernetesObject) => ObjectChange | undefined): Promise<void> {
    await changeObject(await this.connect(), this.kind, this.reference, change);
  }

  async updateStatus(
    change: (object: KubernetesObject) => Record<string, unknown> | undefined,
    known?: KubernetesObject,
  ): Promise<void> {
    const ifOwn = (object: KubernetesObject) => (this.isOwn(object) ? change(object) : undefined);
    await changeStatus(await this.connect(), this.kind, this.reference, ifOwn, known);
  }

  /**
   * Adds a finalizer.
   *
   * @param known A recent copy of the object. If it has the finalizer, no write would reveal that it is stale, so the
   * object is read again.
   * @throws RejectedError if the object is missing, has another UID or is terminating.
   */
  async protect(finalizer: string, known?: KubernetesObject): Promise<KubernetesObject> {
    const { kind, reference } = this;
    const unprotected = hasFinalizer(known, finalizer) ? undefined : known;
    return addFinalizers(await this.connect(), kind, reference, reference.uid, [finalizer], unprotected);
  }

  /** Removes finalizers and sets annotations in one write, unless `isInUse` is true of the object. */
  async release(
    finalizers: readonly string[],
    annotations: Record<string, string | null> = {},
    isInUse?: Predicate,
  ): Promise<void> {
    const change = (object: KubernetesObject): MetadataChange | undefined => {
      if (!this.#isReleasable(object) || isInUse?.(object) === true) return undefined;
      const present = object.metadata.finalizers ?? [];
      const left = present.filter((finalizer) => !finalizers.includes(finalizer));
      const changes = {
        ...(left.length === present.length ? {} : { finalizers: left }),
        ...(matchesAnnotations(object, annotations) ? {} : { annotations }),
      };
      return Object.keys(changes).length === 0 ? undefined : changes;
    };
    // Only a write verifies that the cached copy is current.
    const cached = await this.cached();
    const known = cached !== undefined && change(cached) !== undefined ? cached : undefined;
    await changeMetadata(await this.connect(), this.kind, this.reference, change, known);
  }

  /** Sets annotations. `null` removes one. */
  async annotate(annotations: Record<string, string | null>, known?: KubernetesObject): Promise<void> {
    await this.update(
      (object) => (matchesAnnotations(object, annotations) ? undefined : { annotations }),
      known,
    );
  }
}

export function matchesAnnotations(
  { metadata }: KubernetesObject,
  wanted: Record<string, string | null>,
): boolean {
  return Object.entries(wanted).every(([key, value]) => (metadata.annotations?.[key] ?? null) === value);
}

/** Parses an annotation that holds a JSON array. Anything else reads as empty. */
export function annotationList(object: KubernetesObject | undefined, key: string): unknown[] {
  return readList(tryParseJson(object?.metadata.annotations?.[key]));
}
