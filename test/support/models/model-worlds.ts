import type { KubernetesKind, ObjectReference } from "../../../provider/kubernetes/object";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { objectBucketClaimKind } from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { kinds as february } from "./cosi-2020-02/crds";
import { kinds as july } from "./cosi-2020-07/crds";
import { FebruaryWorld } from "./cosi-2020-02/world";
import { ProposalWorld } from "./cosi-2020-07/world";
import { RequestWorld } from "./deployment/world";
import { ClaimWorld as ObjectBucketWorld } from "./objectbucket/world";
import { ClaimWorld } from "./objectstorage/world";
import type { SmallStack } from "../faults/small-stack";

/** A stack and its namespace. */
export interface Made {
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
  make(): Promise<Made>;
  reset(): void;
  stop(): Promise<void>;
  assertNothingLeft(made: Made): Promise<void>;
}

/** An object whose annotations record the owner of a bucket or account. */
export interface MarkedObject {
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
  made: Made,
  { name }: MarkedObject,
): ObjectReference {
  if (name !== undefined) return { namespace: made.namespace, name };
  const found = nameInCluster?.(made.stack);
  if (found === undefined) throw new Error("the state does not tell the name");
  return { name: found };
}

/** An API model's fixture and objects. Its program has a bucket with policy Delete and an account. */
export interface ModelWorld {
  readonly model: string;
  readonly start: () => Promise<World>;
  readonly objects: readonly MarkedObject[];
  /** Reads the name of the cluster-scoped object from the state. */
  readonly nameInCluster?: (stack: SmallStack) => string;
  /** The package's resources that are deleted only after another resource has checked ownership. */
  readonly unasked: readonly string[];
}

const deployment = kindsOf(defaultGroup);

/** Adapts a fixture to the common interface for creating stacks. */
function worldOf<Stack extends Made>(
  known: Omit<World, "make" | "assertNothingLeft"> & { assertNothingLeft(made: Stack): Promise<void> },
  make: () => Promise<Stack>,
): World {
  const stacks = new Map<Made, Stack>();
  return {
    driver: known.driver,
    make: async () => {
      const made = await make();
      stacks.set(made, made);
      return made;
    },
    reset: () => {
      known.reset();
    },
    stop: () => known.stop(),
    assertNothingLeft: async (made) => {
      const stack = stacks.get(made);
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
    unasked: [],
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
    unasked: [],
  },
  {
    model: "COSI proposal of 2020-07-08",
    start: async () => {
      const started = await ProposalWorld.start();
      return worldOf(started, () => started.stack());
    },
    objects: [
      { kind: july.bucketAccessRequest, name: "web", stopsAt: "binding", sent: [] },
      { kind: july.bucketRequest, name: "photos", stopsAt: "bucket", sent: ["revoke"] },
    ],
    unasked: ["source", "copy"],
  },
  {
    model: "COSI proposal of 2020-02-27",
    start: async () => {
      const started = await FebruaryWorld.start();
      return worldOf(started, () => started.stack("greenfield"));
    },
    objects: [{ kind: february.bucket, name: "photos", stopsAt: "binding", sent: [] }],
    unasked: [],
  },
  {
    model: "objectbucket.io/v1alpha1",
    start: async () => {
      const started = await ObjectBucketWorld.start();
      return worldOf(started, () => started.stack("greenfield"));
    },
    objects: [{ kind: objectBucketClaimKind, name: "photos", stopsAt: "binding", sent: [] }],
    unasked: ["secret", "configMap"],
  },
];
