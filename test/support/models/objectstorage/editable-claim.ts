import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../../../provider/kubernetes/object";
import {
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import type { ErrorCode } from "../../../../provider/util/errors";
import { assertCode } from "../../errors";
import { newNamespace } from "../../kubernetes/shared-cluster";
import { assertSucceeded, type ProgramStack, type RunOptions, type RunResult } from "../../program-stack";
import type { ObjectStorageFixture } from "./fixture";

/** Arguments that differ from those of the default program. `false` omits a component. */
export interface ClaimArguments {
  readonly driver?: object;
  readonly bucketClass?: object;
  readonly accessClass?: object;
  readonly claim?: object | false;
  readonly access?: object | false;
  /** The end of the program. It can use `bucketClass`, `bucketAccessClass`, `bucketClaim` and `access`. */
  readonly more?: string;
}

type ObjectName = "bucketClass" | "accessClass" | "claim" | "bucket" | "access" | "secret";

interface BucketInfoSpec {
  readonly bucketName: string;
  readonly bucketID: string;
  readonly secretS3: Readonly<Record<string, string>> | null;
  readonly secretAzure: { readonly expiryTimeStamp: string | null } | null;
}

/** The ends of the URNs, by label. */
export const urnEnds = {
  binding: "objectstorage:ClaimBinding::photos",
  bucket: "cosi:Bucket::photos",
  access: "cosi:BucketAccess::rw",
  Secret: "kubernetes:Secret::rw",
};

/** Driver arguments with which a call is sent only once. */
export const withoutRetries = { retryBudgetSeconds: 0.5, firstRetryDelayMilliseconds: 5000 };

/** Stops a run before it writes or deletes the Secret. */
export const untilSecret: RunOptions = { stepFault: { at: 1, file: "kubernetes/secret" } };

export function assertFailed({ message }: RunResult, code: ErrorCode, ...values: (string | RegExp)[]): void {
  assertCode(message, code, ...values);
}

/** A stack in a new namespace with two classes, a claim under Delete and an access, whose arguments a test can edit. */
export class EditableClaim {
  #args: ClaimArguments = {};
  #bucketName = "";

  private constructor(
    private readonly fixture: ObjectStorageFixture,
    readonly stack: ProgramStack,
    readonly namespace: string,
  ) {}

  static async declare(fixture: ObjectStorageFixture, args: ClaimArguments = {}): Promise<EditableClaim> {
    const stack = await fixture.stackOf("", urnEnds);
    return new EditableClaim(fixture, stack, await newNamespace(fixture.cluster)).edit(args);
  }

  static async deploy(fixture: ObjectStorageFixture, args: ClaimArguments = {}): Promise<EditableClaim> {
    const claim = await this.declare(fixture, args);
    await claim.up();
    return claim;
  }

  /** The name of the Bucket object, also after it has left the state. */
  get bucketName(): string {
    return (this.#bucketName = this.stack.state().get("binding")?.id ?? this.#bucketName);
  }

  /** Replaces the arguments of the components that `changes` names. */
  edit(changes: ClaimArguments): this {
    this.#args = { ...this.#args, ...changes };
    const { driver, bucketClass, accessClass, claim, access, more = "" } = this.#args;
    const spread = (args: unknown = {}) => `...${JSON.stringify(args)}`;
    this.stack.program = `${this.fixture.programHead(this.namespace, driver)}
      const { Bucket, BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
      const bucketClass = new BucketClass("gold", {
        driver, name: namespace, deletionPolicy: "Delete", ${spread(bucketClass)},
      });
      const bucketAccessClass = new BucketAccessClass("keys", {
        driver, name: namespace, authenticationType: "Key", ${spread(accessClass)},
      });
      const bucketClaim = ${claim !== false} && new BucketClaim("photos", {
        namespace, bucketClass, protocols: ["S3"], ${spread(claim)},
      });
      const access = bucketClaim && ${access !== false} && new BucketAccess("rw", {
        namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "creds", ${spread(access)},
      });
      ${more}`;
    return this;
  }

  /** Runs an update that must succeed. */
  async up(options?: RunOptions): Promise<RunResult> {
    const result = await this.stack.up(options);
    assertSucceeded(result, "up");
    return result;
  }

  /** Runs a destroy that must succeed and leave no object. */
  async destroy(): Promise<void> {
    const names = ["bucketClass", "accessClass", "claim", "bucket", "access", "secret"] as const;
    const objects = names.map((name) => this.locate(name)).filter(([, { name }]) => name !== "");
    assertSucceeded(await this.stack.destroy(), "destroy");
    assert.deepEqual([...this.stack.state().keys()], []);
    for (const object of objects) assert.equal(await this.fixture.cluster.client.get(...object), undefined);
  }

  locate(object: ObjectName): [KubernetesKind, ObjectReference] {
    const { namespace } = this;
    const locations: Record<ObjectName, [KubernetesKind, ObjectReference]> = {
      bucketClass: [bucketClassKind, { name: namespace }],
      accessClass: [bucketAccessClassKind, { name: namespace }],
      claim: [bucketClaimKind, { namespace, name: "photos" }],
      bucket: [bucketKind, { name: this.bucketName }],
      access: [bucketAccessKind, { namespace, name: "rw" }],
      secret: [secretKind, { namespace, name: "creds" }],
    };
    return locations[object];
  }

  find(object: ObjectName): Promise<KubernetesObject | undefined> {
    return this.fixture.cluster.client.get(...this.locate(object));
  }

  async get(object: ObjectName): Promise<KubernetesObject> {
    return (await this.find(object)) ?? assert.fail(`there is no ${object}`);
  }

  async uid(object: ObjectName): Promise<string> {
    return (await this.get(object)).metadata.uid ?? "";
  }

  async status(object: ObjectName): Promise<unknown> {
    return (await this.get(object))["status"];
  }

  async finalizers(object: ObjectName): Promise<string[]> {
    return ((await this.get(object)).metadata.finalizers ?? []).toSorted();
  }

  /** The `spec` of a Secret's `BucketInfo`. */
  async bucketInfo(name = "creds"): Promise<BucketInfoSpec> {
    const secret = await this.fixture.cluster.client.get(secretKind, { namespace: this.namespace, name });
    const { BucketInfo = "" } = decoded(secretFormat, secret ?? assert.fail(`there is no Secret ${name}`));
    return (JSON.parse(BucketInfo) as { spec: BucketInfoSpec }).spec;
  }

  async keyInSecret(name?: string): Promise<string> {
    return (await this.bucketInfo(name)).secretS3?.["accessKeyID"] ?? "";
  }
}
