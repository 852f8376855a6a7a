import assert from "node:assert/strict";
import type { ExistingRole, ReachedRole } from "../../../../../drivers/postgres/core/existing/facts";
import { refusalOf, roleFindings } from "../../../../../drivers/postgres/core/existing/refusals";

const pair = { database: "pages", role: "wiki" };
const itself: ReachedRole = {
  name: "wiki",
  attributes: [],
  canLogin: false,
  hasSessions: false,
  isAdministrator: false,
  isOurs: false,
  through: undefined,
};
const group = (name: string, facts: Partial<ReachedRole> = {}, role = name): ReachedRole => ({
  ...itself,
  name,
  through: { role, grantor: "boss" },
  ...facts,
});
const roleWith = (...reached: ReachedRole[]): ExistingRole => ({
  canConnect: true,
  reached,
});
const refusal = (...reached: ReachedRole[]) =>
  refusalOf(pair, { isOurs: false }, roleWith(...reached))?.message;
const revoke = (role: string) => `REVOKE "${role}" FROM "wiki" GRANTED BY "boss"`;
const ANOTHER_ROLE = "give the application's objects to a role without such rights, and name that role";

describe("the refusal of an existing role", () => {
  it("lets CREATEDB and other groups pass", () => {
    const attributes = ["CREATEDB"];
    assert.equal(
      refusal({ ...itself, attributes }, group("staff", { attributes }), group("pg_monitor")),
      undefined,
    );
  });

  it("names every right, with the statements that change the role", () => {
    assert.equal(
      refusal(
        { ...itself, attributes: ["CREATEROLE", "CREATEDB", "BYPASSRLS"] },
        group("far", { attributes: ["SUPERUSER"] }, "near"),
      ),
      'a login would have all rights of role "wiki", which has CREATEROLE, BYPASSRLS, and is a member of "far" (that role ' +
        `has SUPERUSER); have a superuser run \`ALTER ROLE "wiki" NOCREATEROLE NOBYPASSRLS; ${revoke("near")}\`, or ${ANOTHER_ROLE}`,
    );
  });

  it("covers the server's files and programs, the administrator and the driver's roles", () => {
    for (const [reached, fact] of [
      [group("pg_read_server_files"), "can use the server's files or programs"],
      [group("pg_write_server_files"), "can use the server's files or programs"],
      [group("pg_execute_server_program"), "can use the server's files or programs"],
      [group("manager", { isAdministrator: true }), "is the driver's administrator"],
      [group("login", { isOurs: true }), "was created by pulumi-cosi"],
    ] as const)
      assert.ok(
        refusal(itself, reached)?.includes(
          `(that role ${fact}); have a superuser run \`${revoke(reached.name)}\``,
        ),
      );
  });

  it("prints no statement that could demote the server's only superuser", () => {
    assert.equal(
      refusal({ ...itself, attributes: ["SUPERUSER"] }, group("staff")),
      'a login would have all rights of role "wiki", which has SUPERUSER; remove those rights if the server has ' +
        `another superuser, or ${ANOTHER_ROLE}`,
    );
  });

  it("advises no change of the administrator", () => {
    const administrator = { ...itself, isAdministrator: true, attributes: ["CREATEROLE"] };
    assert.equal(
      refusal(administrator, group("login", { isOurs: true })),
      `a login would have all rights of role "wiki", which is the driver's administrator; ${ANOTHER_ROLE}`,
    );
    assert.match(
      roleFindings("wiki", roleWith(administrator))[0]?.remedy ?? "",
      /^Give the application's objects to another/,
    );
  });

  it("names each membership once, and at most five", () => {
    const groups = ["a", "a", "b", "c", "d", "e", "f"].map((role, index) =>
      group(`far${index}`, { isOurs: true }, role),
    );
    assert.ok(
      refusal(itself, ...groups)?.includes(`\`${["a", "b", "c", "d", "e"].map(revoke).join("; ")}\``),
    );
  });

  it("also covers the driver's databases, a missing role and one that cannot connect", () => {
    for (const [isOurs, role, expected] of [
      [true, roleWith(itself), /^the database was created by pulumi-cosi; adopt it/],
      [false, undefined, /^the server has no role "wiki"; name the role/],
      [
        false,
        { ...roleWith(itself), canConnect: false },
        /^role "wiki" cannot connect to the database; check/,
      ],
    ] as const) {
      const error = refusalOf(pair, { isOurs }, role);
      assert.deepEqual([error?.kind, error?.report.reason], ["failed-precondition", "ExistingRefused"]);
      assert.match(error?.message ?? "", expected);
    }
  });
});

describe("the findings about an existing role", () => {
  it("have the statement that ends each right", () => {
    assert.deepEqual(roleFindings("wiki", roleWith({ ...itself, attributes: ["CREATEROLE"] })), [
      {
        kind: "rolePower",
        name: "wiki",
        description: 'all rights of role "wiki", which has CREATEROLE',
        remedy: 'To change the role, have a superuser run `ALTER ROLE "wiki" NOCREATEROLE`',
      },
    ]);
  });

  it("include the login of a group, unless the advice for that group is to leave it", () => {
    const open = { canLogin: true };
    const role = roleWith(
      { ...itself, ...open, attributes: ["CREATEROLE"] },
      group("migrator", open),
      group("manager", { ...open, isAdministrator: true }),
      group("staff"),
    );
    const logins = roleFindings("wiki", role).filter(({ kind }) => kind === "roleLogin");
    assert.deepEqual(
      logins.map(({ name }) => name),
      ["wiki", "migrator"],
    );
    assert.match(logins[0]?.remedy ?? "", /as the administrator$/);
    assert.match(
      logins[1]?.remedy ?? "",
      /`ALTER ROLE "migrator" NOLOGIN;.* as a superuser\. Or end the membership of "wiki"/,
    );
  });

  it("include its own login until that is disabled and has no sessions", () => {
    assert.deepEqual(roleFindings("wiki", roleWith(itself)), []);
    for (const [facts, expected] of [
      [{ canLogin: true }, /"wiki", which can still log in$/],
      [{ hasSessions: true }, /"wiki", which still has sessions/],
    ] as const) {
      const [finding] = roleFindings("wiki", roleWith({ ...itself, ...facts }));
      assert.equal(finding?.kind, "roleLogin");
      assert.match(finding.description, expected);
      assert.match(
        finding.remedy,
        /`ALTER ROLE "wiki" NOLOGIN; SELECT pg_terminate_backend\(pid\) .* 'wiki'`/,
      );
    }
  });
});
