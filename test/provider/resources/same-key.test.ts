import assert from "node:assert/strict";
import { requireOtherKey, type NewKey } from "../../../provider/resources/same-key";
import { errorWith } from "../../support/errors";

type Replaced = Parameters<typeof requireOtherKey>[0];

describe("the key that a grant returns for a new trigger", () => {
  const login = ["id", "secret"];
  const credentials = { login, key: { accountId: "old" } } as unknown as NonNullable<Replaced>["credentials"];
  const replaced = { label: "web", rotation: { trigger: 1 }, credentials } as Replaced;
  const grant =
    (changes: Partial<NewKey>, old = replaced) =>
    () => {
      requireOtherKey(old, { rotation: { trigger: 2 }, accountId: "old", login, ...changes });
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
      grant({ object: "BucketAccess shop/web" }),
      errorWith("KeyStillValid", "delete BucketAccess shop/web, and run"),
    );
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
