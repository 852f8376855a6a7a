import type { KubernetesClient } from "../kubernetes/client";
import { addFinalizers, removeFinalizers } from "../kubernetes/finalizers";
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
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../kubernetes/object";
import type { KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";
import { tryParseJson } from "../util/values";

/** A Kubernetes object on which a resource records its progress. Writes skip a foreign object with the same name. */
export class TrackedObject {
  constructor(
    private readonly ctx: RunContext,
    private readonly target: KubernetesTarget,
    readonly kind: KubernetesKind,
    readonly reference: ObjectReference & { readonly uid?: string },
    readonly isOwn = (object: KubernetesObject): boolean => object.metadata.uid === reference.uid,
  ) {}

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

  /** @throws RejectedError if the object is missing, has another UID or is terminating. */
  async protect(finalizer: string, known?: KubernetesObject): Promise<KubernetesObject> {
    const { kind, reference } = this;
    return addFinalizers(await this.connect(), kind, reference, reference.uid, [finalizer], known);
  }

  /** Removes finalizers. @param isOwn Should also accept a copy from a backup, which has another UID. */
  async release(
    finalizers: readonly string[],
    isOwn: (object: KubernetesObject) => boolean,
    known?: KubernetesObject,
  ): Promise<void> {
    await removeFinalizers(await this.connect(), this.kind, this.reference, isOwn, finalizers, known);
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
  const value = tryParseJson(object?.metadata.annotations?.[key]);
  return Array.isArray(value) ? value : [];
}
