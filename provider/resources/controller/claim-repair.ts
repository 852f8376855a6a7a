import type { KubernetesClient } from "../../kubernetes/client";
import { fieldAt, stringAt } from "../../kubernetes/fields";
import { withFinalizer } from "../../kubernetes/finalizers";
import { KubernetesError } from "../../kubernetes/kubernetes-error";
import { changeObject, changeStatus, type ObjectChange } from "../../kubernetes/metadata";
import { hasFinalizer, pathOf, type KubernetesObject, type ObjectIdentity } from "../../kubernetes/object";
import { waitForObject } from "../../kubernetes/wait";
import { bucketNameOf } from "../../models/objectstorage-v1alpha1/bucket-name";
import { bucketClaimKind, bucketKind, finalizers } from "../../models/objectstorage-v1alpha1/kinds";
import { errorText } from "../../util/error-text";
import { ifAllowed, type Operation, type Origin, type Repair } from "./kind";

/** `<claim UID>/<attempts>`. Records that a repair has started, so that a later run can continue the repair. */
const repairAnnotation = "pulumi-cosi/repair";
const firstDelayMs = 2000;
/** Every attempt makes a pass in progress conflict, and a busy controller needs many seconds for one. */
const maxDelayMs = 32_000;
/** A controller with all 40 workers busy leaves a claim unchanged for about this long in the middle of a pass. */
const idleMs = 16_000;

export const isBucketReady = (object: KubernetesObject | undefined | null): boolean =>
  fieldAt(object, "status", "bucketReady") === true;

export const hasControllerFinalizer = (claim: KubernetesObject): boolean =>
  hasFinalizer(claim, finalizers.claim);

export const bucketName = (claim: KubernetesObject): string | null => stringAt(claim, "status", "bucketName");

/**
 * The names that a controller can give the Bucket of a claim: `bucket-<UID>` at COSI's tag v0.2.2, and `<class><UID>` in
 * the older image that the manifest of that tag installs.
 */
export function generatedBucketNames(claim: KubernetesObject): string[] {
  const { uid = "" } = claim.metadata;
  const className = stringAt(claim, "spec", "bucketClassName");
  const formats = className === null ? (["v0.2.2"] as const) : (["v0.2.2", "v0.2.0"] as const);
  return formats.map((format) => bucketNameOf(format, uid, className ?? ""));
}

/** The static Bucket that a claim names. The value that a repair sets does not count. */
export function staticBucketName(claim: KubernetesObject): string | null {
  const name = stringAt(claim, "spec", "existingBucketName");
  return name !== null && generatedBucketNames(claim).includes(name) ? null : name;
}

/** The names that a claim's Bucket may have. The controller creates the Bucket before it records the name. */
export function possibleBucketNames(claim: KubernetesObject): string[] {
  const name = bucketName(claim) ?? staticBucketName(claim);
  return name === null ? generatedBucketNames(claim) : [name];
}

/** Reads a claim's Bucket. Returns `undefined` if it is missing, and `null` if it may not be read. */
export async function findBucket(
  client: KubernetesClient,
  claim: KubernetesObject,
): Promise<KubernetesObject | undefined | null> {
  for (const name of possibleBucketNames(claim)) {
    const bucket = await ifAllowed(client.get(bucketKind, { name }));
    if (bucket !== undefined) return bucket;
  }
  return undefined;
}

/** `undefined` unless a repair has started. The UID keeps a copied manifest from counting as proof. */
function attemptsOf({ metadata: { uid, annotations } }: KubernetesObject): number | undefined {
  const [owner, attempts] = annotations?.[repairAnnotation]?.split("/") ?? [];
  return owner === undefined || owner !== uid ? undefined : Number(attempts) || 0;
}

export const hasUnfinishedRepair = (claim: KubernetesObject): boolean => attemptsOf(claim) !== undefined;

/** The command that starts a repair once someone has confirmed that the Bucket is ready. It needs no further rights. */
export function startRepairCommand({
  metadata: { namespace = "", name, uid = "" },
}: KubernetesObject): string {
  return `kubectl annotate bucketclaim ${name} -n ${namespace} --overwrite ${repairAnnotation}=${uid}/0`;
}

/** Why no repair can correct the status of a stranded claim, or `undefined` if one can. */
export async function repairObstacle(
  { client, repairsStatus }: Operation,
  claim: KubernetesObject,
): Promise<string | undefined> {
  if (!repairsStatus) return "repairStatus is false";
  const change = rebind(claim);
  if (change === undefined)
    return "Pulumi repairs only a claim whose Bucket the controller has created and protected";
  try {
    await client.patch(bucketClaimKind, claim.metadata, change, { dryRun: true });
    return undefined;
  } catch (error) {
    if (!(error instanceof KubernetesError && error.rejected)) throw error;
    return `The cluster rejects the repair (${error.failure.detail})`;
  }
}

export interface ClaimRepairOptions {
  readonly claim: ObjectIdentity;
  /** The claim is known to have been ready, so its bucket exists. */
  readonly wasReady: boolean;
  /** The controller may have overwritten a ready status while no run was watching. @default false */
  readonly mayHaveMissedProof?: boolean;
  /**
   * Set by the claim's own operation, which also completes a pass that the controller has abandoned. An access does
   * not, because the finalizer would change what deleting an adopted claim does.
   */
  readonly origin?: Origin;
}

/**
 * Repairs a stranded BucketClaim. The COSI v0.2.2 controller can write `bucketReady: false` after the sidecar has
 * written `true`, and neither corrects it. If the claim names its own Bucket as `existingBucketName`, the controller
 * writes `true` itself. That needs only the `patch` permission on claims, and three conditions:
 *
 * 1. The bucket is proven to exist. Otherwise a failed claim would become ready. If an interrupted run may have missed
 *    the only proof, the claim's accesses decide instead: the sidecar grants nothing until the Bucket is ready.
 * 2. The claim has the controller's finalizer. A ready claim never gets it, and its deletion would leak the bucket.
 * 3. The change is repeated until the claim is ready. The controller drops changes that arrive during a pass.
 *
 * The controller also skips every ready claim, so it never completes an interrupted pass once the sidecar has written
 * `true`. If only the finalizer is missing, the repair adds it. If the Bucket's name is missing too, the repair writes
 * `false`, which needs the permission to patch the status. A single conflicting write makes a pass fail and can cause
 * exactly these states, so a new claim is left alone until it has the finalizer or has been idle for a while.
 *
 * With `repairStatus: false`, only the leftovers of an earlier repair are removed.
 */
export class ClaimRepair implements Repair {
  #isProven: boolean;
  #mayReadBucket = true;
  #mayPatchStatus = true;
  #isStopped = false;
  #latest: KubernetesObject | undefined;
  #work: Promise<unknown> = Promise.resolve();
  #versionAtLastRetry: string | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly operation: Operation,
    private readonly options: ClaimRepairOptions,
  ) {
    this.#isProven = options.wasReady;
    if (operation.repairsStatus) this.#scheduleRetry(firstDelayMs);
  }

  notice(live: KubernetesObject): void {
    if (live.metadata.uid !== this.options.claim.uid) return;
    this.#latest = live;
    this.#isProven ||= isBucketReady(live);
    if (this.operation.repairsStatus && this.#nextChange(live, false) !== undefined) {
      this.#enqueue(() => this.#change((claim) => this.#nextChange(claim, false), live));
    }
  }

  async finish(): Promise<void> {
    const { client, deadline } = this.operation;
    const { claim } = this.options;
    // An access does not watch its claim, which can be stranded even after the grant.
    if (this.#latest === undefined) {
      const isSettled = (live: KubernetesObject | undefined) => {
        if (live !== undefined) this.notice(live);
        return live?.metadata.uid !== claim.uid || !canRebind(live);
      };
      await waitForObject(client, bucketClaimKind, claim, isSettled, deadline);
    }
    await this.#halt();
    if (this.#latest !== undefined) await this.#change(cleanUp, this.#latest);
  }

  async stop(): Promise<void> {
    const hasFailed = !this.#isStopped;
    await this.#halt();
    if (!hasFailed || !this.operation.repairsStatus || this.options.origin === undefined || !this.#isProven)
      return;
    // The controller may still overwrite the ready status, which is the only proof that the next run could find.
    await this.#change(recordProof).catch(this.#warn);
  }

  async #halt(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    await this.#work;
  }

  #scheduleRetry(delayMs: number): void {
    this.#timer = setTimeout(() => {
      this.#enqueue(() => this.#retry(delayMs));
      this.#scheduleRetry(Math.min(2 * delayMs, maxDelayMs));
    }, delayMs);
  }

  async #retry(delayMs: number): Promise<void> {
    if (!this.#isProven && this.#mayReadBucket && this.#latest !== undefined) {
      const bucket =
        staticBucketName(this.#latest) === null
          ? await findBucket(this.operation.client, this.#latest)
          : undefined;
      this.#mayReadBucket = bucket !== null;
      this.#isProven ||= isBucketReady(bucket);
      if (!this.#isProven && bucket === null && this.options.mayHaveMissedProof === true) {
        this.#isProven = true;
        this.operation.warnings.skipped({
          check: "that the buckets of an interrupted run exist",
          needs: ["get", bucketKind],
          risk: "If the driver could not create one, its claim becomes ready, but its accesses time out.",
          isGeneral: true,
        });
      }
    }
    const live = await this.#change((claim) => this.#nextChange(claim, true));
    const { origin, claim } = this.options;
    if (origin === undefined || live === undefined || live.metadata.uid !== claim.uid) return;
    const isIdle = delayMs >= idleMs && live.metadata.resourceVersion === this.#versionAtLastRetry;
    this.#versionAtLastRetry = live.metadata.resourceVersion;
    if (origin !== "created" || isIdle) await this.#completePass(live);
  }

  async #completePass(known: KubernetesObject): Promise<void> {
    const { claim } = this.options;
    const isProven = (live: KubernetesObject) => this.#isProven || isBucketReady(live);
    const step = (live: KubernetesObject) =>
      completePass(live) ?? (isProven(live) ? recordProof(live) : undefined);
    const live = await this.#change(step, known);
    if (live === undefined || !this.#mayPatchStatus) return;
    const reset = (found: KubernetesObject) =>
      found.metadata.uid === claim.uid && isSkipped(found) && bucketName(found) === null
        ? { bucketReady: false }
        : undefined;
    const written = await ifAllowed(changeStatus(this.operation.client, bucketClaimKind, claim, reset, live));
    this.#mayPatchStatus = written !== null;
  }

  #nextChange(claim: KubernetesObject, isRetry: boolean): ObjectChange | undefined {
    if (!this.#isProven && !hasUnfinishedRepair(claim)) return undefined;
    return isRetry || stringAt(claim, "spec", "existingBucketName") === null ? rebind(claim) : undefined;
  }

  #change(
    change: (claim: KubernetesObject) => ObjectChange | undefined,
    known?: KubernetesObject,
  ): Promise<KubernetesObject | undefined> {
    const { claim } = this.options;
    const ifSame = (live: KubernetesObject) => (live.metadata.uid === claim.uid ? change(live) : undefined);
    return changeObject(this.operation.client, bucketClaimKind, claim, ifSame, known);
  }

  /** A failed step is retried by the timer, and the operation's own timeout ends the attempts. */
  #enqueue(step: () => Promise<unknown>): void {
    this.#work = this.#work.then(() => (this.#isStopped ? undefined : step())).catch(this.#warn);
  }

  readonly #warn = (error: unknown): void => {
    const message = `cannot repair the claim's status: ${errorText(error)}`;
    this.operation.ctx.log.warn(bucketClaimKind.kind, pathOf(this.options.claim), message);
  };
}

function mark({ metadata: { uid = "" } }: KubernetesObject, attempts: number) {
  return { annotations: { [repairAnnotation]: `${uid}/${attempts}` } };
}

/** The change that makes the controller bind a stranded claim to its own Bucket again. */
function rebind(claim: KubernetesObject): ObjectChange | undefined {
  if (staticBucketName(claim) !== null || !canRebind(claim)) return undefined;
  return {
    metadata: mark(claim, (attemptsOf(claim) ?? 0) + 1),
    spec: { existingBucketName: bucketName(claim) },
  };
}

/** True for a claim that the controller has not finished, and skips in any later pass. */
function isSkipped(claim: KubernetesObject): boolean {
  return (
    isBucketReady(claim) && !hasControllerFinalizer(claim) && claim.metadata.deletionTimestamp === undefined
  );
}

/** Records for later runs that the bucket of an unfinished claim exists. */
function recordProof(claim: KubernetesObject): ObjectChange | undefined {
  const isNeeded =
    !hasControllerFinalizer(claim) && !hasUnfinishedRepair(claim) && staticBucketName(claim) === null;
  return isNeeded ? { metadata: mark(claim, 0) } : undefined;
}

function completePass(claim: KubernetesObject): ObjectChange | undefined {
  if (bucketName(claim) !== null)
    return isSkipped(claim)
      ? { metadata: { finalizers: withFinalizer(claim, finalizers.claim) } }
      : undefined;
  // Only a reset leaves `false` without a name. A controller that has just started can drop that change.
  const isReset = fieldAt(claim, "status", "bucketReady") === false && hasUnfinishedRepair(claim);
  return isReset ? { metadata: mark(claim, (attemptsOf(claim) ?? 0) + 1) } : undefined;
}

/** True for an unready claim whose Bucket the controller has created and protected. */
function canRebind(claim: KubernetesObject): boolean {
  return (
    !isBucketReady(claim) &&
    hasControllerFinalizer(claim) &&
    claim.metadata.deletionTimestamp === undefined &&
    generatedBucketNames(claim).includes(bucketName(claim) ?? "")
  );
}

function cleanUp(claim: KubernetesObject): ObjectChange | undefined {
  if (!isBucketReady(claim) || !hasUnfinishedRepair(claim)) return undefined;
  return {
    metadata: { annotations: { [repairAnnotation]: null } },
    ...(staticBucketName(claim) === null && { spec: { existingBucketName: null } }),
  };
}
