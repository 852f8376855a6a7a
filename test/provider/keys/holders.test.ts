import assert from "node:assert/strict";
import type { Holders, RevokeFacts } from "../../../provider/keys/decision";
import {
  countHolders,
  dependsOnDefaultRestart,
  expectedToMove,
  holdersAfterRevert,
  holdersBeforeReissue,
  holdersOf,
  mayCatchUp,
  unknownHolders,
  withSecretNotes,
} from "../../../provider/keys/holders";
import { hasNewerKey, isSecretOf, lacksNewKey, type LiveSecret } from "../../../provider/keys/live-secret";
import {
  mayHold,
  outdatedKeyOf,
  periodOfHiddenKey,
  periodOfKey,
  periodOfLaterKey,
  periodOfOverwrittenKey,
  periodOfRevertedKey,
} from "../../../provider/keys/periods";
import type { SecretUser } from "../../../provider/keys/secret-users";
import type { Entry, Situation } from "../../../provider/keys/situation";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import { leftBehindAnnotation } from "../../../provider/kubernetes/names";
import { podKind, type KubernetesObject } from "../../../provider/kubernetes/object";
import { resourceAnnotation } from "../../../provider/kubernetes/ownership";
import { CosiError } from "../../../provider/util/errors";
import { belowStack } from "../../../provider/util/type-token";
import { entry, hour, iso, key, ownKey, rotatedAt, waitingKey } from "./support/situations";

const grantedAt = rotatedAt - 24 * hour;
const writtenAt = rotatedAt + 10_000;
const now = rotatedAt + hour;
const dates = { grantedAt: iso(grantedAt), adoptedAt: iso(grantedAt) };
const old = entry("old", {}, dates);
const next = entry("new", {}, { grantedAt: iso(rotatedAt) });
const creating = ownKey("create", old, entry("new", { credentials: undefined }));
const updating = waitingKey(key("old", dates));
const deleting = ownKey("delete", old, next);
const removing = ownKey("delete", old, undefined);

/** A Pod of a Deployment that started an hour before the rotation. */
function pod(...changes: Partial<SecretUser>[]): SecretUser {
  const workload = { kind: "Deployment", name: "web", isReplacingPod: false };
  const plain = { namespace: "shop", name: "web-1", terminatesAt: undefined, workload, annotations: {} };
  return changes.reduce<SecretUser>((all, one) => ({ ...all, ...one }), {
    ...plain,
    labels: {},
    mountsSecret: false,
    isKeyless: false,
    ...startedAt(rotatedAt - hour),
  });
}
const startedAt = (time: number) => ({
  createdAt: time,
  readAt: time,
  lastStartedAt: time,
  variables: [{ readAt: time, keys: [] }],
});
const workload = (fields: Partial<SecretUser["workload"]>) => ({
  workload: { ...pod().workload, ...fields },
});
const annotated = { annotations: { "checksum.pulumi-cosi/creds": "any" } };
const job = workload({ kind: "Job", obstacle: "Job" });
const rolling = workload({ isReplacingPod: true });
const terminating = { terminatesAt: now };

/** The group of the only Pod, or `-`. */
function groupIn(holders: Holders): string {
  return (
    (["leaving", "upcoming", "staying"] as const).filter((group) => holders[group].length > 0).join() || "-"
  );
}

const creds = { namespace: "shop", name: "creds" };

/** A Secret with the key of an account. */
function secretWith(account: string, time?: number, metadata = {}): LiveSecret {
  const object = { apiVersion: "v1", kind: "Secret", metadata: { ...creds, ...metadata } };
  return { values: [`${account}-password`], writtenAt: time, object };
}

/** @param overwrittenAt When the Secret got the new key. Without it, the Secret is deleted. */
function usageOf(situation: Situation, pods: SecretUser[], overwrittenAt?: number) {
  const live = overwrittenAt === undefined ? undefined : secretWith("new", overwrittenAt);
  return {
    period: periodOfKey(situation, { secret: creds, role: "current", live }, live, now) ?? assert.fail(),
    pods,
  };
}

function groupOf(situation: Situation, user: SecretUser, overwrittenAt?: number): string {
  return groupIn(holdersOf(situation, [usageOf(situation, [user], overwrittenAt)], now));
}

describe("the Pods that hold a key [DATA-015]", () => {
  const createdEarlier = { createdAt: writtenAt - 1000 };
  const pending = pod(startedAt(Infinity), createdEarlier);
  const stored = { ...deleting, key: { ...deleting.key, overwrittenAt: iso(rotatedAt) } };
  const newer = key("newer", { since: iso(now), untracked: { bucketId: "", lineage: "", isNewer: true } });
  const role = waitingKey(newer, { credentials: { login: [], areIn: () => false, key: key("new") } });
  const rows: [string, SecretUser, boolean, Situation?][] = [
    ["started before the write", pod(startedAt(writtenAt - 1000)), true],
    ["a rollout created and started in the second of the write", pod(startedAt(writtenAt)), false],
    ["a Job created and started in that second", pod(startedAt(writtenAt), job), true],
    ["was created earlier and started in that second", pod(startedAt(writtenAt), createdEarlier), true],
    ["was created earlier and started later", pod(startedAt(writtenAt + 1000), createdEarlier, job), false],
    ["was created earlier and may have started unreported", pending, true, { ...deleting, waitedMs: 4999 }],
    ["has still not started after five seconds", pending, false, { ...deleting, waitedMs: 5000 }],
    ["has not started at the limit of the wait", pending, false],
    ["has not started since the write of an earlier update", pending, false, { ...updating, waitedMs: 0 }],
    [
      "was created later and has not started",
      pod(pending, { createdAt: writtenAt + 1000 }, job),
      false,
      { ...deleting, waitedMs: 0 },
    ],
    ["started in that second and is terminating", pod(startedAt(writtenAt), terminating), true],
    ["started later and is terminating", pod(startedAt(writtenAt + 1000), terminating), false],
    ["started 15 minutes before the grant", pod(startedAt(grantedAt - 900_000)), true],
    ["started even earlier", pod(startedAt(grantedAt - 901_000)), false],
    ["started earlier and read the Secret again", pod({ readAt: grantedAt - hour }), true],
    [
      "started at any time before a grant of unknown time",
      pod(startedAt(0)),
      true,
      ownKey("delete", entry("old"), next),
    ],
    ["started after the stored time of the write", pod(startedAt(rotatedAt)), false, stored],
    [
      "started after the time in the successor's list",
      pod(startedAt(rotatedAt)),
      false,
      { ...deleting, successor: { ...next, waitingKeys: [stored.key] } },
    ],
    [
      "started after the time in the successor's notes, in a retry",
      pod(startedAt(rotatedAt)),
      false,
      {
        ...deleting,
        successor: {
          ...next,
          notes: {
            secrets: [],
            unlisted: [{ ...old, key: stored.key, wasWaiting: false, rotation: {}, formerDriver: null }],
          },
        },
      },
    ],
    ["started before the stored time", pod(), true, stored],
    [
      "started between the write and the refresh that found a newer role",
      pod(startedAt(now - 1)),
      true,
      role,
    ],
    ["started after that refresh", pod(startedAt(now + 1000)), false, role],
    [
      "started before that refresh with the key that the Secret has",
      pod(startedAt(now - 1)),
      false,
      waitingKey(newer),
    ],
  ];
  for (const [title, user, holds, situation = deleting] of rows) {
    it(`${holds ? "include" : "exclude"} one that ${title}`, () => {
      assert.equal(groupOf(situation, user, writtenAt) !== "-", holds);
    });
  }

  it("include a new Pod of a former Secret, but none of the overwritten one", () => {
    const [former, current] = [pod(startedAt(now), { name: "former" }), pod(startedAt(now))];
    const secrets = [usageOf(deleting, [former]), usageOf(deleting, [current], writtenAt)];
    assert.deepEqual(holdersOf(deleting, secrets, now).staying, [former]);
  });

  it("exclude one that has never started, even if it is terminating", () => {
    assert.equal(groupOf(removing, pod(startedAt(Infinity), terminating)), "-");
  });
});

describe("a Pod that reads no key from the Secret [DATA-015]", () => {
  const keyless = { isKeyless: true };
  const withBuckets = (before: string[], after: string[]) =>
    ownKey("delete", { ...old, buckets: before }, { ...next, buckets: after });
  for (const [title, situation, expected] of [
    ["a prediction", creating, "- -"],
    ["a rotation", deleting, "- -"],
    ["the update of a waiting key", updating, "- -"],
    ["a removal", removing, "staying leaving"],
    ["a move", withBuckets(["photos"], ["pictures"]), "staying leaving"],
    ["a rotation that drops a bucket", withBuckets(["photos", "logs"], ["photos"]), "- leaving"],
    ["a forced replacement", { ...removing, isForced: true }, "- leaving"],
  ] as const) {
    it(`counts as "${expected}" while running and terminating in ${title}`, () => {
      const groups = [pod(keyless), pod(keyless, terminating)].map((one) => groupOf(situation, one));
      assert.equal(groups.join(" "), expected);
    });
  }

  it("does not keep a waiting key until its rollout", () => {
    assert.equal(groupOf({ ...updating, isUnfinished: true }, pod(keyless, annotated)), "-");
  });

  it("does not stop a repeated grant", () => {
    const usage = { period: periodOfHiddenKey(creds), pods: [pod(keyless)] };
    assert.equal(groupIn(holdersBeforeReissue(usage, now)), "-");
  });
});

describe("what moves a holder to the new key [DATA-015]", () => {
  const restarts = { declaredSecret: { namespace: "shop", name: "creds", restartWorkloads: true } };
  const noted = (situation: Situation, annotations = {}) =>
    withSecretNotes(situation, secretWith("new", now, { annotations }));
  const early = { isUnfinished: true, waitedMs: 119_999 };
  const afterTrigger = { ...updating, key: { ...updating.key, cause: "trigger" as const } };
  const situations = [
    creating,
    updating,
    afterTrigger,
    deleting,
    removing,
    { ...removing, isDeclared: true },
  ];
  // The columns: create, update, update after a trigger, delete, removal, delete before the replacement.
  const rows: [string, SecretUser, string, Partial<Situation>?][] = [
    ["a plain Pod", pod(), "staying staying staying staying staying staying"],
    ["a terminating Pod", pod(terminating), "- leaving leaving leaving leaving leaving"],
    [
      "a Pod that is almost overdue",
      pod({ terminatesAt: now - 29_999 }),
      "- leaving leaving leaving leaving leaving",
    ],
    [
      "an overdue Pod",
      pod({ terminatesAt: now - 30_000 }),
      "staying staying staying staying staying staying",
    ],
    [
      "a paused workload",
      pod(annotated, workload({ obstacle: "paused" })),
      "staying staying staying staying staying staying",
    ],
    ["someone else's rollout", pod(rolling), "staying leaving leaving leaving leaving leaving"],
    ["podAnnotations", pod(annotated), "- upcoming upcoming leaving leaving staying"],
    [
      "podAnnotations that a finished update has not changed, or for two minutes",
      pod(annotated),
      "- staying staying staying staying staying",
      { isUnfinished: false, waitedMs: 120_000 },
    ],
    [
      "podAnnotations that are unchanged at the limit of the wait",
      pod(annotated),
      "- upcoming upcoming staying staying staying",
      { waitedMs: undefined },
    ],
    [
      "podAnnotations or restartWorkloads that have failed to move it",
      pod(annotated),
      "staying staying staying staying staying staying",
      { ...restarts, hasLeftPods: true },
    ],
    [
      "the key's checksum",
      pod({ annotations: { own: "sum-old" } }),
      "- upcoming upcoming leaving leaving staying",
    ],
    [
      "another Secret's podAnnotations",
      pod({ annotations: { "checksum.pulumi-cosi/other": "sum-other" } }),
      "staying staying staying staying staying staying",
    ],
    ["podAnnotations in a rollout", pod(annotated, rolling), "- upcoming leaving leaving leaving leaving"],
    ["restartWorkloads without a rollout", pod(), "- upcoming upcoming staying staying staying", restarts],
    ["restartWorkloads in a rollout", pod(rolling), "- upcoming leaving leaving leaving leaving", restarts],
    [
      "restartWorkloads and an unsupported kind",
      pod(workload({ kind: "Rollout" })),
      "staying staying staying staying staying staying",
      restarts,
    ],
  ];
  for (const [title, user, expected, fields] of rows) {
    it(`is found in each call for ${title}`, () => {
      const groups = situations.map((situation) =>
        groupOf({ ...situation, ...early, ...fields }, user, writtenAt),
      );
      assert.equal(groups.join(" "), expected);
    });
  }

  it("is our rollout if the Pod has the checksum of any of the entry's keys", () => {
    const situation = {
      ...updating,
      ...early,
      account: { ...updating.account, waitingKeys: [updating.key, key("other")] },
    };
    for (const own of ["sum-new", "sum-other"])
      assert.equal(groupOf(situation, pod({ annotations: { own } }), writtenAt), "upcoming");
  });

  it("is our rollout if the Pod has the checksum of a waiting key, and the state lacks the account's key", () => {
    const situation = { ...waitingKey(key("old"), { credentials: undefined }), ...early };
    assert.equal(groupOf(situation, pod({ annotations: { own: "sum-old" } })), "upcoming");
  });

  it("is our rollout in the delete of a declared access whose replacement exists", () => {
    assert.equal(groupOf({ ...deleting, ...early, isDeclared: true }, pod(annotated), writtenAt), "leaving");
  });

  it("is not our rollout if the Secret says that it has left Pods behind for the newest account", () => {
    const groupAfter = (situation: Situation, marked?: string) =>
      groupOf(noted({ ...situation, ...early }, { [leftBehindAnnotation]: marked }), pod(annotated));
    assert.deepEqual(
      ["new", "old", undefined].map((marked) => groupAfter(deleting, marked)),
      ["staying", "leaving", "leaving"],
    );
    assert.equal(groupAfter(removing), "leaving");
  });

  it("is not taken for finished in a removal, which writes no key", () => {
    const situation = noted({ ...removing, key: key("older") });
    const period = { secret: creds, from: "unknown", until: now } as const;
    const pods = [pod(annotated, startedAt(rotatedAt + 1000))];
    assert.equal(groupIn(holdersOf(situation, [{ period, pods }], now)), "staying");
  });

  it("is nothing if our rollout has finished and a later write kept the key", () => {
    const user = pod(annotated, startedAt(rotatedAt + 1000));
    assert.deepEqual([groupOf(noted(updating), user, now), groupOf(noted(deleting), user, now)], ["-", "-"]);
    assert.equal(groupOf(noted(deleting), pod(annotated, startedAt(rotatedAt)), now), "staying");
    assert.equal(groupOf(noted(deleting), user), "staying");
  });

  it("is not taken for finished if the Pod started between the grant and a later change of the data", () => {
    const user = pod(annotated, startedAt(rotatedAt + 1000));
    for (const situation of [updating, deleting])
      assert.equal(
        groupOf(noted(situation, { "pulumi-cosi/written-at": iso(rotatedAt + 1000) }), user, now),
        "staying",
      );
  });

  it("is expected only of a Pod that podAnnotations or restartWorkloads can roll out", () => {
    const pods = [pod(annotated), pod(), pod(annotated, job), pod(annotated, terminating)];
    const expected = (fields = {}) => expectedToMove({ ...deleting, ...fields }, [usageOf(deleting, pods)]);
    assert.deepEqual([expected(), expected(restarts)], [pods.slice(0, 1), pods.slice(0, 2)]);
  });

  it("is timed by the successor's grant for an own key, and by the listing for a waiting key", () => {
    const user = pod(annotated, startedAt(rotatedAt + 1000));
    const successor = entry("new", {}, { grantedAt: iso(rotatedAt + 2000) });
    assert.equal(groupOf(noted({ ...deleting, successor }), user, now), "staying");
    assert.equal(groupOf(noted({ ...updating, successor }), user, now), "-");
  });
});

describe("the holders of a key that is reissued or reverted [DATA-015]", () => {
  const since = rotatedAt;
  const grant = { name: "new", previous: old, isRejected: false };
  const rows: [string, SecretUser, reissued: string, reverted: string][] = [
    ["started before the key was written", pod(startedAt(since - 1000)), "-", "-"],
    ["started before that and mounts the Secret", pod({ mountsSecret: true }), "staying", "staying"],
    [
      "started before that, and has restarted one container since",
      pod({ lastStartedAt: since }),
      "staying",
      "staying",
    ],
    ["started with the key", pod(startedAt(since)), "staying", "staying"],
    ["started in the second of the restore", pod(startedAt(writtenAt)), "staying", "staying"],
    ["started after the restore", pod(startedAt(writtenAt + 1000)), "staying", "-"],
    ["has never started", pod(startedAt(Infinity)), "-", "-"],
    ["is in a rollout", pod(startedAt(since), rolling), "staying", "leaving"],
    ["is terminating", pod(startedAt(since), terminating), "staying", "leaving"],
    ["is overdue", pod(startedAt(since), { terminatesAt: now - 30_000 }), "staying", "staying"],
  ];
  for (const [title, user, reissued, reverted] of rows) {
    it(`place a Pod that ${title}`, () => {
      const later = periodOfLaterKey(grant, creds, secretWith("new", since)) ?? assert.fail();
      assert.equal(groupIn(holdersBeforeReissue({ period: later, pods: [user] }, now)), reissued);
      const period = periodOfRevertedKey(creds, since, secretWith("old", writtenAt), now);
      assert.equal(groupIn(holdersAfterRevert({ period, pods: [user] }, now)), reverted);
    });
  }

  it("are none if the Secret has the key of the state", () => {
    assert.equal(periodOfLaterKey(grant, creds, secretWith("old", since)), undefined);
  });

  it("include a Pod that started between a later key and a write that kept that key", () => {
    const annotations = { "pulumi-cosi/key-issued-at": iso(since + 500) };
    const period = periodOfLaterKey(grant, creds, secretWith("new", now, { annotations })) ?? assert.fail();
    assert.deepEqual(
      [since - 1000, since].map((time) => mayHold(pod(startedAt(time)), period)),
      [false, true],
    );
  });

  it("include a Pod that started in the second in which a later state overwrote the key", () => {
    const period = periodOfOverwrittenKey(old, creds, secretWith("new", writtenAt));
    const starting = (time: number) => pod(startedAt(time), { createdAt: writtenAt - 1000 });
    assert.deepEqual(
      [writtenAt, writtenAt + 1000].map((time) => mayHold(starting(time), period)),
      [true, false],
    );
  });

  it("include every running Pod if nothing dates the key", () => {
    const holds = (time: number) => mayHold(pod(startedAt(time)), periodOfHiddenKey(creds));
    assert.deepEqual([0, now, Infinity].map(holds), [true, true, false]);
  });
});

describe("the key in a Secret [DATA-015]", () => {
  const reference = { namespace: "shop", name: "creds" };
  const live = (account: string, metadata: Partial<KubernetesObject["metadata"]> = {}): LiveSecret => ({
    values: [`${account}-password`],
    writtenAt,
    object: { apiVersion: "v1", kind: "Secret", metadata: { ...reference, ...metadata } },
  });
  const withLogin = (login: string[]): Entry => ({
    ...next,
    credentials: { login, areIn: () => false, key: key("new") },
  });
  const older = { key: key("older") };
  const rows: [string, Situation, string, isNewer: boolean, isLacking: boolean][] = [
    ["a create", creating, "old", false, false],
    ["a create after an edit of the Secret", creating, "other", false, false],
    ["a delete", deleting, "new", true, false],
    ["a delete after --target", deleting, "old", false, true],
    [
      "a delete whose successor shares the value",
      { ...deleting, successor: withLogin(["old-password"]) },
      "old",
      true,
      false,
    ],
    ["a removal", removing, "old", false, false],
    ["an update", updating, "new", true, false],
    ["an update that finds another key", updating, "other", false, true],
    [
      "an update of an account without a password",
      { ...updating, successor: withLogin([]) },
      "other",
      true,
      false,
    ],
    ["the delete of a waiting key, with the entry's key", { ...deleting, ...older }, "old", true, false],
    ["the delete of a waiting key, with the successor's key", { ...deleting, ...older }, "new", true, false],
  ];
  for (const [title, situation, account, isNewer, isLacking] of rows) {
    it(`is ${isNewer ? "newer" : "not newer"} in ${title}`, () => {
      assert.equal(hasNewerKey(situation, live(account)), isNewer);
      assert.equal(lacksNewKey(situation, reference, live(account)), isLacking);
    });
  }

  it("is lacking in controller mode until the Secret exists with its owner", () => {
    const ownedBy = (uid: string) =>
      live("new", { ownerReferences: [{ apiVersion: "v1", kind: "Claim", name: "a", uid }] });
    const lacks = (found?: LiveSecret) => lacksNewKey(deleting, { ...reference, ownerUid: "claim" }, found);
    assert.deepEqual([lacks(), lacks(ownedBy("other")), lacks(ownedBy("claim"))], [true, true, false]);
    assert.equal(lacksNewKey(deleting, reference), false);
  });

  it("identifies a renamed Secret, and so does its annotation", () => {
    const component = "urn:pulumi:dev::shop::cosi:index:AppBucket::photos";
    const writtenBy = (resource: string) =>
      live("other", { annotations: { "pulumi-cosi/resource": resource } });
    const found = [live("old"), writtenBy(belowStack(component)), writtenBy("other"), live("other")];
    assert.deepEqual(
      found.map((secret) => isSecretOf({ ...old, component }, secret)),
      [true, true, false, false],
    );
  });
});

describe("the time for Pods to catch up", () => {
  const rows: [string, Situation, sinceWrite: number | undefined, boolean, limitMs?: number][] = [
    ["just under two minutes after the write", deleting, 119_999, true],
    ["two minutes after the write, in a delete that has just begun", deleting, 120_000, false],
    ["two minutes after the write, in an update", updating, 120_000, false],
    ["after a shorter time limit", deleting, 30_000, false, 30_000],
    ["if the API server's clock is behind", { ...deleting, expectedOverwriteAt: now - 119_999 }, hour, true],
    [
      "after a wait of two minutes, whatever the clocks say",
      { ...deleting, waitedMs: 120_000 },
      -hour,
      false,
    ],
    ["in a delete without a Secret", { ...deleting, waitedMs: 119_999 }, undefined, true],
    ["in an update without a Secret", updating, undefined, false],
  ];
  for (const [title, situation, sinceWrite, expected, limitMs = 300_000] of rows) {
    it(`${expected ? "runs" : "is over"} ${title}`, () => {
      const overwrittenAt = sinceWrite === undefined ? undefined : now - sinceWrite;
      assert.equal(mayCatchUp(situation, { now, overwrittenAt, limitMs }), expected);
    });
  }

  it("passes once for all Pods whose podAnnotations start no rollout", () => {
    const groupAfter = (sinceWorkloadsMs: number) =>
      groupOf({ ...deleting, waitedMs: 0, sinceWorkloadsMs }, pod(annotated), writtenAt);
    assert.deepEqual([groupAfter(119_999), groupAfter(120_000)], ["leaving", "staying"]);
  });
});

describe("the holders after a failed request [DATA-015]", () => {
  const failure = { verb: "list", kind: podKind, reference: { name: "" }, detail: "denied" };
  const outage = new CosiError("KubernetesUnavailable", "no response");
  const rows: [string, Partial<RevokeFacts>, CosiError, neverReached: boolean, mayWait: boolean][] = [
    ["an outage", {}, outage, true, true],
    ["an outage at the limit", { mayWait: false }, outage, false, false],
    [
      "an API error other than a denial",
      {},
      new KubernetesError({ ...failure, code: 400, reason: "BadRequest" }),
      false,
      false,
    ],
    ["an invalid kubeconfig", {}, new CosiError("InvalidKubeconfig", "no context"), false, false],
    ["an outage during a removal", { cause: "removal" }, outage, false, true],
    ["a removal that never reached the cluster", { cause: "removal" }, outage, true, false],
  ];
  for (const [title, facts, error, neverReached, mayWait] of rows) {
    it(`are unknown and ${mayWait ? "are" : "are not"} waited for after ${title}`, () => {
      const found = unknownHolders({ cause: "routine", mayWait: true, ...facts }, error, {
        wasNeverReached: neverReached,
      });
      assert.deepEqual(found, { holders: "unknown", mayWait });
    });
  }

  it("are forbidden if RBAC denies the request", () => {
    const error = new KubernetesError({ ...failure, code: 403, reason: "Forbidden" });
    assert.deepEqual(unknownHolders({ cause: "routine" }, error, { wasNeverReached: false }), {
      holders: "forbidden",
    });
  });
});

describe("the Pods of an earlier Secret [DATA-015]", () => {
  const secret = (writtenAt?: number, metadata = {}): LiveSecret => ({
    values: [],
    writtenAt,
    object: { apiVersion: "v1", kind: "Secret", metadata: { name: "any", ...metadata } },
  });
  const current = secret(9000, { creationTimestamp: new Date(5000).toISOString() });
  const taken = secret(6000, { annotations: { [resourceAnnotation]: "other" } });
  const rows: [string, LiveSecret | undefined, inRotation?: number | string, inRemoval?: string][] = [
    ["always count if it was deleted", undefined, "open", "open"],
    ["count in a rotation if they started before its values were restored", secret(6000), 6000, "unknown"],
    ["count in a rotation if they are older than the current Secret", secret(1000), 5000, "unknown"],
    ["always count if the time of its last write is unknown", secret(), "unknown", "unknown"],
    ["never count if another component has it now", taken],
  ];
  for (const [title, earlier, inRotation, inRemoval] of rows) {
    it(title, () => {
      const until = (situation: Situation) =>
        periodOfKey(situation, { secret: creds, role: "former", live: earlier }, current, now)?.until;
      assert.deepEqual([until(deleting), until(removing)], [inRotation, inRemoval]);
    });
  }
});

describe("the Pods that certainly lack the current key [DATA-015]", () => {
  const at = (time: number) => pod(startedAt(time));
  const named = (annotations: Record<string, number | string>) =>
    Object.fromEntries(
      Object.entries(annotations).map(([name, value]) => [
        `pulumi-cosi/${name}`,
        typeof value === "number" ? iso(value) : value,
      ]),
    );
  const adopted = JSON.stringify({ keys: [], labels: {}, annotations: {} });
  const selecting = (name: string) => ({ variables: [{ readAt: rotatedAt - hour, keys: [name] }] });
  const rows: [string, SecretUser, string | undefined, annotations?: Record<string, number | string>][] = [
    ["started before the grant", at(rotatedAt - 1000), "earlierKey"],
    ["started in the second of the grant", at(rotatedAt), undefined],
    ["is only older than a write that kept the key", at(writtenAt), undefined, { "written-at": now }],
    [
      "started between the grant and the write of its key",
      at(rotatedAt),
      "earlierKey",
      { "key-written-at": writtenAt },
    ],
    [
      "started after the data last changed, if the driver returned the same key",
      pod(),
      undefined,
      { "written-at": grantedAt },
    ],
    ["only mounts the Secret", pod({ variables: [], mountsSecret: true }), "file"],
    ["has the key in one variable", pod(selecting("PASSWORD")), "earlierKey"],
    ["has only another value in a variable", pod(selecting("BUCKET")), undefined],
    ["has that variable and mounts the key", pod(selecting("BUCKET"), { mountsSecret: true }), "file"],
    [
      "has restarted the one container that reads it",
      pod({ variables: [{ readAt: now, keys: [] }] }),
      undefined,
    ],
    ["started before an adoption", pod(), "usersKey", { adopted, "own-keys-since": rotatedAt - 1000 }],
    ["started after an adoption", pod(), "earlierKey", { adopted, "own-keys-since": grantedAt }],
    [
      "started in the second of an adoption",
      pod(),
      "usersKey",
      { adopted, "own-keys-since": rotatedAt - hour },
    ],
    [
      "uses a shared Secret that we created",
      pod(),
      "earlierKey",
      { adopted: adopted.replace("{", '{"created":true,') },
    ],
    [
      "has one container from before an adoption and one from after it",
      pod({ variables: [grantedAt, rotatedAt - hour].map((readAt) => ({ readAt, keys: [] })) }),
      "earlierKey",
      { adopted, "own-keys-since": grantedAt },
    ],
    ["read the Secret only in an init container", pod({ variables: [] }), "file"],
    ["uses a Secret whose adoption is not dated", pod(), "usersKey", { adopted }],
  ];
  for (const [title, user, expected, annotations = {}] of rows) {
    it(`are judged as ${expected ?? "current"} if one ${title}`, () => {
      const live = secretWith("new", now, { annotations: named(annotations) });
      live.object["data"] = { PASSWORD: btoa("new-password"), BUCKET: btoa("photos") };
      assert.equal(outdatedKeyOf(user, next, { secret: creds, role: "current", live }), expected);
    });
  }

  it("are not judged by a clock that is ahead of the API server's", () => {
    const live = secretWith("new", rotatedAt - 60_000);
    assert.equal(
      outdatedKeyOf(at(rotatedAt - 30_000), next, { secret: creds, role: "current", live }),
      undefined,
    );
  });

  it("are unknown without the time of a grant, and for a role until a write has replaced it", () => {
    const outdatedFor = (account: Entry, annotations = {}) => {
      const live = secretWith("new", now, { annotations: named(annotations) });
      return outdatedKeyOf(pod(), account, { secret: creds, role: "current", live });
    };
    const credentials = { login: [], areIn: () => false, key: key("new", { grantedAt: iso(rotatedAt) }) };
    const replaced = { "key-written-at": writtenAt };
    assert.equal(outdatedFor({ ...next, credentials: undefined }, replaced), undefined);
    assert.equal(outdatedFor(entry("new"), replaced), undefined);
    assert.equal(outdatedFor({ ...next, credentials }), undefined);
    assert.equal(outdatedFor({ ...next, credentials }, replaced), "earlierKey");
  });

  it("exclude those that are younger than a Secret whose data has never changed", () => {
    const outdatedIn = (annotations: object) => {
      const live = secretWith("new", now, { annotations, creationTimestamp: iso(grantedAt) });
      return outdatedKeyOf(pod(), next, { secret: creds, role: "current", live });
    };
    // Only a release that writes the time of issue also dates its changes.
    assert.deepEqual(
      [outdatedIn(named({ "key-issued-at": rotatedAt })), outdatedIn({})],
      [undefined, "earlierKey"],
    );
  });

  it("include those of a deleted former Secret, but not those of a released one", () => {
    const judge = (live?: LiveSecret) => outdatedKeyOf(pod(), next, { secret: creds, role: "former", live });
    assert.deepEqual([judge(), judge(secretWith("own", now))], ["earlierKey", undefined]);
  });
});

describe("the Pods of a component that does not set restartWorkloads [DATA-015]", () => {
  const unset = (situation: Situation, more = {}): Situation => ({
    ...situation,
    declaredSecret: creds,
    ...more,
  });
  const readable = (spec: object, more = {}) =>
    workload({ object: { metadata: { name: "web" }, spec }, ...more });
  const [web, single] = [readable({}), readable({ strategy: { type: "Recreate" } })];
  const leak = ownKey("create", old, entry("new", { credentials: undefined, rotation: { trigger: 1 } }));
  const off = { declaredSecret: { ...creds, restartWorkloads: false } };
  const on = { declaredSecret: { ...creds, restartWorkloads: true } };
  const narrowed = waitingKey(key("old", { ...dates, cause: "narrowing" }));
  const rows: [string, Situation, SecretUser, string][] = [
    ["a restart is predicted", unset(creating), pod(web), "-"],
    ["the user may not read the workload", unset(creating), pod(), "staying"],
    ["a routine restart would interrupt it", unset(creating), pod(single), "staying"],
    ["a trigger restarts it anyway", unset(leak), pod(single), "-"],
    ["restartWorkloads is false", unset(creating, off), pod(web), "staying"],
    ["a rollout still has time", unset(deleting, { waitedMs: 0 }), pod(rolling), "leaving"],
    ["a rollout is unfinished at the limit", unset(deleting), pod(rolling), "staying"],
    ["a Pod is terminating at the limit", unset(deleting), pod(terminating), "staying"],
    ["podAnnotations have asked for that rollout", unset(deleting), pod(rolling, annotated), "leaving"],
    ["restartWorkloads has asked for it", unset(deleting, on), pod(rolling), "leaving"],
    ["a later step may repair it", unset(updating), pod(readable({}, { isReplacingPod: true })), "upcoming"],
    [
      "its key has lost rights",
      unset(narrowed, { waitedMs: 0 }),
      pod(readable({}, { isReplacingPod: true })),
      "leaving",
    ],
  ];
  for (const [title, situation, user, expected] of rows) {
    it(`are ${expected === "-" ? "no holders" : expected} if ${title}`, () => {
      assert.equal(groupOf(situation, user, situation.method === "create" ? undefined : writtenAt), expected);
    });
  }

  it("depend on the restart only if one holds the key and lacks podAnnotations", () => {
    const depends = (situation: Situation, ...pods: SecretUser[]) =>
      dependsOnDefaultRestart(situation, [usageOf(situation, []), usageOf(situation, pods)]);
    const others = [pod(annotated), pod({ isKeyless: true }), pod(startedAt(Infinity))];
    assert.deepEqual(
      [
        depends(unset(creating), ...others, pod()),
        depends(unset(creating), ...others),
        depends(unset(creating, on), pod()),
      ],
      [true, false, false],
    );
  });
});

describe("the number of holders", () => {
  it("includes a terminating Pod, and not a Pod with the new key", () => {
    const pods = [pod(), pod(terminating), pod(startedAt(writtenAt + 1000))];
    assert.equal(countHolders([usageOf(deleting, pods, writtenAt)]), 2);
  });
});
