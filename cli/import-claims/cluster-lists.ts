import { isDeepStrictEqual } from "node:util";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../provider/models/objectstorage-v1alpha1/kinds";
import * as v1alpha2 from "../../provider/models/objectstorage-v1alpha2/kinds";
import { isRecord } from "../../provider/util/values";
import { pathOf, type KubernetesKind, type KubernetesObject } from "../../provider/kubernetes/object";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../provider/models/objectbucket/kinds";
import { InputError } from "../input";
import { listing, parseDocuments } from "./list-text";

/** Output of `kubectl get`, and its source for error messages. */
export interface ListText {
  readonly source: string;
  readonly text: string;
}

export interface ClusterLists {
  readonly claims: readonly KubernetesObject[];
  readonly bucketClaims: readonly KubernetesObject[];
  readonly bucketAccesses: readonly KubernetesObject[];
  readonly buckets: readonly KubernetesObject[];
  readonly bucketClasses: readonly KubernetesObject[];
  readonly bucketAccessClasses: readonly KubernetesObject[];
  /** The input has COSI objects of v1alpha2. The lists above have only those of v1alpha1. */
  readonly hasV1alpha2: boolean;
  /** `undefined` if the kind was not listed. */
  readonly objectBuckets: readonly KubernetesObject[] | undefined;
  /** `undefined` if the kind was not listed. */
  readonly storageClasses: readonly KubernetesObject[] | undefined;
}

/** Parses object lists. Other kinds, including Secrets, are dropped here. */
export function readLists(
  claims: ListText,
  objectBuckets: ListText | undefined,
  storageClasses: ListText | undefined,
): ClusterLists {
  const texts = [claims, objectBuckets, storageClasses].filter((text) => text !== undefined);
  const all = texts.flatMap(objectsIn);
  const objects = deduplicate(all);
  const listed = (kind: KubernetesKind, isListed: boolean): readonly KubernetesObject[] | undefined => {
    const found = objects.filter((object) => isOfKind(object, kind));
    return found.length > 0 || isListed ? found : undefined;
  };
  return {
    claims: listed(objectBucketClaimKind, true) ?? [],
    bucketClaims: listed(bucketClaimKind, true) ?? [],
    bucketAccesses: listed(bucketAccessKind, true) ?? [],
    buckets: listed(bucketKind, true) ?? [],
    bucketClasses: listed(bucketClassKind, true) ?? [],
    bucketAccessClasses: listed(bucketAccessClassKind, true) ?? [],
    hasV1alpha2: all.some(({ apiVersion }) => apiVersion === v1alpha2.apiVersion),
    objectBuckets: listed(objectBucketKind, objectBuckets !== undefined),
    storageClasses: listed(storageClassKind, storageClasses !== undefined),
  };
}

const kinds = [
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
  bucketClaimKind,
  bucketAccessKind,
  bucketKind,
  bucketClassKind,
  bucketAccessClassKind,
];

/**
 * Removes duplicates.
 *
 * @throws InputError if two objects with the same name differ.
 */
function deduplicate(objects: readonly KubernetesObject[]): KubernetesObject[] {
  const found = new Map<string, KubernetesObject>();
  for (const object of objects.filter((listed) => kinds.some((kind) => isOfKind(listed, kind)))) {
    const name = `${object.kind ?? ""} ${pathOf(object.metadata)}`;
    const other = found.get(name) ?? object;
    if (!isDeepStrictEqual(other, object)) {
      throw new InputError(
        `${name} is listed twice, with different content. List all kinds at once: ${listing}`,
      );
    }
    found.set(name, object);
  }
  return [...found.values()];
}

function objectsIn({ source, text }: ListText): KubernetesObject[] {
  const documents = parseDocuments(source, text);
  return documents.flatMap((document, index) =>
    objectsOf(document, documents.length === 1 ? source : `document ${index + 1} of ${source}`),
  );
}

function objectsOf(list: unknown, source: string): KubernetesObject[] {
  const items = isRecord(list) && Array.isArray(list["items"]) ? list["items"] : [list];
  const incomplete = items.findIndex(
    (item) =>
      isRecord(item) &&
      item["kind"] === objectBucketClaimKind.kind &&
      !(isObject(item) && typeof item.apiVersion === "string"),
  );
  if (incomplete >= 0) {
    throw new InputError(
      `${source}: item ${incomplete + 1} is an ObjectBucketClaim without apiVersion or metadata.name. Use the output of ${listing}`,
    );
  }
  const objects = items.filter(isObject);
  if (items.length > 0 && objects.length === 0) {
    throw new InputError(
      `${source} is not a Kubernetes object or a list of objects. Use the output of ${listing}`,
    );
  }
  return objects;
}

function isObject(value: unknown): value is KubernetesObject {
  return isRecord(value) && isRecord(value["metadata"]) && typeof value["metadata"]["name"] === "string";
}

function isOfKind({ apiVersion, kind }: KubernetesObject, wanted: KubernetesKind): boolean {
  return apiVersion === wanted.apiVersion && kind === wanted.kind;
}
