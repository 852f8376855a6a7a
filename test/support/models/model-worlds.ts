import type { KubernetesKind, ObjectReference } from "../../../provider/kubernetes/object";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { objectBucketClaimKind } from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { kinds as kinds202002 } from "./cosi-2020-02/crds";
import { kinds as kinds202007 } from "./cosi-2020-07/crds";
import { World202002 } from "./cosi-2020-02/world";
import { World202007 } from "./cosi-2020-07/world";
import { RequestWorld } from "./deployment/world";
import { ClaimWorld as ObjectBucketWorld } from "./objectbucket/world";
import { ClaimWorld } from "./objectstorage/world";
import type { SmallStack } from "../faults/small-stack";

/** A stack and its namespace. */
export interface StackFixture {
  readonly stack: SmallStack;
  readonly namespace: string;
}

/** The interface shared by the fixtures of all API models. */
export interface World {
  readonly driver: {
    readonly buckets: { readonly size: number };
    readonly accounts: { readonly size: number };
    rpcs(): readonly string[];
    forget(): void;
  };
  createStack(): Promise<StackFixture>;
  reset(): void;
  stop(): Promise<void>;
  assertNothingLeft(fixture: StackFixture): Promise<void>;
}

/** An object whose annotations record the owner of a bucket or account. */
export interface AnnotatedObject {
  readonly kind: KubernetesKind;
  /** Defaults to the name of the cluster-scoped object in the state. */
  readonly name?: string;
  /** The resource at which a destroy fails if the object has another owner. */
  readonly stopsAt: string;
  /** The RPCs that the destroy sends before it fails. */
  readonly sent: readonly string[];
}

/** A reference to a namespaced object, or to the cluster-scoped object named in the state. */
export function referenceOf(
  { nameInCluster }: ModelWorld,
  fixture: StackFixture,
  { name }: AnnotatedObject,
): ObjectReference {
  if (name !== undefined) return { namespace: fixture.namespace, name };
  const found = nameInCluster?.(fixture.stack);
  if (found === undefined) throw new Error("the state does not tell the name");
  return { name: found };
}

/** An API model's fixture and objects. Its program has a bucket with policy Delete and an account. */
export interface ModelWorld {
  readonly model: string;
  readonly start: () => Promise<World>;
  readonly objects: readonly AnnotatedObject[];
  /** Reads the name of the cluster-scoped object from the state. */
  readonly nameInCluster?: (stack: SmallStack) => string;
  /** The package's resources that are deleted only after another resource has checked ownership. */
  readonly uncheckedResources: readonly string[];
}

const deployment = kindsOf(defaultGroup);

/** Adapts a fixture to the common interface for creating stacks. */
function worldOf<Stack extends StackFixture>(
  known: Omit<World, "createStack" | "assertNothingLeft"> & {
    assertNothingLeft(created: Stack): Promise<void>;
  },
  make: () => Promise<Stack>,
): World {
  const stacks = new Map<StackFixture, Stack>();
  return {
    driver: known.driver,
    createStack: async () => {
      const created = await make();
      stacks.set(created, created);
      return created;
    },
    reset: () => {
      known.reset();
    },
    stop: () => known.stop(),
    assertNothingLeft: async (fixture) => {
      const stack = stacks.get(fixture);
      if (stack === undefined) throw new Error("this stack is another world's");
      await known.assertNothingLeft(stack);
    },
  };
}

/** Every API model whose objects have ownership annotations. */
export const modelWorlds: readonly ModelWorld[] = [
  {
    model: "objectstorage.k8s.io/v1alpha1",
    start: async () => {
      const started = await ClaimWorld.start();
      return worldOf(started, () => started.stack());
    },
    objects: [
      { kind: bucketAccessKind, name: "rw", stopsAt: "Secret", sent: [] },
      { kind: bucketKind, stopsAt: "bucket", sent: ["revoke"] },
      { kind: bucketClaimKind, name: "photos", stopsAt: "bucket", sent: ["revoke"] },
    ],
    nameInCluster: (stack) => String(stack.outputs("binding")["bucketName"]),
    uncheckedResources: [],
  },
  {
    model: "Deployment Interface",
    start: async () => {
      const started = await RequestWorld.start();
      return worldOf(started, () => started.stack("greenfield"));
    },
    objects: [
      { kind: deployment.deploymentAccess, name: "rw", stopsAt: "Secret", sent: [] },
      { kind: deployment.deployment, stopsAt: "deployment", sent: ["revoke"] },
      { kind: deployment.deploymentRequest, name: "orders", stopsAt: "deployment", sent: ["revoke"] },
    ],
    nameInCluster: (stack) => String(stack.outputs("binding")["deploymentName"]),
    uncheckedResources: [],
  },
  {
    model: "COSI proposal of 2020-07-08",
    start: async () => {
      const started = await World202007.start();
      return worldOf(started, () => started.stack());
    },
    objects: [
      { kind: kinds202007.bucketAccessRequest, name: "web", stopsAt: "binding", sent: [] },
      { kind: kinds202007.bucketRequest, name: "photos", stopsAt: "bucket", sent: ["revoke"] },
    ],
    uncheckedResources: ["source", "copy"],
  },
  {
    model: "COSI proposal of 2020-02-27",
    start: async () => {
      const started = await World202002.start();
      return worldOf(started, () => started.stack("greenfield"));
    },
    objects: [{ kind: kinds202002.bucket, name: "photos", stopsAt: "binding", sent: [] }],
    uncheckedResources: [],
  },
  {
    model: "objectbucket.io/v1alpha1",
    start: async () => {
      const started = await ObjectBucketWorld.start();
      return worldOf(started, () => started.stack("greenfield"));
    },
    objects: [{ kind: objectBucketClaimKind, name: "photos", stopsAt: "binding", sent: [] }],
    uncheckedResources: ["secret", "configMap"],
  },
];
