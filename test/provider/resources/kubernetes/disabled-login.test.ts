import assert from "node:assert/strict";
import { restoresLoginOf } from "../../../../provider/resources/kubernetes/disabled-login";

describe("the backup of an adopted Secret", () => {
  const written = {
    PGUSER: "wiki-1f3a",
    PGPASSWORD: "s3cr3t",
    PGDATABASE: "wiki",
    PGHOST: "db",
    DATABASE_URL: "postgresql://wiki-1f3a:s3cr3t@db/wiki",
  };
  const cases: readonly (readonly [
    title: string,
    saved: Record<string, string>,
    expected: boolean,
    role?: string,
  ])[] = [
    ["the role as its user", { PGUSER: "wiki", PGPASSWORD: "old" }, true],
    ["the role in a URL", { DATABASE_URL: "postgres://wiki:old@db/wiki" }, true],
    ["an encoded role in a URL", { DATABASE_URL: "postgres://a%2Bb:old@db/wiki" }, true, "a+b"],
    ["only a password", { PGPASSWORD: "old" }, true],
    ["another user", { PGUSER: "wiki_app", PGPASSWORD: "old", PGDATABASE: "wiki" }, false],
    ["another user in a URL", { DATABASE_URL: "postgres://app:old@wiki.example.com/wiki" }, false],
    ["only an address", { PGHOST: "old-db", PGDATABASE: "wiki" }, false],
    ["nothing", {}, false],
  ];
  for (const [title, saved, expected, role = "wiki"] of cases) {
    it(`${expected ? "restores" : "does not restore"} the role's login if it has ${title}`, () => {
      assert.equal(restoresLoginOf(role, written, saved), expected);
    });
  }
});
