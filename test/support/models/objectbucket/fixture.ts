import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { configMapKeys, keySets, secretKeys } from "../../../../components/secrets/object-bucket-keys";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import {
  configMapKind,
  secretKind,
  type KubernetesObject,
  hasAnnotation,
} from "../../../../provider/kubernetes/object";
import { deleteSentAnnotation } from "../../../../provider/lifecycle/pending-operation";
import { readClaimId } from "../../../../provider/models/objectbucket/claim-state";
import { endpointOf } from "../../../../provider/models/objectbucket/endpoint";
import {
  finalizer,
  objectBucketClaimKind,
  objectBucketKind,
} from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import {
  belongsToClaim,
  readClaim,
  readObjectBucket,
} from "../../../../provider/models/objectbucket/records";
import { place, provisioner } from "../../cosi-2020-02";
import type { Answer } from "../../fake-driver";
import type { ApiPoint, Rejection } from "../../faults/api-proxy";
import type { Command } from "../../faults/recorded-writes";
import { RequestDeadlines } from "../../faults/request-deadlines";
import { newNamespace, type Cluster } from "../../kubernetes/shared-cluster";
import { assertSucceeded, type ProgramStack, type RunResult } from "../../program-stack";
import { StoringHandler } from "../cosi-2020-02/storing-handler";
import { ModelFixture } from "../model-fixture";
import { StoringDriver, type Rpc } from "../objectstorage/storing-driver";
import { installObjectBuckets } from "./workflow";

/** "bucket with account" is for a contract whose create also issues the account. */
export type ClaimCase = "greenfield" | "brownfield" | "bucket with account";

/** In execution order. */
export const claimCommands: readonly Command[] = ["up", "update", "destroy"];

/** The destroy message for a claim whose bucket or account is missing from the state. */
export const unknownBackend = /\[UntrackedResource\] ObjectBucketClaim .*`pulumi up`/;

/** The values that an update changes in the objects and the bucket parameters. */
interface ClaimChoice {
  readonly note: string;
  readonly maxObjects: string;
}

const initialChoice: ClaimChoice = { note: "of the user", maxObjects: "1000" };

/** A stack with one claim, and its namespace. */
export interface ClaimStack {
  readonly claimCase: ClaimCase;
  readonly namespace: string;
  readonly stack: ProgramStack;
  /** The program's current values. */
  choice: ClaimChoice;
}

const claimName = "photos";

/** The bucket that a brownfield class names. */
const existingBucket = "archive-2019";

/** The bucket location that {@link StoringDriver} returns. */
const location = { endpoint: "http://127.0.0.1:9", region: "eu-1" };

/** Rejects the writes of a run after its simulated kill. */
const neverWritten: Rejection = { code: 403, reason: "Forbidden", message: "whoever asks was killed" };
const neverSent: Answer = { code: status.INVALID_ARGUMENT, message: "whoever asks was killed" };

/** An account with valid credentials. */
interface LiveAccount {
  readonly id: string;
  readonly keys: readonly { readonly accessKeyId: string; readonly secretAccessKey: string }[];
}

/** The labels of a claim's resources. */
export const labelsOfClaim = (name: string) => ({
  driver: "cosi:Driver::store",
  claim: `objectbucket:Claim::${name}`,
  bucket: `cosi:Bucket::${name}`,
  access: `cosi:BucketAccess::${name}`,
  secret: `kubernetes:Secret::${name}`,
  configMap: `kubernetes:ConfigMap::${name}`,
  binding: `objectbucket:ObjectBucketBinding::${name}`,
});

/**
 * The components of objectbucket.io/v1alpha1. The package writes all of a claim's objects itself, so every request for
 * them passes through the proxy. The cosi.v1alpha1 driver accepts a create for an existing bucket with other parameters.
 */
export class ObjectBucketFixture extends ModelFixture<StoringDriver> {
  /** The cosi-2020-02 driver. */
  readonly handler = new StoringHandler();
  /** Called when an RPC arrives. */
  called: (rpc: Rpc) => void = () => undefined;
  readonly #deadlines = new RequestDeadlines();
  /** Whether the current run counts as killed. */
  #isDead = false;

  static async start(): Promise<ObjectBucketFixture> {
    const fixture = new ObjectBucketFixture(
      await this.startServers(installObjectBuckets),
      new StoringDriver(),
    );
    await fixture.#startDrivers();
    return fixture;
  }

  async #startDrivers(): Promise<void> {
    for (const driver of [this.driver, this.handler]) {
      driver.on("received", ({ rpc }) => {
        this.called(rpc);
        return Promise.resolve(this.#isDead ? neverSent : undefined);
      });
    }
    this.driver.on("received", (call) => {
      if (call.rpc === "create" && !this.#isDead) this.driver.buckets.delete(call.request.name);
      return Promise.resolve(undefined);
    });
    await Promise.all([this.driver.start(), this.handler.start()]);
  }

  override async stop(): Promise<void> {
    this.#deadlines.restore();
    await super.stop();
    this.handler.fake.stop();
  }

  /** A stack in a new namespace, for either a new bucket with policy Delete or an existing bucket. */
  async stack(claimCase: ClaimCase = "greenfield"): Promise<ClaimStack> {
    const namespace = await newNamespace(this.cluster);
    const stack = await this.stackOf(
      this.#program(claimCase, namespace, initialChoice),
      labelsOfClaim(claimName),
    );
    return { claimCase, namespace, choice: initialChoice, stack };
  }

  /**
   * A stack that is ready for the command: empty for `up`, otherwise bound. For `update`, the program is
   * edited.
   */
  async claimFor(claimCase: ClaimCase, command: Command): Promise<ClaimStack> {
    const fixture = await this.stack(claimCase);
    if (command !== "up") assertSucceeded(await fixture.stack.up());
    if (command === "update") this.edit(fixture);
    return fixture;
  }

  /** Runs a command. For `update`, edit the program first. */
  run({ stack }: ClaimStack, command: Command): Promise<RunResult> {
    return command === "destroy" ? stack.destroy() : stack.up();
  }

  /** Simulates a hung server by expiring the request deadlines immediately. */
  hang(): Promise<never> {
    this.#deadlines.expire();
    return new Promise(() => undefined);
  }

  /**
   * Runs a command and simulates a kill. Later steps have no effect, and the state holds only earlier ones.
   *
   * @throws Error if the kill point is never reached.
   */
  async kill(fixture: ClaimStack, command: Command, isMoment: (point: ApiPoint) => boolean): Promise<void> {
    let restore: (() => void) | undefined;
    this.api.at = (point) => {
      if (restore !== undefined) return neverWritten;
      if (!isMoment(point)) return undefined;
      restore = fixture.stack.backUp();
      this.#isDead = true;
      return this.hang();
    };
    this.api.atRead = () => (restore === undefined ? undefined : this.hang());
    await this.run(fixture, command);
    this.#clearFaults();
    if (restore === undefined) throw new Error("the moment of the kill did not come");
    restore();
  }

  /**
   * Edits the program.
   *
   * @param maxObjects The bucket setting. Defaults to a new value in cases where an update calls the driver.
   */
  edit(fixture: ClaimStack, maxObjects?: string): void {
    const isSent = fixture.claimCase === "greenfield";
    const other = isSent ? "2000" : initialChoice.maxObjects;
    fixture.choice = { note: "of the user, later", maxObjects: maxObjects ?? other };
    fixture.stack.program = this.#program(fixture.claimCase, fixture.namespace, fixture.choice);
  }

  /** The RPCs of both drivers, in order. */
  rpcs(): Rpc[] {
    return [...this.driver.rpcs(), ...this.handler.rpcs()];
  }

  /** The buckets that the drivers have created and not deleted. */
  buckets(): string[] {
    return [...this.driver.buckets.keys(), ...this.handler.buckets.keys()];
  }

  /** The accounts with valid credentials. */
  accounts(): LiveAccount[] {
    const granted = [...this.driver.accounts].map(([id, { keys }]) => ({
      id,
      keys: keys.map((key) => ({ accessKeyId: key, secretAccessKey: `s3cr3t/of+${key}` })),
    }));
    const issued = [...this.handler.accounts].map(([id, { accessKeyId, secretKey }]) => ({
      id,
      keys: [{ accessKeyId, secretAccessKey: secretKey }],
    }));
    return [...granted, ...issued];
  }

  /**
   * Asserts that the claim has one bucket, one account with one key, and the same four objects as after an
   * uninterrupted run.
   */
  async assertBound({ stack, claimCase, namespace, choice }: ClaimStack): Promise<void> {
    const { uid, bucket } = readClaimId(stack.id("claim"));
    assert.deepEqual(this.buckets(), claimCase === "brownfield" ? [] : [bucket]);
    const [account, ...others] = this.accounts();
    assert.ok(account !== undefined && others.length === 0, "there is not one account");
    const [keys, ...furtherKeys] = account.keys;
    assert.ok(keys !== undefined && furtherKeys.length === 0, "there is not one key");
    const at = claimCase === "bucket with account" ? place : location;
    const objectBucketName = objectBucketNameOf({ namespace, name: claimName });

    const claim = await this.#object(objectBucketClaimKind, { namespace, name: claimName });
    const { phase, bucketName, objectBucketName: linked, additionalConfig } = readClaim(claim);
    const deleteSent = hasAnnotation(claim, deleteSentAnnotation);
    assert.deepEqual(
      { phase, bucketName, linked, additionalConfig, deleteSent, marks: annotationsOf(claim) },
      {
        phase: "Bound",
        bucketName: bucket,
        linked: objectBucketName,
        additionalConfig: { maxObjects: choice.maxObjects },
        deleteSent: false,
        marks: marksOfCase[claimCase],
      },
    );
    const objectBucket = await this.#object(objectBucketKind, { name: objectBucketName });
    const record = readObjectBucket(objectBucket);
    const { host, port } = endpointOf(at.endpoint);
    assert.deepEqual(
      [record.phase, belongsToClaim(record, uid), record.additionalState["cosi.accountID"], record.endpoint],
      ["Bound", true, account.id, { host, port, bucketName: bucket, region: at.region, subRegion: "" }],
    );
    const secret = await this.#object(secretKind, { namespace, name: claimName });
    assert.deepEqual(decoded(secretFormat, secret), secretKeys(keySets, keys));
    const configMap = await this.#object(configMapKind, { namespace, name: claimName });
    assert.deepEqual(
      configMap["data"],
      configMapKeys(keySets, {
        endpoint: endpointOf(at.endpoint),
        bucketName: bucket,
        region: at.region,
        subRegion: "",
      }),
    );
    for (const { metadata } of [claim, objectBucket, secret, configMap]) {
      assert.deepEqual([metadata.annotations?.["note"], metadata.finalizers], [choice.note, [finalizer]]);
    }
    for (const { metadata } of [secret, configMap]) {
      assert.deepEqual(
        metadata.ownerReferences?.map((owner) => owner.uid),
        [uid],
      );
    }
  }

  /** Asserts the result of a command, and that a destroy then leaves nothing behind. */
  async assertDone(fixture: ClaimStack, command: Command): Promise<void> {
    if (command !== "destroy") {
      await this.assertBound(fixture);
      assertSucceeded(await fixture.stack.destroy());
    }
    await this.assertNothingLeft(fixture);
  }

  /** Asserts that nothing remains in the state, the drivers or the cluster. */
  async assertNothingLeft({ stack, namespace }: ClaimStack): Promise<void> {
    assert.deepEqual([...stack.state().keys()], []);
    assert.deepEqual([this.buckets(), this.accounts()], [[], []]);
    const { client } = this.cluster;
    const kinds = [objectBucketClaimKind, secretKind, configMapKind];
    const left = await Promise.all(kinds.map((kind) => client.list(kind, { namespace })));
    assert.deepEqual(
      left.flat().map(({ kind, metadata }) => [kind, metadata.name]),
      [],
    );
    const name = objectBucketNameOf({ namespace, name: claimName });
    assert.equal(await client.get(objectBucketKind, { name }), undefined);
  }

  /** Clears the recorded calls but keeps buckets and accounts. */
  forget(): void {
    for (const driver of [this.driver, this.handler]) driver.forget();
  }

  override reset(): void {
    super.reset();
    this.#isDead = false;
    this.called = () => undefined;
    this.handler.forget();
    this.handler.buckets.clear();
    this.handler.accounts.clear();
  }

  #clearFaults(): void {
    this.api.at = () => undefined;
    this.api.atRead = () => undefined;
    this.#isDead = false;
  }

  #program(claimCase: ClaimCase, namespace: string, { note, maxObjects }: ClaimChoice): string {
    const driverArgs =
      claimCase === "bucket with account"
        ? { endpoint: this.handler.fake.endpoint, contract: "cosi-2020-02", driverName: provisioner }
        : {};
    const classArgs =
      claimCase === "brownfield"
        ? { reclaimPolicy: "Retain", parameters: { bucketName: existingBucket } }
        : { reclaimPolicy: "Delete", parameters: { tier: "gold" } };
    const claimArgs = {
      ...(claimCase !== "brownfield" && { generateBucketName: claimName }),
      labels: { team: "shop" },
      annotations: { note },
      additionalConfig: { maxObjects },
      ...(claimCase !== "bucket with account" && { configChange: "resend" }),
    };
    return `
      ${this.programHead(namespace, driverArgs)}
      const { ObjectBucketClaim, StorageClass } = cosi.objectbucket;
      const storageClass = new StorageClass("gold", { driver, name: "gold-" + namespace, ...${JSON.stringify(classArgs)} });
      new ObjectBucketClaim("${claimName}", { namespace, storageClass, ...${JSON.stringify(claimArgs)} });`;
  }

  async #object(...[kind, reference]: Parameters<Cluster["client"]["get"]>): Promise<KubernetesObject> {
    const found = await this.cluster.client.get(kind, reference);
    return found ?? assert.fail(`there is no ${kind.kind}`);
  }
}

/** The annotations of a bound claim. */
const marksOfCase = {
  greenfield: ["account", "create-sent"],
  // An existing bucket needs no create call.
  brownfield: ["account"],
  "bucket with account": ["create-sent"],
} satisfies Record<string, readonly string[]>;

function annotationsOf({ metadata }: KubernetesObject): string[] {
  const { annotations = {} } = metadata;
  const ofCalls = ["account", "create-sent", "end-sent", "revoke-sent", "last-error"];
  return ofCalls.filter((mark) => annotations[`pulumi-cosi/${mark}`] !== undefined);
}
