import assert from "node:assert/strict";
import type { KubernetesKind } from "../../../provider/kubernetes/object";
import { defaultGroup, kindsOf } from "../../../provider/models/deployment/kinds";
import { objectBucketClaimKind } from "../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { World202002 } from "../../support/models/cosi-2020-02/world";
import { World202007 } from "../../support/models/cosi-2020-07/world";
import { RequestWorld } from "../../support/models/deployment/world";
import { ClaimWorld } from "../../support/models/objectstorage/world";
import { deniedText, deny } from "../../support/faults/denying-policy";
import { assertSucceeded, type SmallStack } from "../../support/faults/small-stack";
import { ClaimWorld as ObjectBucketWorld } from "../../support/models/objectbucket/world";
import { cluster } from "../../support/kubernetes/shared-cluster";
import { kinds as kinds202002 } from "../../support/models/cosi-2020-02/crds";
import { kinds as kinds202007 } from "../../support/models/cosi-2020-07/crds";

interface StackFixture {
  readonly stack: SmallStack;
  readonly namespace: string;
}

/** The test environment interface that all API models share. */
interface World<Stack extends StackFixture> {
  readonly driver: {
    readonly buckets: { readonly size: number };
    readonly accounts: { readonly size: number };
    rpcs(): readonly string[];
    forget(): void;
  };
  reset(): void;
  stop(): Promise<void>;
  assertNothingLeft(created: Stack): Promise<void>;
}

/** An object whose deletion a policy denies. */
interface Denied {
  readonly kind: KubernetesKind;
  /** @default the name of the cluster-scoped object in the state */
  readonly name?: string;
  /** Resource at which a destroy stops. */
  readonly stopsAt: string;
  /** The RPCs that destroy sends before it stops. */
  readonly sent: readonly string[];
}

const deployment = kindsOf(defaultGroup);

describeModel(
  "objectstorage.k8s.io/v1alpha1",
  () => ClaimWorld.start(),
  (world) => world.stack(),
  [
    { kind: bucketAccessKind, name: "rw", stopsAt: "access", sent: [] },
    { kind: bucketKind, stopsAt: "bucket", sent: ["revoke"] },
    { kind: bucketClaimKind, name: "photos", stopsAt: "bucket", sent: ["revoke"] },
  ],
);

describeModel(
  "Deployment Interface",
  () => RequestWorld.start(),
  (world) => world.stack("greenfield"),
  [
    { kind: deployment.deploymentAccess, name: "rw", stopsAt: "access", sent: [] },
    { kind: deployment.deploymentRequest, name: "orders", stopsAt: "deployment", sent: ["revoke"] },
  ],
);

describeModel(
  "COSI proposal of 2020-07-08",
  () => World202007.start(),
  (world) => world.stack(),
  [
    { kind: kinds202007.bucketAccessRequest, name: "web", stopsAt: "access", sent: [] },
    { kind: kinds202007.bucketRequest, name: "photos", stopsAt: "bucket", sent: ["revoke"] },
  ],
);

describeModel(
  "COSI proposal of 2020-02-27",
  () => World202002.start(),
  (world) => world.stack("greenfield"),
  [{ kind: kinds202002.bucket, name: "photos", stopsAt: "bucket", sent: [] }],
);

describeModel(
  "objectbucket.io/v1alpha1",
  () => ObjectBucketWorld.start(),
  (world) => world.stack("greenfield"),
  [{ kind: objectBucketClaimKind, name: "photos", stopsAt: "access", sent: [] }],
);

function describeModel<Stack extends StackFixture, Of extends World<Stack>>(
  model: string,
  start: () => Promise<Of>,
  makeStack: (world: Of) => Promise<Stack>,
  denied: readonly Denied[],
): void {
  describe(`a policy that denies deletions (${model})`, function () {
    this.timeout(180_000);
    let world: Of;

    before(async () => {
      world = await start();
    });

    after(() => world.stop());

    beforeEach(() => {
      world.reset();
    });

    for (const { kind, name, stopsAt, sent } of denied) {
      it(`${kind.kind}: destroy stops before the RPC, loses nothing, and completes once the policy is removed`, async () => {
        const created = await makeStack(world);
        const { stack, namespace } = created;
        assertSucceeded(await stack.up());
        const { buckets, accounts } = world.driver;
        const before = [buckets.size, accounts.size - (sent.includes("revoke") ? 1 : 0)];
        world.driver.forget();
        const reference =
          name === undefined ? { name: String(stack.outputs("binding")["bucketName"]) } : { namespace, name };
        const { client } = await cluster();
        const lift = await deny(client, "DELETE", kind, reference);
        try {
          const { stoppedAt, message } = await stack.destroy();
          assert.equal(stoppedAt, stopsAt, message);
          assert.match(message, /^\[KubernetesRejected\] .*dry run.*: delete \S+ \S+: 403 Forbidden: /);
          assert.ok(message.includes(`delete ${kind.kind} `) && message.includes(deniedText), message);
          assert.match(message, /the admission policy/);
          assert.deepEqual(world.driver.rpcs(), sent);
          assert.deepEqual([buckets.size, accounts.size], before);
          const kept = await client.get(kind, reference);
          assert.equal(kept?.metadata.deletionTimestamp, undefined);
        } finally {
          await lift();
        }
        assertSucceeded(await stack.destroy());
        await world.assertNothingLeft(created);
      });
    }
  });
}
