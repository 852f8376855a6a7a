import { status } from "@grpc/grpc-js";
import {
  DriverCreateBucketRequest,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverRevokeBucketAccessRequest,
} from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, driverName, paths, s3Secrets } from "./cosi-v1alpha1";
import { FakeDriver, type Answer } from "./fake-driver";

/** The RPCs whose responses a test can override. */
export type Rpc = "create" | "delete" | "grant" | "revoke";

/** Successive response overrides for one RPC. `undefined` keeps the driver's response. */
export type Script = readonly (Answer | undefined)[];

/** Simulates a lost response to a call that took effect. */
export const lostResponse: Answer = { code: status.UNAVAILABLE, message: "reply lost" };

/**
 * A strict, stateful fake driver. An existing name returns OK if its attributes match, and ALREADY_EXISTS
 * otherwise. A missing resource returns NOT_FOUND. Each successful grant issues a new key.
 */
export class StrictDriver {
  /** Attributes of the buckets that exist, by name, which is also their id. */
  readonly buckets = new Map<string, string>();
  /** Attributes of the accounts that exist, by name, which is also their id. */
  readonly accounts = new Map<string, string>();
  readonly fake: FakeDriver;
  /** If true, an existing name returns ALREADY_EXISTS even if its attributes match. */
  refusesKnownNames = false;
  /** Runs after a call takes effect, before the response. */
  beforeResponse: (rpc: Rpc) => Promise<void> = () => Promise.resolve();
  readonly #scripts = new Map<Rpc, (Answer | undefined)[]>();
  #grants = 0;

  /** @param fake The underlying server. Defaults to one with the cosi.v1alpha1 paths. */
  constructor(name: string = driverName, fake = new FakeDriver()) {
    this.fake = fake
      .on(paths.getInfo, () => answers.info(name))
      .on(paths.create, (body) => this.#scripted("create", () => this.#create(body)))
      .on(paths.delete, (body) => this.#scripted("delete", () => this.#delete(body)))
      .on(paths.grant, (body) => this.#scripted("grant", () => this.#grant(body)))
      .on(paths.revoke, (body) => this.#scripted("revoke", () => this.#revoke(body)));
  }

  /** Overrides the next responses of an RPC. The calls still take effect. */
  answer(rpc: Rpc, ...script: Script): void {
    this.#scripts.set(rpc, [...script]);
  }

  async start(): Promise<this> {
    await this.fake.start();
    return this;
  }

  /** The names of the recorded Provisioner RPCs, in order. */
  rpcs(): string[] {
    return this.fake
      .paths()
      .filter((rpc) => rpc !== "DriverGetInfo")
      .map((rpc) => rpc.replace(/^Driver|Bucket(Access)?$/g, ""));
  }

  async #scripted(rpc: Rpc, act: () => Answer): Promise<Answer> {
    const own = act();
    await this.beforeResponse(rpc);
    return this.#scripts.get(rpc)?.shift() ?? own;
  }

  #create(body: Buffer): Answer {
    const { name, parameters } = DriverCreateBucketRequest.decode(body);
    const taken = this.#take(this.buckets, name, JSON.stringify([...parameters].sort()));
    return taken ?? answers.created(name);
  }

  #delete(body: Buffer): Answer {
    const { bucketId } = DriverDeleteBucketRequest.decode(body);
    return this.buckets.delete(bucketId) ? answers.deleted() : gone(bucketId);
  }

  #grant(body: Buffer): Answer {
    const { name, bucketId, authenticationType, parameters } = DriverGrantBucketAccessRequest.decode(body);
    const attributes = JSON.stringify([bucketId, authenticationType, [...parameters].sort()]);
    const taken = this.#take(this.accounts, name, attributes);
    if (taken !== undefined) return taken;
    this.#grants += 1;
    return answers.granted(name, { ...s3Secrets(), accessKeyID: `AK-${this.#grants}` });
  }

  #revoke(body: Buffer): Answer {
    const { accountId } = DriverRevokeBucketAccessRequest.decode(body);
    return this.accounts.delete(accountId) ? answers.revoked() : gone(accountId);
  }

  #take(known: Map<string, string>, name: string, attributes: string): Answer | undefined {
    const before = known.get(name);
    if (before !== undefined && (this.refusesKnownNames || before !== attributes)) {
      return { code: status.ALREADY_EXISTS, message: `${name} is taken` };
    }
    known.set(name, attributes);
    return undefined;
  }
}

function gone(id: string): Answer {
  return { code: status.NOT_FOUND, message: `there is no ${id}` };
}
