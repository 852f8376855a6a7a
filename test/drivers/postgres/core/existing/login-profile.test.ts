import assert from "node:assert/strict";
import { planProfile, type Profile } from "../../../../../drivers/postgres/core/existing/login-profile";

const setting = (name: string, value: string, database = "") => ({ database, name, value });
const acting = setting("role", "wiki");
const none: Profile = { settings: [], limit: -1 };

/** Plans a first login, changes it by hand, and plans its successor. */
function rotated(
  before: Partial<Profile>,
  byHand: Partial<Profile>,
  after = before,
  declared: (number | undefined)[] = [],
) {
  const { own, limit, fromRole } = planProfile("wiki", { ...none, ...before }, undefined, declared[0]);
  const settings = [...own, ...(byHand.settings ?? [])];
  const old = { settings, limit: byHand.limit ?? limit ?? -1, fromRole, declaredLimit: declared[0] };
  return planProfile("wiki", { ...none, ...after }, old, declared[1]);
}

describe("the settings of a login that acts as an existing role", () => {
  it("make it act as that role wherever the role has no setting of its own", () => {
    const own = (...settings: Profile["settings"]) =>
      planProfile("wiki", { ...none, settings }, undefined, undefined).own;
    const [path, everywhere, inShop] = [
      setting("search_path", "app"),
      setting("role", "owner"),
      setting("role", "owner", "shop"),
    ];
    assert.deepEqual(planProfile("wiki", none, undefined, undefined), {
      own: [acting],
      carried: [],
      limit: undefined,
      fromRole: [],
    });
    assert.deepEqual(own(path, everywhere), [path, everywhere]);
    assert.deepEqual(own(path, inShop), [acting, path, inShop]);
  });

  it("lose what the role has lost, and keep what was set on the old login", () => {
    const byHand = [setting("work_mem", "1MB"), setting("search_path", "app", "shop")];
    const next = rotated({ settings: [setting("search_path", "app")] }, { settings: byHand }, {});
    assert.deepEqual([next.own, next.carried], [[acting], byHand]);
  });

  it("prefer the role's value wherever it has one", () => {
    const [everywhere, inShop, inWiki] = ["", "shop", "wiki"].map((database) =>
      setting("timezone", "UTC", database),
    );
    assert.ok(everywhere && inShop && inWiki);
    const carried = (database: string) =>
      rotated(
        {},
        { settings: [everywhere, inShop, inWiki, setting("role", "none", "wiki")] },
        { settings: [setting("TimeZone", "Asia/Tokyo", database)] },
      ).carried;
    assert.deepEqual(carried(""), []);
    assert.deepEqual(carried("wiki"), [everywhere, inShop]);
  });

  it("are recorded as digests that later releases must recognize", () => {
    const role = { settings: [setting("search_path", "app", "wiki")], limit: 5 };
    assert.deepEqual(planProfile("wiki", role, undefined, undefined).fromRole, [
      "25bc57231c71",
      "452ac3477c8f",
    ]);
  });
});

describe("the connection limit of a login that acts as an existing role", () => {
  it("is the role's present one", () => {
    assert.equal(rotated({ limit: 5 }, { limit: 2 }, { limit: 9 }).limit, 9);
    assert.equal(rotated({ limit: 5 }, {}, {}).limit, undefined);
    assert.equal(rotated({}, {}).limit, undefined);
  });

  it("is never the 0 that disables the role", () => {
    assert.equal(rotated({}, {}, { limit: 0 }).limit, undefined);
  });

  it("is the one that was set on the old login, if the role has none", () => {
    for (const limit of [0, 2]) assert.equal(rotated({ limit: 5 }, { limit }, {}).limit, limit);
  });

  it("is lowered by the parameter, and follows its changes", () => {
    assert.equal(rotated({ limit: 5 }, {}, undefined, [3, 3]).limit, 3);
    assert.equal(rotated({ limit: 5 }, {}, undefined, [3, 9]).limit, 5);
    assert.equal(rotated({}, {}, undefined, [3, 9]).limit, 9);
    assert.equal(rotated({}, {}, undefined, [3]).limit, undefined);
  });
});
