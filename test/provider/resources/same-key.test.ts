import assert from "node:assert/strict";
import { notesIn, notesOutput } from "../../../provider/keys/key-notes";
import { FailedResourceError } from "../../../provider/pulumi/failed";
import {
  loginToReplace,
  notingLogin,
  repeatedKey,
  requireOtherKey,
  type NewKey,
} from "../../../provider/resources/same-key";
import { errorWith } from "../../support/errors";
import { failedResource } from "../../support/lifecycle";

type Replaced = Parameters<typeof requireOtherKey>[0];

describe("the key that a grant returns for a new trigger", () => {
  const login = ["id", "secret"];
  const credentials = { login, key: { accountId: "old" } } as unknown as NonNullable<Replaced>["credentials"];
  const replaced = { label: "web", rotation: { trigger: 1 }, credentials } as Replaced;
  const grant =
    (changes: Partial<NewKey>, old = replaced, remedy?: string) =>
    () => {
      requireOtherKey(old, { rotation: { trigger: 2 }, accountId: "old", login, ...changes }, remedy);
    };

  it("must not be the old one", () => {
    assert.throws(
      grant({}),
      errorWith(
        "KeyStillValid",
        "access web",
        "end it. Replace the key",
        "configuration, and run pulumi up",
        "revert",
      ),
    );
  });

  it("is named with the account and the object that stay", () => {
    assert.throws(grant({ accountId: "new" }), errorWith("KeyStillValid", "new account new was not revoked"));
    assert.throws(
      grant({}, replaced, "delete BucketAccess shop/web"),
      errorWith("KeyStillValid", "delete BucketAccess shop/web, and run"),
    );
  });

  describe("after a failed grant", () => {
    const fail = (old: Replaced, properties = {}) =>
      failedResource(
        notingLogin(loginToReplace(old), () =>
          Promise.reject(new FailedResourceError("down", "web", properties)),
        ),
      ).then((error) => error.properties);
    const failedAfter = async (old: Replaced) =>
      ({ label: "web", rotation: { trigger: 2 }, notes: notesIn(await fail(old)) }) as Replaced;

    it("is compared with the key that the grant was to replace", async () => {
      const failed = await failedAfter(await failedAfter(replaced));
      assert.throws(grant({}, failed), errorWith("KeyStillValid", /revert rotation.trigger.$/));
      assert.doesNotThrow(grant({ rotation: { trigger: 1 } }, failed));
      assert.doesNotThrow(grant({ login: ["id", "other"] }, failed));
      assert.equal(repeatedKey(undefined, { rotation: { trigger: 2 }, login }), undefined);
    });

    it("needs an empty rotation to revert a first trigger", async () => {
      const first = { label: "web", credentials } as Replaced;
      assert.throws(grant({}, first), errorWith("KeyStillValid", /revert rotation.trigger.$/));
      assert.throws(grant({}, await failedAfter(first)), errorWith("KeyStillValid", "`rotation: {}`"));
    });

    it("is noted beside the other notes, and only if there is a key to replace", async () => {
      const notes = { secrets: [{ namespace: "shop", name: "web" }], unlisted: [] };
      const replacedLogin = loginToReplace(replaced);
      assert.deepEqual(notesIn(await fail(replaced, notesOutput(notes))), { ...notes, replacedLogin });
      assert.deepEqual(notesIn(await fail(replaced)), { secrets: [], unlisted: [], replacedLogin });
      assert.deepEqual(await fail(undefined), {});
    });
  });

  it("passes with a new secret, without a new trigger, and without an old key", () => {
    assert.doesNotThrow(grant({ login: ["id", "other"] }));
    assert.doesNotThrow(grant({ rotation: { trigger: 1 } }));
    assert.doesNotThrow(grant({}, { label: "web" } as Replaced));
    assert.doesNotThrow(() => {
      requireOtherKey(undefined, { rotation: { trigger: 2 }, accountId: "old", login });
    });
  });
});
