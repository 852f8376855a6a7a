import assert from "node:assert/strict";
import type { KubernetesKind } from "../../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { ObjectStorageFixture, type ClaimStack } from "../../../support/models/objectstorage/fixture";
import { withPolicy } from "../../../support/faults/mutating-policy";
import { assertSucceeded } from "../../../support/program-stack";
import type { Rpc } from "../../../support/models/objectstorage/storing-driver";

interface Taken {
  readonly kind: KubernetesKind;
  /** The annotation to remove. If unset, the finalizers are removed. */
  readonly annotation?: string;
  readonly command: "up" | "destroy";
  readonly stopsAt: string;
  readonly sent: readonly Rpc[];
  /** Matches the removed item in the error message. */
  readonly lost: RegExp;
}

const cases: readonly Taken[] = [
  {
    kind: bucketClaimKind,
    command: "up",
    stopsAt: "binding",
    sent: [],
    lost: /BucketClaim \S+\/photos .*finalizer \S+claim-protection, /,
  },
  {
    kind: bucketKind,
    command: "up",
    stopsAt: "binding",
    sent: [],
    lost: /Bucket bucket-\S+ .*finalizer \S+\/bucket-protection, /,
  },
  {
    kind: bucketKind,
    annotation: "pulumi-cosi/owner",
    command: "up",
    stopsAt: "binding",
    sent: [],
    lost: /Bucket bucket-\S+ .*annotation pulumi-cosi\/owner, /,
  },
  {
    kind: bucketKind,
    annotation: "pulumi-cosi/create-sent",
    command: "up",
    stopsAt: "bucket",
    sent: [],
    lost: /Bucket bucket-\S+ .*annotation pulumi-cosi\/create-sent, /,
  },
  {
    kind: bucketAccessKind,
    command: "up",
    stopsAt: "access",
    sent: ["create"],
    lost: /BucketAccess \S+\/rw .*finalizer \S+bucketaccess-protection, /,
  },
  {
    kind: bucketAccessKind,
    annotation: "pulumi-cosi/revoke-sent",
    command: "destroy",
    stopsAt: "access",
    sent: [],
    lost: /BucketAccess \S+\/rw .*annotation pulumi-cosi\/revoke-sent, /,
  },
];

describe("a mutating admission policy that removes the package's annotations or finalizers (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(180_000);
  let fixture: ObjectStorageFixture;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });

  after(() => fixture.stop());

  beforeEach(() => {
    fixture.reset();
  });

  for (const taken of cases) {
    const { kind, annotation, command, stopsAt, sent, lost } = taken;
    const what = annotation === undefined ? "finalizers" : `the annotation ${annotation}`;
    it(`stops ${command} before the RPC if it removes ${what} from a ${kind.kind}`, async () => {
      const claim = await fixture.stack();
      if (command === "destroy") assertSucceeded(await claim.stack.up());
      fixture.driver.forget();
      await takingOff(claim, taken, async () => {
        const { stoppedAt, message } = await claim.stack[command]();
        assert.equal(stoppedAt, stopsAt, message);
        assert.match(message, lost);
        assert.match(message, /\[MetadataRemoved\]/);
        assert.deepEqual(fixture.driver.rpcs(), sent);
      });
      if (command === "up") assertSucceeded(await claim.stack.up());
      assertSucceeded(await claim.stack.destroy());
      await fixture.assertNothingLeft(claim);
      assert.deepEqual(await bucketsOf(claim), []);
    });
  }

  async function bucketsOf({ namespace }: ClaimStack): Promise<string[]> {
    const buckets = await fixture.cluster.client.list(bucketKind);
    return buckets.map((bucket) => JSON.stringify(bucket)).filter((text) => text.includes(namespace));
  }

  /** The policy applies only to objects of the stack's namespace. */
  async function takingOff(
    { namespace }: ClaimStack,
    { kind, annotation }: Taken,
    during: () => Promise<void>,
  ): Promise<void> {
    const isOfCluster = kind === bucketKind;
    const whose = isOfCluster ? "object.spec.bucketClaim.namespace" : "object.metadata.namespace";
    const part = annotation === undefined ? "finalizers" : "annotations";
    const key = annotation ?? "example.com/probe";
    const has = [
      `has(object.metadata.${part})`,
      ...(annotation === undefined ? [] : [`"${annotation}" in object.metadata.annotations`]),
    ].join(" && ");
    const pointer = `/metadata/${part}${annotation === undefined ? "" : `/${annotation.replace("/", "~1")}`}`;
    const probe = {
      metadata: {
        name: "probe",
        ...(isOfCluster ? {} : { namespace }),
        annotations: { [key]: "x" },
        finalizers: ["example.com/probe"],
      },
      spec: specOf(kind, namespace),
    };
    const isInEffect = async (): Promise<boolean> => {
      const { metadata } = await fixture.cluster.client.create(kind, probe, { dryRun: true });
      const values = annotation === undefined ? metadata.finalizers : metadata.annotations?.[key];
      return values === undefined || values.length === 0;
    };
    const where = `${whose} == "${namespace}"`;
    await withPolicy(fixture.cluster, { kind, where, has, pointer }, isInEffect, during);
  }
});

function specOf(kind: KubernetesKind, namespace: string): object {
  if (kind === bucketClaimKind) return { bucketClassName: "gold", protocols: ["S3"] };
  if (kind === bucketAccessKind) {
    return { bucketClaimName: "probe", bucketAccessClassName: "keys", credentialsSecretName: "probe" };
  }
  const bucketClaim = { namespace, name: "probe", uid: "probe" };
  return {
    driverName: "cosi.example.com",
    bucketClassName: "gold",
    deletionPolicy: "Delete",
    protocols: ["S3"],
    bucketClaim,
  };
}
