import { randomBytes } from "node:crypto";
import { status } from "@grpc/grpc-js";
import type {
  DriverCreateBucketRequest,
  DriverGrantBucketAccessRequest,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { Check } from "./check";
import { BackendInfo } from "./credential-probe";
import { DriverCalls } from "./driver-calls";
import type { PodTarget } from "./pod-target";
import { isServed } from "./driver-control";
import type { Exchange } from "./exchange";
import { InconclusiveError } from "./inconclusive";
import type { AccessRequest, BucketRequest, CreatedAccount, CreatedBucket, Granted } from "./ledger";

/** The driver under test, with setup helpers for checks. */
export class Context extends DriverCalls {
  readonly backend = new BackendInfo();
  /** Ids of the requirements that have failed so far. */
  readonly failedIds = new Set<string>();
  /** The latest cleanup call of each kind that failed. */
  readonly removalFailures = new Map<"delete" | "revoke", Exchange>();
  /** Set if the socket leads to a Pod. */
  pod: PodTarget | undefined;

  async isReachable(): Promise<boolean> {
    return this.pod === undefined ? isServed(this.socketPath) : (await this.pod.probe()) === undefined;
  }

  hasFailed(ids: Check["ids"]): boolean {
    return this.failedIds.has(ids[this.contract.list] ?? "");
  }

  /** True if this RPC has returned OK at least once. */
  hasSucceeded(verb: "delete" | "revoke"): boolean {
    return this.exchanges.some(
      ({ rpc, code }) => rpc === this.contract.rpcs[verb].name && code === status.OK,
    );
  }

  /** Explains why credentials were not tested. */
  get unverifiedReason(): string {
    const { probeFlag } = this.contract;
    const { failure } = this.backend;
    return failure === undefined ? `not verified without ${probeFlag}` : `not verified, because ${failure}`;
  }

  /** A parameter that no driver can know. */
  unknownParameter(): [string, string] {
    return [`${this.options.prefix}-${randomBytes(3).toString("hex")}`, "1"];
  }

  /** Fields of a create with the user's parameters, under a new name unless one is given. */
  bucketFields(name: string = this.names.next()): BucketRequest & DriverCreateBucketRequest {
    return { name, parameters: new Map(this.options.parameters) };
  }

  /** Fields of a grant with the user's parameters, under a new name unless one is given. */
  accessFields(
    bucketId: string,
    name: string = this.names.next(),
  ): AccessRequest & DriverGrantBucketAccessRequest {
    const { authenticationType, accessParameters } = this.options;
    return { bucketId, name, authenticationType, parameters: new Map(accessParameters) };
  }

  /** A new bucket. @throws InconclusiveError */
  async bucket(): Promise<CreatedBucket> {
    const fields = this.bucketFields();
    const created = await this.create(fields);
    const { reply } = created;
    if (reply === undefined || reply.bucketId === "") throw this.#setupError(created);
    return { ...fields, bucketId: reply.bucketId };
  }

  /** A new account of the bucket. @throws InconclusiveError */
  async account(bucketId: string, name?: string): Promise<Granted> {
    const fields = this.accessFields(bucketId, name);
    const granted = await this.grant(fields);
    const { reply } = granted;
    if (reply === undefined || reply.accountId === "") throw this.#setupError(granted);
    return { ...fields, accountId: reply.accountId, reply };
  }

  /** Deletes a bucket, with the parameters of its create as context. @throws InconclusiveError */
  async deleted({ bucketId, parameters }: CreatedBucket): Promise<void> {
    const deleted = await this.delete({ bucketId, deleteContext: new Map(parameters) });
    if (deleted.code !== status.OK) throw this.#setupError(deleted);
  }

  /** Revokes an account, with the parameters of its grant as context. @throws InconclusiveError */
  async revoked({ bucketId, accountId, parameters }: CreatedAccount): Promise<void> {
    const fields = { bucketId, accountId, revokeAccessContext: new Map(parameters) };
    const revoked = await this.revoke(fields);
    if (revoked.code !== status.OK) throw this.#setupError(revoked);
  }

  #setupError(exchange: Exchange): InconclusiveError {
    return new InconclusiveError(`${exchange.sent}: ${exchange.answered}`, this.isUnimplemented(exchange));
  }
}

/** Returns a real account ID, so that a request has only the fault under test. Falls back to an unused name. */
export async function accountIdOf(context: Context, bucketId: string): Promise<string> {
  const { reply } = await context.grant(context.accessFields(bucketId));
  return reply === undefined || reply.accountId === "" ? context.names.next() : reply.accountId;
}
