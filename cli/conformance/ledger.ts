import type {
  AuthenticationType,
  DriverGrantBucketAccessResponse,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";

export type Parameters = ReadonlyMap<string, string>;

export interface BucketRequest {
  readonly name: string;
  readonly parameters: Parameters;
}

export interface AccessRequest {
  readonly bucketId: string;
  readonly name: string;
  readonly authenticationType: AuthenticationType;
  readonly parameters: Parameters;
}

export interface CreatedBucket extends BucketRequest {
  readonly bucketId: string;
}

export interface CreatedAccount extends AccessRequest {
  readonly accountId: string;
}

/** An account with its grant response. */
export interface Granted extends CreatedAccount {
  readonly reply: DriverGrantBucketAccessResponse;
}

/** A bucket that a granted key may have created directly at the store. */
export interface StoreBucket {
  readonly name: string;
  readonly accountName: string;
  /** @returns the failure, or `undefined` if the bucket no longer exists. */
  readonly remove: () => Promise<string | undefined>;
}

/**
 * The resources to clean up. A call with an unknown outcome is stored as its request and repeated to learn the ID.
 */
export class Ledger {
  readonly #buckets = new Map<string, CreatedBucket>();
  readonly #accounts = new Map<string, CreatedAccount>();
  readonly #unconfirmedBuckets = new Map<string, BucketRequest>();
  readonly #unconfirmedAccesses = new Map<string, AccessRequest>();
  /**
   * Requests that returned ALREADY_EXISTS. The names are unique to this run, so a later rejection cannot clear them.
   */
  readonly #existing = new Set<string>();
  readonly #rejectedBuckets = new Map<string, BucketRequest>();
  readonly #rejectedAccesses = new Map<string, AccessRequest>();
  /** True once a rejected request has turned out to create its resource. */
  #createsDespiteRejection = false;
  readonly #storeBuckets = new Map<string, StoreBucket>();

  get buckets(): CreatedBucket[] {
    return [...this.#buckets.values()];
  }

  get accounts(): CreatedAccount[] {
    return [...this.#accounts.values()];
  }

  /** Creates with an unknown outcome or an empty ID. */
  get unconfirmedBuckets(): BucketRequest[] {
    return [...this.#unconfirmedBuckets.values()];
  }

  /** Grants with an unknown outcome or an empty ID. */
  get unconfirmedAccesses(): AccessRequest[] {
    return [...this.#unconfirmedAccesses.values()];
  }

  get storeBuckets(): StoreBucket[] {
    return [...this.#storeBuckets.values()];
  }

  bucketCreated(request: BucketRequest, bucketId: string): void {
    if (bucketId === "") {
      this.bucketRequested(request);
      return;
    }
    this.#unconfirmedBuckets.delete(request.name);
    this.#rejectedBuckets.delete(request.name);
    this.#existing.delete(request.name);
    this.#buckets.set(bucketId, { ...request, bucketId });
  }

  bucketRequested(request: BucketRequest): void {
    this.#unconfirmedBuckets.set(request.name, request);
  }

  bucketRejected(request: BucketRequest): void {
    if (this.#existing.has(request.name)) return;
    this.#unconfirmedBuckets.delete(request.name);
    const isKnown = this.buckets.some(({ name }) => name === request.name);
    if (!isKnown) this.#rejectedBuckets.set(request.name, request);
  }

  bucketExists(request: BucketRequest): void {
    this.#existing.add(request.name);
    this.#createsDespiteRejection ||= this.#rejectedBuckets.has(request.name);
    this.bucketRequested(request);
  }

  bucketRemoved(bucketId: string): void {
    this.#buckets.delete(bucketId);
  }

  accountCreated(request: AccessRequest, accountId: string): void {
    if (accountId === "") {
      this.accessRequested(request);
      return;
    }
    for (const [key, { bucketId, name }] of this.#unconfirmedAccesses) {
      // ALREADY_EXISTS for this name on another bucket referred to this account.
      if (name !== request.name || (bucketId !== request.bucketId && !this.#existing.has(key))) continue;
      this.#existing.delete(key);
      this.#unconfirmedAccesses.delete(key);
    }
    this.#rejectedAccesses.delete(pair(request.bucketId, request.name));
    this.#accounts.set(pair(request.bucketId, accountId), { ...request, accountId });
  }

  accessRequested(request: AccessRequest): void {
    this.#unconfirmedAccesses.set(pair(request.bucketId, request.name), request);
  }

  accessRejected(request: AccessRequest): void {
    const key = pair(request.bucketId, request.name);
    if (this.#existing.has(key)) return;
    this.#unconfirmedAccesses.delete(key);
    const isKnown = this.accounts.some(({ name }) => name === request.name);
    if (!isKnown) this.#rejectedAccesses.set(key, request);
  }

  accessExists(request: AccessRequest): void {
    const key = pair(request.bucketId, request.name);
    this.#existing.add(key);
    this.#createsDespiteRejection ||= this.#rejectedAccesses.has(key);
    this.accessRequested(request);
  }

  /**
   * If the driver creates resources despite rejecting them, queues every rejected request again with valid fields.
   */
  requeueRejected(
    bucket: Omit<BucketRequest, "name">,
    access: Omit<AccessRequest, "bucketId" | "name">,
  ): void {
    if (!this.#createsDespiteRejection) return;
    for (const [name, request] of this.#rejectedBuckets) {
      if (!this.#existing.has(name)) this.bucketRequested({ ...request, ...bucket });
    }
    for (const [key, request] of this.#rejectedAccesses) {
      if (!this.#existing.has(key)) this.accessRequested({ ...request, ...access });
    }
  }

  accountRemoved(bucketId: string, accountId: string): void {
    this.#accounts.delete(pair(bucketId, accountId));
  }

  storeBucketRequested(bucket: StoreBucket): void {
    this.#storeBuckets.set(bucket.name, bucket);
  }

  storeBucketRemoved(name: string): void {
    this.#storeBuckets.delete(name);
  }
}

function pair(left: string, right: string): string {
  return JSON.stringify([left, right]);
}
