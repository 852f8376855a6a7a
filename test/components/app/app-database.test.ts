import assert from "node:assert/strict";
import * as cosi from "../../../index";
import { resolveInput } from "../../../provider/pulumi/derive";
import { plain } from "../../../provider/util/values";
import { assertCode, errorWith } from "../../support/errors";
import { only, run } from "../objectstorage/mocks";

const postgres = { DATABASE_URL: "postgresql://app:s3cr3t@db/orders", PGUSER: "app", PGPASSWORD: "s3cr3t" };

let database: cosi.AppDatabase;

function declare(args: object, credentials: object = { postgres }, access?: object) {
  return run(
    () => {
      const driver = new cosi.Driver("postgres", { contract: "deployment.v1alpha1" });
      database = new cosi.AppDatabase("orders", { namespace: "shop", driver, ...args });
      if (access !== undefined) new cosi.AppDatabaseAccess("reports", { database, ...access });
    },
    {
      answer({ type, name, inputs }) {
        // Another driver reports no server.
        if (type.endsWith(":Deployment"))
          return { id: name, state: { ...(inputs as object), __store: null } };
        if (!type.endsWith(":DeploymentAccess")) return undefined;
        return { id: name, state: { ...(inputs as object), credentials } };
      },
    },
  );
}

describe("AppDatabase", () => {
  it("writes the driver's variables and the keys of the Secret options", async () => {
    const { inputs } = only(
      await declare({
        secretName: "db",
        secretLabels: { team: "shop" },
        secretKeys: { DB_PASSWORD: "PGPASSWORD" },
        secretTemplates: { "db.yaml": "user: {{ PGUSER | yaml }}" },
      }),
      "Secret",
    );
    assert.deepEqual([inputs["name"], inputs["labels"]], ["db", { team: "shop" }]);
    assert.deepEqual(plain(inputs["data"]), { ...postgres, DB_PASSWORD: "s3cr3t", "db.yaml": 'user: "app"' });
  });

  it("has empty outputs for the parts of a login that the driver omits", async () => {
    await declare({});
    const { username, host, port, databaseName, roleName } = database;
    assert.deepEqual(await resolveInput([username, host, port, databaseName, roleName]), {
      value: ["app", "", "", "", ""],
      isSecret: false,
    });
  });

  it("rejects a driver that returns no DATABASE_URL", async () => {
    await assert.rejects(declare({}, { queue: { token: "t" } }), (error) => {
      assertCode(error, "InvalidSecretContent", "AppDatabase orders", "DATABASE_URL");
      return true;
    });
  });

  for (const [args, code, text] of [
    [{ deletionpolicy: "Delete" }, "InvalidArgument", "deletionPolicy"],
    [{ driver: undefined }, "InvalidArgument", "driver is required"],
    [{ secretName: "Orders" }, "InvalidArgument", "secretName"],
    // The driver above returns no PGHOST, so this is found without credentials, as in a first preview.
    [{ secretKeys: { PGHOST: "PGUSER" } }, "InvalidSecretContent", "PGHOST"],
  ] as const) {
    it(`rejects ${JSON.stringify(args)}`, async () => {
      await assert.rejects(declare(args), errorWith(code, text));
    });
  }
});

describe("existingDatabase", () => {
  const existingDatabase = { name: "wiki", role: "owner" };
  const perStack = "stack's configuration";

  for (const [args, access, text] of [
    [{ existingDatabase, existingDeploymentId: "wiki" }, undefined, "both set"],
    [
      { existingDatabase: { name: "template1", role: "owner" } },
      undefined,
      "existingDatabase.name is reserved",
    ],
    [{ existingDatabase: { name: "", role: "owner" } }, undefined, "existingDatabase.name is empty"],
    [
      { existingDatabase: { name: "wiki", role: "pg_monitor" } },
      undefined,
      "existingDatabase.role is reserved",
    ],
    [{ existingDatabase: Promise.resolve({ role: "owner" }) }, undefined, "existingDatabase.name is missing"],
    [{ existingDatabase: "wiki" }, undefined, "existingDatabase must be a map"],
    [{ existingDatabase: { name: "wiki", rol: "owner" } }, undefined, "existingDatabase.rol is not a known"],
    [{ existingDatabase }, {}, "role is required"],
    [{ existingDatabase }, { role: "reader", accessMode: "ro" }, "accessMode cannot be enforced"],
    [{}, { role: "reader" }, "role needs a database with existingDatabase"],
  ] as const) {
    it(`is rejected with "${text}"`, async () => {
      await assert.rejects(declare(args, { postgres }, access), errorWith("InvalidArgument", text, perStack));
    });
  }

  it("has its role as roleName", async () => {
    await declare({ existingDatabase });
    assert.deepEqual(await resolveInput(database.roleName), { value: "owner", isSecret: false });
  });
});

describe("AppDatabaseAccess", () => {
  for (const [args, text] of [
    [{ accessMode: "readonly" }, "accessMode"],
    [{ database: undefined }, "database is required"],
    [{ database: "orders" }, "AppDatabase"],
  ] as const) {
    it(`rejects ${JSON.stringify(args)}`, async () => {
      await assert.rejects(declare({}, { postgres }, args), errorWith("InvalidArgument", text));
    });
  }

  it("rejects a driver that may have ignored the access mode", async () => {
    await assert.rejects(declare({}, { postgres }, { accessMode: "ro" }), (error) => {
      assertCode(error, "InvalidSecretContent", "AppDatabaseAccess reports", "DATABASE_ROLE");
      return true;
    });
  });
});
