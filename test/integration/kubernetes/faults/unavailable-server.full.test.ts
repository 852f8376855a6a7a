import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { changeMetadata } from "../../../../provider/kubernetes/metadata";
import type { KubernetesKind, ObjectReference } from "../../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { assertCode } from "../../../support/errors";
import type { ApiPoint } from "../../../support/faults/api-proxy";
import { ObjectStorageFixture } from "../../../support/models/objectstorage/fixture";
import { assertSucceeded } from "../../../support/program-stack";
import type { Rpc } from "../../../support/models/objectstorage/storing-driver";

/** Closes a connection instead of responding. */
class Gone extends Error {}

/** The start of an outage, and the command that follows it. */
interface Absence {
  readonly what: string;
  readonly command: "up" | "destroy";
  /** The outage starts before this write or with its response. */
  readonly write: RegExp;
  readonly stage: "before" | "after";
  /** The command's RPCs before the outage. */
  readonly sent: readonly Rpc[];
  /** The command that follows, and its RPCs. */
  readonly next: "up" | "destroy";
  readonly repeated: readonly Rpc[];
}

const absences: readonly Absence[] = [
  {
    what: "between the Bucket's finalizer and the create",
    command: "up",
    write: /create-sent":"/,
    stage: "before",
    sent: [],
    next: "destroy",
    // The create is sent to get the id of a bucket that may exist.
    repeated: ["create", "delete"],
  },
  {
    what: "after the grant",
    command: "up",
    write: /"accountID":"/,
    stage: "before",
    sent: ["create", "grant"],
    next: "destroy",
    repeated: ["revoke", "delete"],
  },
  {
    what: "with the answer that the Secret is written",
    command: "up",
    write: /"type":"Opaque"/,
    stage: "after",
    sent: ["create", "grant"],
    next: "up",
    repeated: [],
  },
  {
    what: "after the revoke",
    command: "destroy",
    write: /"accountID":null/,
    stage: "before",
    sent: ["revoke"],
    next: "destroy",
    repeated: ["revoke", "delete"],
  },
];

describe("a temporarily unavailable API server (objectstorage.k8s.io/v1alpha1)", function () {
  this.timeout(300_000);
  let fixture: ObjectStorageFixture;

  before(async () => {
    fixture = await ObjectStorageFixture.start();
  });

  after(async () => {
    await fixture.stop();
  });

  beforeEach(() => {
    fixture.reset();
  });

  it("completes without duplicate work if every request is slow", async () => {
    fixture.api.at = async () => {
      await sleep(50);
      return undefined;
    };
    fixture.api.atRead = () => sleep(50);
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    await fixture.assertBound(claim);
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });

  it("keeps both changes if another client writes between a read and a write", async () => {
    const { client } = fixture.cluster;
    const met = new Set<string>();
    const kept = new Set<string>();
    fixture.api.at = async (point) => {
      const { kind, reference } = versioned(point) ?? {};
      const write = withoutVersion(point);
      if (kind === undefined || reference === undefined || met.has(write)) return undefined;
      met.add(write);
      const theirs = `write-${met.size}`;
      await changeMetadata(client, kind, reference, () => ({ annotations: { [theirs]: "theirs" } }));
      kept.add(`${kind.kind} ${theirs}`);
      return undefined;
    };
    const claim = await fixture.stack();
    assertSucceeded(await claim.stack.up());
    await fixture.assertBound(claim);
    for (const kind of [bucketClaimKind, bucketKind, bucketAccessKind]) {
      const objects = await client.list(kind, kind === bucketKind ? {} : { namespace: claim.namespace });
      const found = objects.flatMap(({ metadata }) => Object.keys(metadata.annotations ?? {}));
      for (const name of kept) {
        const [of, annotation = ""] = name.split(" ");
        if (of === kind.kind) assert.ok(found.includes(annotation), name);
      }
    }
    assertSucceeded(await claim.stack.destroy());
    await fixture.assertNothingLeft(claim);
    assert.ok(met.size >= 8, `${met.size} writes`);
    assert.deepEqual(fixture.driver.rpcs(), ["create", "grant", "revoke", "delete"]);
  });

  for (const { what, command, write, stage, sent, next, repeated } of absences) {
    it(`an outage ${what} stops ${command} with an error, and the next ${next} completes`, async () => {
      const claim = await fixture.stack();
      if (command === "destroy") assertSucceeded(await claim.stack.up());
      fixture.driver.forget();
      fixture.api.at = (point) => {
        if (point.stage !== stage || !write.test(point.body)) return undefined;
        goAway();
        throw new Gone();
      };
      const { message } = await claim.stack[command]();
      assertCode(
        message,
        "KubernetesUnavailable",
        /: \w+: the API server https:\S+ /,
        /\(the kubeconfig \S+ \(from KUBECONFIG\), context "\S+"\)/,
        "reachable",
      );
      assert.deepEqual(fixture.driver.rpcs(), sent);
      fixture.api.at = () => undefined;
      fixture.api.atRead = () => undefined;
      fixture.driver.forget();
      assertSucceeded(await claim.stack[next]());
      assert.deepEqual(fixture.driver.rpcs(), repeated);
      if (next === "up") await fixture.assertBound(claim);
      else await fixture.assertNothingLeft(claim);
    });
  }

  function goAway(): void {
    const gone = (): never => {
      throw new Gone();
    };
    fixture.api.at = gone;
    fixture.api.atRead = gone;
  }
});

function withoutVersion({ method, path, body }: ApiPoint): string {
  return `${method} ${path} ${body.replace(/"resourceVersion":"\d+"/, "")}`;
}

/** The target of a conditional write, or `undefined` for any other write. */
function versioned({
  stage,
  path,
  body,
}: ApiPoint): { kind: KubernetesKind; reference: ObjectReference } | undefined {
  if (stage === "after" || !body.includes('"resourceVersion"')) return undefined;
  const namespace = /\/namespaces\/([^/]+)\//.exec(path)?.[1];
  for (const kind of [bucketKind, bucketClaimKind, bucketAccessKind]) {
    const name = new RegExp(`/${kind.plural}/([^/]+)$`).exec(path)?.[1];
    if (name !== undefined) return { kind, reference: { namespace, name } };
  }
  return undefined;
}
