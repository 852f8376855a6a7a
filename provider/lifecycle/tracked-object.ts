import type { KubernetesClient } from "../kubernetes/client";
import { RefusedError } from "../kubernetes/kubernetes-error";
import { changeMetadata, requireUid, type MetadataChange } from "../kubernetes/metadata";
import {
  describe,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../kubernetes/object";
import type { KubernetesTarget } from "../kubernetes/target";
import type { RunContext } from "../run/context";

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

  /** @throws RefusedError if the object is missing or has another UID. */
  async require(): Promise<KubernetesObject> {
    const found = await this.get();
    if (found === undefined) throw missingObject(this.kind, this.reference);
    requireUid(this.kind, this.reference, found, this.reference.uid);
    return found;
  }

  /** @param known A recent copy of the object, which saves a read. */
  async update(
    change: (object: KubernetesObject) => MetadataChange | undefined,
    known?: KubernetesObject,
  ): Promise<KubernetesObject | undefined> {
    const ifOwn = (object: KubernetesObject) => (this.isOwn(object) ? change(object) : undefined);
    return changeMetadata(await this.connect(), this.kind, this.reference, ifOwn, known);
  }

  /** Sets annotations. `null` removes one. */
  async annotate(annotations: Record<string, string | null>, known?: KubernetesObject): Promise<void> {
    await this.update(
      (object) => (matchesAnnotations(object, annotations) ? undefined : { annotations }),
      known,
    );
  }
}

export function hasFinalizer(object: KubernetesObject | undefined, finalizer: string): boolean {
  return object?.metadata.finalizers?.includes(finalizer) === true;
}

export function hasAnnotation(object: KubernetesObject | undefined, key: string): boolean {
  return object?.metadata.annotations?.[key] !== undefined;
}

export function matchesAnnotations(
  { metadata }: KubernetesObject,
  wanted: Record<string, string | null>,
): boolean {
  return Object.entries(wanted).every(([key, value]) => (metadata.annotations?.[key] ?? null) === value);
}

/** The error for a missing object that the stack manages. */
export function missingObject(kind: KubernetesKind, reference: ObjectReference): RefusedError {
  return new RefusedError(
    "ObjectMissing",
    `${describe(kind, reference)} does not exist. Run \`pulumi up --refresh\` to recreate it.`,
  );
}

/** Parses an annotation that holds a JSON array. Anything else reads as empty. */
export function annotationList(object: KubernetesObject | undefined, key: string): unknown[] {
  try {
    const value: unknown = JSON.parse(object?.metadata.annotations?.[key] ?? "[]");
    return Array.isArray(value) ? value : [];
  } catch {
    return [];
  }
}
