import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { validateResourceOfType, type Policies, type PolicyPackConfig } from "@pulumi/policy";
import * as cosi from "../../index";
import { policies } from "../../policy";
import { validateConfig, withLevels } from "../../policy/config";
import { configOf, type RuleArgs } from "../../policy/rule";
import { BucketBinding } from "../../provider/models/cosi-2020-02/bucket-binding";
import { SourceSecret } from "../../provider/models/cosi-2020-02/source-secret";
import { AdminBucket } from "../../provider/models/cosi-2020-07/admin-bucket";
import { componentTypes, pluginPrefix, resourceTypes } from "../../provider/models/descriptors";
import { Claim } from "../../provider/models/objectbucket/claim";
import schema from "../../provider/plugin/schema.json";
import { Secret } from "../../provider/resources/kubernetes/secret-resource";
import { typescriptLoader } from "../../tools/setup/typescript-loader";

const root = path.join(__dirname, "..", "..");

/** Lists the modules that importing a file loads. */
function loadedBy(file: string): string[] {
  const script = `require(${JSON.stringify(typescriptLoader)}); require(${JSON.stringify(file)});
    console.log(JSON.stringify(Object.keys(require.cache)));`;
  return JSON.parse(execFileSync("node", ["-e", script], { cwd: root, encoding: "utf8" })) as string[];
}

describe("the policy pack", () => {
  it("gives each rule a prefixed name, a level, a remedy, and documented settings with defaults", () => {
    assert.equal(new Set(policies.map(({ name }) => name)).size, policies.length);
    for (const {
      name,
      enforcementLevel,
      description,
      remediationSteps,
      severity,
      configSchema,
    } of policies) {
      assert.match(name, /^cosi-/);
      assert.equal(enforcementLevel, "mandatory", name);
      for (const text of [description, remediationSteps]) assert.match(text ?? "", /^[A-Z].*\.$/, name);
      assert.ok(severity, name);
      for (const [setting, schema] of Object.entries(configSchema?.properties ?? {})) {
        assert.notEqual(schema.default, undefined, `${name}, ${setting}`);
        assert.ok(schema.description, `${name}, ${setting}`);
      }
      assert.ok(configSchema?.properties["except"], name);
    }
  });

  it("keeps the level of a configured rule, which the SDK would reset to advisory", () => {
    const other: Policies = [{ name: "own", description: "", validateStack: () => undefined }];
    const config = {
      "cosi-allowed-drivers": { drivers: ["x"] },
      "cosi-no-anonymous-write": { anonymousRead: "deny", enforcementLevel: "advisory" },
      "cosi-brownfield-needs-retain": "disabled",
      own: { size: 1 },
    } as const;
    assert.deepEqual(withLevels(config, [...policies, ...other]), {
      "cosi-allowed-drivers": { drivers: ["x"], enforcementLevel: "mandatory" },
      "cosi-no-anonymous-write": { anonymousRead: "deny", enforcementLevel: "advisory" },
      "cosi-brownfield-needs-retain": "disabled",
      own: { size: 1, enforcementLevel: "advisory" },
    });
    const all = withLevels(
      { all: "advisory", "cosi-allowed-drivers": { drivers: [] } },
      policies,
      "mandatory",
    );
    assert.deepEqual(all["cosi-allowed-drivers"], { drivers: [], enforcementLevel: "advisory" });
    assert.deepEqual(withLevels({ own: { size: 1 } }, other, "mandatory")["own"], {
      size: 1,
      enforcementLevel: "mandatory",
    });
  });

  it("rejects an invalid rule, key or level instead of ignoring it", () => {
    const refused = (config: PolicyPackConfig, reason: RegExp): void => {
      assert.throws(() => {
        validateConfig(config, policies);
      }, reason);
    };
    refused(
      { "cosi-allowed-driver": { drivers: ["x"] } },
      /Unknown rule "cosi-allowed-driver".*: all, .*cosi-allowed-drivers/,
    );
    refused(
      { "cosi-allowed-drivers": { driver: ["x"] } },
      /Unknown setting "driver" for cosi-allowed-drivers.*: enforcementLevel, drivers, except$/,
    );
    const level = "advise" as "advisory";
    refused({ "cosi-allowed-drivers": level }, /enforcementLevel "advise" for cosi-allowed-drivers/);
    refused({ "cosi-allowed-drivers": { enforcementLevel: level } }, /enforcementLevel "advise"/);
    validateConfig(
      {
        all: "mandatory",
        "cosi-allowed-drivers": { drivers: ["x"], except: [], enforcementLevel: "advisory" },
      },
      policies,
    );
    validateConfig({ own: { size: 1 } }, [{ name: "own" }]);
  });

  it("does not evaluate with an invalid setting, regardless of its source", () => {
    const getConfig: RuleArgs["getConfig"] = () => ({ driver: ["x"] }) as never;
    const rule = {
      name: "own",
      description: "",
      severity: "low",
      remediationSteps: "",
      defaults: { drivers: [] },
      settings: { drivers: { type: "array" } },
    } as const;
    assert.throws(() => configOf(rule, { getConfig }), /Unknown setting "driver" for own/);
  });

  it("recognizes resources by the types of their classes", () => {
    const core = [cosi.Driver, cosi.Bucket, cosi.BucketAccess, cosi.Deployment, cosi.DeploymentAccess];
    for (const { __pulumiType: type } of [...core, Secret, Claim, AdminBucket, BucketBinding, SourceSecret]) {
      assert.ok(resourceTypes.get(type)?.fields, type);
    }
  });

  it("recognizes every plugin resource type", () => {
    const known = [...resourceTypes.keys()].filter((type) => type.startsWith(pluginPrefix));
    const core = Object.entries(schema.resources).filter(([, resource]) => !("isComponent" in resource));
    assert.deepEqual(known.sort(), core.map(([token]) => token).sort());
  });

  it("recognizes every component as a writer of Kubernetes objects", () => {
    const modules = [
      [cosi.AppBucket, cosi.AppBucketAccess, cosi.AppDatabase, cosi.AppDatabaseAccess],
      cosi.objectstorage,
      cosi.objectbucket,
      cosi.deployment,
      cosi.cosi20200708,
      cosi.cosi20200227,
    ];
    const types = modules.flatMap((module) =>
      Object.values<object>(module).flatMap((part): unknown => Reflect.get(part, "__pulumiType") ?? []),
    );
    assert.equal(types.length, 25);
    assert.deepEqual(new Set(types), new Set(componentTypes.keys()));
  });

  it("is not needed by an organisation's own rule, which recognises a resource by its class", () => {
    const rule = validateResourceOfType(cosi.Bucket, ({ deletionPolicy }, _, reportViolation) => {
      if (deletionPolicy === "Delete") reportViolation("no");
    });
    assert.equal(Reflect.get(rule, "__pulumiType"), "pulumi-nodejs:dynamic/cosi:Bucket");
  });

  it("is not loaded by the package, and loads nothing that talks to drivers and clusters", function () {
    this.timeout(120_000);
    const has = (files: readonly string[], name: string): boolean =>
      files.some((file) => file.includes(path.join("node_modules", name) + path.sep));
    assert.equal(has(loadedBy("./index.ts"), "@pulumi/policy"), false);
    const loaded = loadedBy("./policy/index.ts");
    assert.equal(has(loaded, "@pulumi/policy"), true);
    assert.equal(has(loaded, "@pulumi/kubernetes"), false);
    const own = loaded.map((file) => path.relative(root, file)).filter((file) => file.startsWith("provider"));
    assert.ok(own.includes("provider/models/descriptors.ts"));
    // Only plain data and utilities.
    assert.deepEqual(
      own.filter(
        (file) =>
          !/^provider\/(util\/|deletion\/decision\.ts$|contracts\/|models\/.*descriptors?\.ts$)/.test(file),
      ),
      [],
    );
    assert.deepEqual(
      loaded.filter((file) => file.startsWith(path.join(root, "gen"))),
      [],
    );
  });
});
