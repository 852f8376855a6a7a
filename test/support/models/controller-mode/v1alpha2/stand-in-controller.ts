import { fieldAt, listAt, stringAt } from "../../../../../provider/kubernetes/fields";
import {
  hasAnnotation,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../../provider/kubernetes/object";
import { readRecord } from "../../../../../provider/util/values";
import { kinds } from "./crds";
import {
  annotations,
  deleting,
  isDeleted,
  isReady,
  provisioned,
  reconciling,
  Reported,
  StandInProgram,
  text,
} from "./stand-in-program";

const entriesOf = (access: KubernetesObject) => listAt(access, "spec", "bucketClaims");
const claimNamesOf = (access: KubernetesObject) =>
  entriesOf(access).map((one) => text(one, "bucketClaimName"));
const isHandedOver = (access: KubernetesObject) => text(access, "status", "driverName") !== "";

/** A stand-in for the controller of upstream v0.3.0-rc1, written from the requirements. */
export class StandInController extends StandInProgram {
  /** Leaves a claim's annotation behind, as upstream can when accesses are deleted at once (OS2-056). */
  leavesAnnotation = false;
  protected readonly watched = [kinds.claim, kinds.access, kinds.bucket];

  protected onChange(kind: KubernetesKind, { metadata, spec }: KubernetesObject): void {
    if (kind !== kinds.bucket) this.enqueue(kind, metadata);
    else {
      const claim = fieldAt(spec, "bucketClaimRef");
      this.enqueue(kinds.claim, { namespace: text(claim, "namespace"), name: text(claim, "name") });
    }
  }

  protected errorPrefix(kind: KubernetesKind): string {
    return kind === kinds.access ? "COSI Controller error: " : "";
  }

  protected pass(kind: KubernetesKind, object: KubernetesObject): Promise<void> {
    if (kind === kinds.claim) return isDeleted(object) ? this.#deleteClaim(object) : this.#bind(object);
    return isDeleted(object) ? this.#deleteAccess(object) : this.#handOver(object);
  }

  /** OS2-032 */
  async #bind(claim: KubernetesObject): Promise<void> {
    await this.protect(kinds.claim, claim, true);
    await this.report(kinds.claim, claim, undefined);
    const { namespace, name, uid = "" } = claim.metadata;
    const existing = stringAt(claim, "spec", "existingBucketName");
    const boundBucketName = existing ?? `bc-${uid}`;
    let bucket = await this.client.get(kinds.bucket, { name: boundBucketName });
    if (bucket === undefined) {
      // OS2-037, OS2-044
      if (existing !== null || text(claim, "status", "boundBucketName") !== "")
        throw new Error(`Bucket "${boundBucketName}" not found`);
      const { spec } = await this.#class(kinds.bucketClass, text(claim, "spec", "bucketClassName"));
      bucket = await this.client.create(kinds.bucket, {
        metadata: { name: boundBucketName },
        spec: {
          ...readRecord(spec),
          protocols: fieldAt(claim, "spec", "protocols"),
          bucketClaimRef: { namespace, name, uid },
        },
      });
    }
    // OS2-050, OS2-058
    for (const [field, value] of Object.entries({ namespace, name, uid })) {
      const found = stringAt(bucket, "spec", "bucketClaimRef", field);
      if (found === null)
        await this.client.patch(kinds.bucket, bucket.metadata, { spec: { bucketClaimRef: { uid } } });
      else if (found !== value)
        throw new Reported(`Bucket "${boundBucketName}" is for another claim: ${field} mismatch`);
    }
    // OS2-036
    const condition = provisioned(bucket);
    await this.report(
      kinds.claim,
      claim,
      condition ? { ...condition, message: `Bucket reports: ${condition.message}` } : reconciling,
      { boundBucketName, ...(isReady(bucket) ? { protocols: fieldAt(bucket, "status", "protocols") } : {}) },
    );
  }

  /** OS2-048 to OS2-050 */
  async #deleteClaim(claim: KubernetesObject): Promise<void> {
    await this.report(kinds.claim, claim, deleting);
    if (hasAnnotation(claim, annotations.referenced)) return;
    const name = stringAt(claim, "status", "boundBucketName");
    const bucket =
      name === null ? undefined : await this.annotate(kinds.bucket, { name }, annotations.claimDeleted, true);
    if (bucket !== undefined && text(bucket, "spec", "deletionPolicy") === "Delete") {
      if (!isDeleted(bucket)) await this.client.delete(kinds.bucket, bucket.metadata);
    } else await this.protect(kinds.claim, claim, false);
  }

  /** OS2-033 */
  async #handOver(access: KubernetesObject): Promise<void> {
    if (isHandedOver(access)) return;
    await this.protect(kinds.access, access, true);
    await this.report(kinds.access, access, undefined);
    const { namespace } = access.metadata;
    const claims: KubernetesObject[] = [];
    for (const name of claimNamesOf(access)) {
      const claim = await this.annotate(kinds.claim, { namespace, name }, annotations.referenced, true);
      if (claim === undefined) throw new Error(`BucketClaim "${name}" not found`);
      claims.push(claim);
    }
    const { spec } = await this.#class(kinds.accessClass, text(access, "spec", "bucketAccessClassName"));
    requireAllowed(access, spec);
    const accessedBuckets = [];
    for (const claim of claims) accessedBuckets.push(await this.#accessedBucket(access, claim, spec));
    const { driverName, authenticationType, parameters } = readRecord(spec);
    const stored = { accessedBuckets, driverName, authenticationType, parameters };
    await this.report(kinds.access, access, reconciling, stored);
  }

  /** OS2-038 */
  async #accessedBucket(access: KubernetesObject, claim: KubernetesObject, accessClass: unknown) {
    const bucketClaimName = claim.metadata.name;
    if (isDeleted(claim)) throw new Reported(`BucketClaim "${bucketClaimName}" is being deleted`);
    if (!isReady(claim)) throw new Error(`BucketClaim "${bucketClaimName}" is not provisioned`);
    if (!listAt(claim, "status", "protocols").includes(text(access, "spec", "protocol")))
      throw new Reported(`BucketClaim "${bucketClaimName}" does not support the protocol`);
    const bucketName = text(claim, "status", "boundBucketName");
    const bucket = await this.client.get(kinds.bucket, { name: bucketName });
    if (bucket === undefined) throw new Error(`Bucket "${bucketName}" not found`);
    if (text(bucket, "spec", "driverName") !== text(accessClass, "driverName"))
      throw new Reported(`Bucket "${bucketName}" belongs to another driver`);
    return { bucketName, bucketID: text(bucket, "status", "bucketID"), bucketClaimName };
  }

  /** OS2-047, OS2-055 */
  async #deleteAccess(access: KubernetesObject): Promise<void> {
    const waits = isHandedOver(access) && !hasAnnotation(access, annotations.override);
    if (waits && !hasAnnotation(access, annotations.revoked)) return;
    const { namespace = "", uid } = access.metadata;
    const others = (await this.client.list(kinds.access, { namespace })).filter(
      (other) => other.metadata.uid !== uid && !hasAnnotation(other, annotations.revoked),
    );
    const stillNamed = new Set(others.flatMap(claimNamesOf));
    for (const name of claimNamesOf(access)) {
      if (!stillNamed.has(name) && !this.leavesAnnotation)
        await this.annotate(kinds.claim, { namespace, name }, annotations.referenced, false);
    }
    await this.protect(kinds.access, access, false);
  }

  /** OS2-037: a missing class is reported, and heals. */
  async #class(kind: KubernetesKind, name: string): Promise<KubernetesObject> {
    const found = await this.client.get(kind, { name });
    if (found === undefined)
      throw new Reported(`${kind.kind}.objectstorage.k8s.io "${name}" not found`, "ResourcesInvalid", false);
    return found;
  }
}

/** OS2-038, OS2-039 */
function requireAllowed(access: KubernetesObject, accessClass: unknown): void {
  if (entriesOf(access).length > 1 && text(accessClass, "multiBucketAccess") !== "MultipleBuckets")
    throw new Reported("the class does not allow several buckets");
  const needsAccount = text(accessClass, "authenticationType") === "ServiceAccount";
  if (needsAccount && text(access, "spec", "serviceAccountName") === "")
    throw new Reported("the class needs a serviceAccountName");
  for (const entry of entriesOf(access)) {
    for (const [category, mode] of Object.entries(readRecord(fieldAt(entry, "accessModes")))) {
      if (listAt(accessClass, "disallowedBucketAccessModes", category).includes(mode))
        throw new Reported(`the class disallows ${String(mode)} for ${category}`);
    }
  }
}
