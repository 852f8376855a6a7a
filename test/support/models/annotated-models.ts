import assert from "node:assert/strict";
import type { KubernetesKind, ObjectReference } from "../../../provider/kubernetes/object";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { objectBucketClaimKind } from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import type { Answer } from "../fake-driver";
import type { Cluster } from "../kubernetes/shared-cluster";
import type { ProgramStack } from "../program-stack";
import { kinds as kinds202002 } from "./cosi-2020-02/crds";
import { Fixture202002 } from "./cosi-2020-02/fixture";
import { kinds as kinds202007 } from "./cosi-2020-07/crds";
import { Fixture202007 } from "./cosi-2020-07/fixture";
import { DeploymentFixture } from "./deployment/fixture";
import { ObjectBucketFixture } from "./objectbucket/fixture";
import { ObjectStorageFixture } from "./objectstorage/fixture";
import type { Rpc } from "./storing-fake";

/** A stack and its namespace. */
export interface ModelStack {
  readonly stack: ProgramStack;
  readonly namespace: string;
}

/** What the fixtures of all API models have in common. */
export interface AnyFixture {
  readonly cluster: Cluster;
  readonly driver: {
    readonly buckets: { readonly size: number };
    readonly accounts: { readonly size: number };
    reject(rpc: Rpc, answer: Answer): void;
    rpcs(): readonly Rpc[];
    forget(): void;
  };
  /** Its program has a bucket with policy Delete, and an account. */
  stack(): Promise<ModelStack>;
  reset(): void;
  stop(): Promise<void>;
  assertNothingLeft(created: ModelStack): Promise<void>;
}

/** An object whose annotations record the owner of a bucket or account. */
export interface AnnotatedObject {
  readonly kind: KubernetesKind;
  /** The name in the stack's namespace, or the binding's output that names a cluster-scoped object. */
  readonly name: string | { readonly output: string };
  /** The resource at which a destroy fails if the object has another owner. */
  readonly foreignAt: string;
  /** The resource at which a destroy fails if a policy denies the object's deletion. */
  readonly deniedAt: string;
  /** The RPCs that either destroy sends before it fails. */
  readonly sent: readonly Rpc[];
}

export function referenceOf({ stack, namespace }: ModelStack, { name }: AnnotatedObject): ObjectReference {
  if (typeof name === "string") return { namespace, name };
  const found = stack.outputs("binding")[name.output];
  assert.ok(typeof found === "string", `the binding has no ${name.output}`);
  return { name: found };
}

/** Edits a fixture's program. @param argument JavaScript, such as `protectData: false`. */
export function addClaimArgument(stack: ProgramStack, argument: string): void {
  const start = /new \w*(Claim|Request|Bucket)\("\w+", \{/;
  assert.match(stack.program, start);
  stack.program = stack.program.replace(start, `$& ${argument},`);
}

export interface AnnotatedModel {
  readonly model: string;
  readonly isFrozen: boolean;
  readonly start: () => Promise<AnyFixture>;
  /** In the order in which a destroy checks them. The claim is the last one. */
  readonly objects: readonly AnnotatedObject[];
  /** The resources that check ownership before their deletion. The others are deleted only after one of these. */
  readonly checkingResources: readonly string[];
}

const deployment = kindsOf(defaultGroup);
const ofAccess = (foreignAt: string) => ({ foreignAt, deniedAt: "access", sent: [] });
const ofBucket = (label: string) => ({ foreignAt: label, deniedAt: label, sent: ["revoke"] }) as const;

/** Every API model whose objects have ownership annotations. */
export const annotatedModels: readonly AnnotatedModel[] = [
  {
    model: "objectstorage.k8s.io/v1alpha1",
    isFrozen: false,
    start: () => ObjectStorageFixture.start(),
    objects: [
      { kind: bucketAccessKind, name: "rw", ...ofAccess("Secret") },
      { kind: bucketKind, name: { output: "bucketName" }, ...ofBucket("bucket") },
      { kind: bucketClaimKind, name: "photos", ...ofBucket("bucket") },
    ],
    checkingResources: ["binding", "bucket", "access", "Secret"],
  },
  {
    model: "Deployment Interface",
    isFrozen: false,
    start: () => DeploymentFixture.start(),
    objects: [
      { kind: deployment.deploymentAccess, name: "rw", ...ofAccess("Secret") },
      { kind: deployment.deployment, name: { output: "deploymentName" }, ...ofBucket("deployment") },
      { kind: deployment.deploymentRequest, name: "orders", ...ofBucket("deployment") },
    ],
    checkingResources: ["binding", "deployment", "access", "Secret"],
  },
  {
    model: "COSI proposal of 2020-07-08",
    isFrozen: true,
    start: () => Fixture202007.start(),
    objects: [
      { kind: kinds202007.bucketAccessRequest, name: "web", ...ofAccess("binding") },
      { kind: kinds202007.bucketRequest, name: "photos", ...ofBucket("bucket") },
    ],
    checkingResources: ["request", "bucket", "accessRequest", "access", "binding"],
  },
  {
    model: "COSI proposal of 2020-02-27",
    isFrozen: true,
    start: () => Fixture202002.start(),
    objects: [
      { kind: kinds202002.bucket, name: "photos", foreignAt: "binding", deniedAt: "bucket", sent: [] },
    ],
    checkingResources: ["content", "bucket", "source", "binding"],
  },
  {
    model: "objectbucket.io/v1alpha1",
    isFrozen: false,
    start: () => ObjectBucketFixture.start(),
    objects: [{ kind: objectBucketClaimKind, name: "photos", ...ofAccess("binding") }],
    checkingResources: ["claim", "bucket", "access", "binding"],
  },
];
