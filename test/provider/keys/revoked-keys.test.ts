import assert from "node:assert/strict";
import type { OldKey } from "../../../provider/keys/facts";
import type { LiveSecret } from "../../../provider/keys/live-secret";
import {
  isLeftOver,
  isRecordedAsRevoked,
  recordRevokedKeys,
  rememberRevokedKeys,
} from "../../../provider/keys/revoked-keys";
import type { WaitingKey } from "../../../provider/keys/waiting-key";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import type { Account } from "../../../provider/run/access-records";
import { RunContext } from "../../../provider/run/context";
import { hour, iso, key, rotatedAt } from "./support/situations";

describe("the record of revoked keys, on a fake Secret", () => {
  const revoked = key("app", { grantedAt: iso(rotatedAt - hour), isProvisional: true });
  const accountWith = (waiting: WaitingKey) =>
    ({
      record: { secret: { namespace: "shop", name: "app" } },
      waitingKeys: [waiting],
    }) as unknown as Account;

  /** Whether a later run skips the revoke of the key: by its Secret, after that Secret's delete, and in `status`. */
  async function countsAsRevoked(waiting: WaitingKey): Promise<boolean[]> {
    let object = { metadata: { name: "app" } } as KubernetesObject;
    const fakeClient = {
      getWithWriteTime: () => Promise.resolve({ object }),
      patch: (_kind: unknown, _secret: unknown, patch: KubernetesObject) => Promise.resolve((object = patch)),
    };
    const first = new RunContext();
    Object.assign(first.clusters, { connect: () => Promise.resolve(fakeClient) });
    await recordRevokedKeys(first, accountWith(revoked), [revoked]);

    const [later, live] = [new RunContext(), { object } as LiveSecret];
    const old = { account: accountWith(waiting), key: waiting } as OldKey;
    const bySecret = isRecordedAsRevoked(later, old, live);
    rememberRevokedKeys(later, object);
    return [bySecret, isRecordedAsRevoked(later, old), isLeftOver(live, waiting)];
  }

  it("has the key that was revoked", async () => {
    assert.deepEqual(await countsAsRevoked({ ...revoked }), [true, true, true]);
  });

  const others = {
    "a later grant of the same account": { grantedAt: iso(rotatedAt + hour) },
    "another account of the same name": { accountId: "other" },
    "an account of another name": { name: "other" },
  };
  for (const [title, change] of Object.entries(others)) {
    it(`does not have the key of ${title}, which still has to be revoked`, async () => {
      assert.deepEqual(await countsAsRevoked({ ...revoked, ...change }), [false, false, false]);
    });
  }
});
