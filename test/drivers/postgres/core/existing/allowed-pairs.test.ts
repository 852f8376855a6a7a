import assert from "node:assert/strict";
import {
  formatPair,
  isAllowed,
  isNamed,
  parsePairs,
} from "../../../../../drivers/postgres/core/existing/allowed-pairs";

describe("the list of existing databases", () => {
  const allows = (text: string, database: string, role: string) =>
    isAllowed(parsePairs("LIST", text), { database, role });

  it("allows a role only in the database that it is listed with", () => {
    const list = "wiki:editor, shop : seller";
    assert.ok(allows(list, "wiki", "editor") && allows(list, "shop", "seller"));
    assert.ok(
      !allows(list, "wiki", "seller") && !allows(list, "shop", "editor") && !allows(list, "Wiki", "editor"),
    );
  });

  it("allows everything only with an entry that is a single asterisk", () => {
    assert.ok(allows(" * ", "wiki", "editor"));
    assert.ok(!allows("*:*", "wiki", "editor"));
  });

  it("tells a named pair from one that only the asterisk allows", () => {
    const list = parsePairs("LIST", "*, wiki:editor");
    const [named, other] = [
      { database: "wiki", role: "editor" },
      { database: "wiki", role: "seller" },
    ];
    assert.deepEqual(
      [isNamed(list, named), isNamed(list, other), isAllowed(list, other)],
      [true, false, true],
    );
    assert.ok(!isNamed(list, { database: "undefined", role: "undefined" }));
  });

  it("accepts the entry that an error prints, whatever the names are", () => {
    const pair = { database: " a,b:c", role: "100% ü" };
    assert.deepEqual(parsePairs("LIST", formatPair(pair)), [pair]);
  });

  it("rejects a malformed entry by name", () => {
    for (const entry of ["wiki", "wiki:", ":wiki", "a:b:c", "a:100%", "", "**"])
      assert.throws(
        () => parsePairs("LIST", `shop:shop,${entry}`),
        (error) => String(error).includes("LIST") && String(error).includes(`"${entry}" is not a pair`),
      );
  });
});
