import assert from "node:assert/strict";
import { fieldAt } from "../../provider/kubernetes/fields";
import { readRecord } from "../../provider/util/values";
import { Fixtures } from "./support/fixtures";
import { waitingKeys } from "./support/waiting-keys";

for (const fixtures of Fixtures.all()) {
  describe(`the fixtures of release ${fixtures.version}`, () => {
    it("cover the 23 dynamic resource types, 5 plugin types and 21 components of the first release", () => {
      const types = [
        ...new Set(fixtures.read("complete").state.deployment.resources.map(({ type }) => type)),
      ];
      assert.ok(fixtures.providers().length >= 23);
      assert.ok(types.filter((type) => type.startsWith("cosi:index:")).length >= 5);
      assert.ok(types.filter((type) => /^cosi:(?!index:)/.test(type)).length >= 21);
    });

    it("expect empty previews of the stacks that were not interrupted", () => {
      for (const name of fixtures.settledStacks()) {
        const { preview, previewAfterRefresh } = fixtures.read(name).expected;
        assert.deepEqual([...preview, ...previewAfterRefresh], [], name);
      }
    });

    it("include a failed create, a failed grant and an account that awaits its revocation", () => {
      const { resources } = fixtures.read("interrupted").state.deployment;
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:Bucket") && initErrors));
      assert.ok(resources.some(({ type, initErrors }) => type.endsWith("/cosi:BucketAccess") && initErrors));
      assert.ok(resources.some((each) => each.type.endsWith("/cosi:BucketAccess") && each.delete));
    });

    it("contain no path of the recording machine", () => {
      for (const name of [...fixtures.settledStacks(), "interrupted", "drivers", "plugin"] as const) {
        if (!fixtures.has(name)) continue;
        const text = JSON.stringify(fixtures.read(name));
        assert.deepEqual(
          text.match(/(\/(tmp|home|root|Users|var\/folders|node_modules|dist)\/|file:\/\/)[^"]*/g),
          null,
        );
      }
    });
  });
}

describe("the fixtures of release 0.2.0", () => {
  const fixtures = new Fixtures("0.2.0");

  it("cover all of its 27 providers", () => {
    assert.equal(fixtures.providers().length, 27);
  });

  for (const name of ["minio", "garage", "ceph"] as const) {
    it(`include the ownership records and settings on ${name}`, () => {
      const { users, settings } = fixtures.read(name).store;
      assert.ok(Object.keys(users).length >= 2);
      for (const user of Object.entries(users)) assert.match(JSON.stringify(user), /cosi_record/);
      assert.equal(settings?.["logs"]?.rules?.[0]?.Expiration?.Days, 30);
    });
  }
});

describe("the fixtures of release 0.3.0", () => {
  const fixtures = new Fixtures("0.3.0");

  for (const name of ["apps", "plugin"] as const) {
    it(`include a Deployment that depends on a Secret and its checksum in the ${name} stack`, () => {
      const text = JSON.stringify(fixtures.read(name).cluster["/registry/deployments/shop/photos"]?.["spec"]);
      assert.match(text, /"envFrom":\[\{"secretRef":\{"name":"photos"/);
      assert.match(text, /"annotations":\{"[^"]+":"[\da-f]{32}"/);
    });
  }

  for (const name of ["apps", "complete"] as const) {
    it(`include a role with its ownership record in the ${name} stack, which a destroy removes`, () => {
      const { store, expected } = fixtures.read(name);
      assert.match(JSON.stringify(store.roles), /cosi_record/);
      const withAccess = (inventory: readonly string[]) =>
        inventory.filter((line) => /^role .*buckets: \w/.test(line));
      assert.notDeepEqual(withAccess(expected.afterUp), []);
      assert.deepEqual(withAccess(expected.afterDestroy), []);
    });
  }

  it("expect a destroy to delete the taken buckets, and to retain the adopted one", () => {
    const { afterDestroy } = fixtures.read("apps").expected;
    assert.deepEqual(
      afterDestroy.filter((line) => line.startsWith("bucket ")),
      ["bucket adopted", "bucket backups"],
    );
  });
});

describe("the fixtures of release 0.4.0", () => {
  const fixtures = new Fixtures("0.4.0");
  const apps = fixtures.read("apps");

  for (const [type, names] of [
    ["AppDatabase", ["apps", "plugin"]],
    ["WorkloadAnchor", ["complete", "controller", "plugin"]],
  ] as const) {
    it(`include the type ${type}`, () => {
      for (const name of names) {
        const { resources } = fixtures.read(name).state.deployment;
        assert.ok(
          resources.some((each) => each.type.endsWith(`:${type}`)),
          name,
        );
      }
    });
  }

  it("include waiting keys in both modes", () => {
    assert.equal(waitingKeys(apps.state).length, 3);
    assert.equal(waitingKeys(fixtures.read("controller").state).length, 1);
  });

  it("include a notification", () => {
    assert.deepEqual(apps.store.settings?.["events"]?.notifications?.[0]?.Events, ["s3:ObjectCreated:*"]);
  });

  it("include each recorded policy", () => {
    const policyOf = (bucket: string) =>
      apps.store.buckets[bucket]?.find(({ Key }) => Key === "cosi-deletion-policy")?.Value;
    assert.deepEqual(["backups", "released", "unowned"].map(policyOf), ["Retain", "Released", "Inherited"]);
    assert.ok(apps.databases.some(({ sql }) => sql.includes('"policy":"Retain"')));
  });
});

describe("the fixtures of release 0.5.0", () => {
  const apps = new Fixtures("0.5.0").read("apps");
  const outputs = (end: string) =>
    apps.state.deployment.resources.find(({ urn }) => urn.endsWith(end))?.outputs;

  it("include Drivers with a Service and an administrator's Secret", () => {
    for (const [name, input] of [
      ["cluster-store", "s3"],
      ["cluster-server", "postgres"],
    ] as const) {
      const driver = outputs(`:Driver::${name}`);
      assert.equal(fieldAt(driver, input, "service", "namespace"), "kube-public");
      assert.equal(fieldAt(driver, input, "credentialsFromSecret", "namespace"), "kube-public");
    }
  });

  it("include a database's settings and its further logins", () => {
    assert.ok(apps.databases.some(({ sql }) => sql.includes("CONNECTION LIMIT 30")));
    assert.ok(outputs("cosi:index:AppDatabaseAccess::analyst")?.["roleName"]);
  });

  it("include an adopted Secret, which a destroy keeps", () => {
    assert.equal(outputs(":Secret::legacy")?.["adopted"], true);
    assert.deepEqual(
      apps.expected.afterDestroy.filter((line) => line.startsWith("/registry/secrets/")),
      ["/registry/secrets/shop/legacy"],
    );
  });
});

describe("the fixtures of release 0.6.0", () => {
  const fixtures = new Fixtures("0.6.0");
  const apps = fixtures.read("apps");

  it("include schemaVersion 2 for an adopted Secret and for a Driver with caFromSecret", () => {
    for (const end of [":Secret::legacy", ":Driver::cluster-store"]) {
      const resource = apps.state.deployment.resources.find(({ urn }) => urn.endsWith(end));
      assert.match(String(resource?.outputs?.["__recorded"]), /'schemaVersion':2/, end);
    }
  });

  it("include lineages in the state and in the records of both drivers", () => {
    const { state, store, databases } = fixtures.read("complete");
    assert.match(JSON.stringify(state), /"__lineageId"/);
    assert.match(JSON.stringify(store.users), /"cosi-lineage"/);
    assert.ok(databases.some(({ sql }) => sql.includes('"lineageId"')));
  });

  it("include the digests and the key's times on an adopted Secret", () => {
    const secret = apps.cluster["/registry/secrets/shop/legacy"];
    const annotation = (name: string) =>
      String(fieldAt(secret, "metadata", "annotations", `pulumi-cosi/${name}`));
    assert.match(annotation("adopted"), /"digests":/);
    for (const name of ["key-issued-at", "next-rotation", "written-at"])
      assert.match(annotation(name), /^\d{4}-.*Z$/, name);
  });
});

describe("the fixtures of release 0.7.0", () => {
  const apps = new Fixtures("0.7.0").read("apps");
  const outputs = (end: string) =>
    apps.state.deployment.resources.find(({ urn }) => urn.endsWith(end))?.outputs;

  it("include a Driver with a client certificate, whose key is secret", () => {
    const postgres = outputs(":Driver::certified")?.["postgres"];
    assert.match(String(fieldAt(postgres, "clientCertificate")), /BEGIN CERTIFICATE/);
    assert.match(String(fieldAt(postgres, "clientKey", "plaintext")), /BEGIN PRIVATE KEY/);
  });

  it("include an existing account that waits for Pods", () => {
    assert.equal(outputs(":BucketAccess::hosted")?.["waitForPods"], true);
  });

  it("include the times at which an adopted Secret's key was replaced", () => {
    const annotations = fieldAt(apps.cluster["/registry/secrets/shop/legacy"], "metadata", "annotations");
    for (const name of ["key-written-at", "own-keys-since"])
      assert.match(String(fieldAt(annotations, `pulumi-cosi/${name}`)), /^\d{4}-.*Z$/, name);
  });
});

describe("the fixtures of release 0.8.0", () => {
  const fixtures = new Fixtures("0.8.0");
  const apps = fixtures.read("apps");
  const outputs = (end: string, { state } = apps) =>
    state.deployment.resources.find(({ urn }) => urn.endsWith(end))?.outputs;
  const annotation = (secret: string, name: string) =>
    fieldAt(apps.cluster[`/registry/secrets/${secret}`], "metadata", "annotations", `pulumi-cosi/${name}`);

  it("include the former name of a renamed Secret", () => {
    assert.equal(outputs(":Secret::narrowed")?.["__formerSecrets"], "shop/wide");
    assert.equal(annotation("shop/narrowed", "former-secrets"), "shop/wide");
  });

  it("include the former name of a replaced bucket, which is retained", () => {
    const bucket = outputs(":Bucket::replaced");
    const retained = Object.keys(apps.store.buckets).filter(
      (name) => name.includes("replaced") && name !== bucket?.["bucketId"],
    );
    assert.equal(retained.length, 1);
    assert.deepEqual(Object.values(readRecord(bucket?.["__formerNames"])), retained);
  });

  it("include the time at which an existing account's key replaced another", () => {
    assert.match(String(outputs(":BucketAccess::hosted")?.["__adoptedAt"]), /^\d{4}-.*Z$/);
  });

  it("include the custom entries of a Secret, present and former", () => {
    assert.equal(outputs(":Secret::viewer")?.["__customEntries"], "S3_ENDPOINT_URL");
    assert.equal(annotation("stores/viewer", "custom-entries"), "BUCKET_PREFIX,S3_ENDPOINT_URL");
    assert.equal(outputs(":Secret::photos")?.["__customEntries"], "none");
    assert.equal(annotation("shop/photos", "custom-entries"), "none");
  });

  it("include a bucket that has moved without its ownership record", () => {
    assert.equal(outputs(":Bucket::moved")?.["__isCopy"], true);
    assert.deepEqual(apps.store.buckets["moved"], []);
  });

  it("include a change to Retain that the store has not recorded", () => {
    const interrupted = fixtures.read("interrupted");
    assert.equal(outputs(":Bucket::unrecorded", interrupted)?.["__policyUnrecorded"], true);
    assert.ok(interrupted.expected.preview.some((step) => /^update .*:Bucket::unrecorded$/.test(step)));
  });

  it("include a label from a transformation", () => {
    const bucketClass =
      fixtures.read("complete").cluster["/registry/objectstorage.k8s.io/bucketclasses/gold"];
    assert.equal(bucketClass?.metadata.labels?.["tier"], "hot");
  });
});

describe("the fixtures of release 0.9.0", () => {
  const fixtures = new Fixtures("0.9.0");

  for (const [stack, end, key, value] of [
    ["complete", ":Claim::replaced", "__recorded", /formerBuckets.*'name':'replaced-/],
    ["apps", ":BucketAccess::followed", "__formerStores", /address/],
    ["apps", ":Secret::elsewhere", "__clusterSettings", /^"[\da-f]{16}"$/],
    ["controller", ":Lookup::static", "servedBy", /^"s3\.pulumi-cosi\.dev"$/],
    ["controller", ":BucketAccess::media", "__grantedRights", /plaintext.*\{\}/],
    ["interrupted", ":Bucket::drifted", "__declaredRules", /expirationDays\W+30\b/],
  ] as const) {
    it(`include ${key} of ${end.slice(1)} in the ${stack} stack`, () => {
      const { resources } = fixtures.read(stack).state.deployment;
      assert.match(JSON.stringify(resources.find(({ urn }) => urn.endsWith(end))?.outputs?.[key]), value);
    });
  }

  it("include a restored login that is linked to the stable role of an earlier lineage", () => {
    const records = JSON.stringify(fixtures.read("apps").databases);
    assert.match(records, /roleKey\W+restored-/);
    assert.match(records, /takenBy\W+restored-/);
  });
});

describe("the fixtures of release 0.10.0", () => {
  const { state } = new Fixtures("0.10.0").read("apps");
  const outputsOf = (end: string) =>
    state.deployment.resources.find(({ urn }) => urn.endsWith(end))?.outputs ?? {};

  it("include a bucket that was confirmed without its record", () => {
    assert.equal(outputsOf(":Bucket::confirmed")["__isConfirmed"], true);
  });
});

describe("the fixtures of release 0.11.0", () => {
  const fixtures = new Fixtures("0.11.0");
  const apps = fixtures.read("apps");
  const resource = (end: string, { state } = apps) =>
    state.deployment.resources.find(({ urn }) => urn.endsWith(end));

  it("include an alias that matches no resource", () => {
    assert.deepEqual(resource(":Bucket::aliased")?.inputs?.["__unusedAliases"], [
      "pulumi-nodejs:dynamic/cosi:Bucket::never-deployed",
    ]);
  });

  it("include a setting that a failed update may have written", () => {
    const bucket = resource(":Bucket::drifted", fixtures.read("interrupted"));
    assert.deepEqual(bucket?.outputs?.["__uncertainSettings"], ["lifecycleRules"]);
  });

  it("include the family of a login, and the heirs of an unrestricted and a restricted login", () => {
    const records = apps.databases.map(({ sql }) => sql).join("\n");
    assert.match(records, /"kind":"account".*"family":"\w+"/);
    assert.match(records, /"kind":"heir".*"of":"tenant-.*"family":"\w+","lineageId":"[\w.]+"\}/);
    assert.match(records, /"kind":"heir".*"of":"restricted-.*"restricted":true/);
  });

  it("include a Deployment that uses a Secret with a prefix", () => {
    const spec = JSON.stringify(apps.cluster["/registry/deployments/shop/catalog"]?.["spec"]);
    assert.match(spec, /"prefix":"CATALOG_","secretRef":\{"name":"catalog"\}/);
  });
});

describe("the fixtures of release 0.12.0", () => {
  const fixtures = new Fixtures("0.12.0");
  const [apps, complete] = [fixtures.read("apps"), fixtures.read("complete")];
  const resource = (end: string, { state } = apps) =>
    state.deployment.resources.find(({ urn }) => urn.endsWith(end));

  it("include a bucket that was left on purpose, and one that was declared late", () => {
    assert.match(
      JSON.stringify(resource(":Bucket::replaced")?.inputs?.["__dataMoves"]),
      /"left":\["replaced-/,
    );
    assert.deepEqual(resource(":Bucket::late")?.inputs?.["__dataMoves"], { isLate: true });
  });

  it("include a former adoption", () => {
    const adoptions = resource(":Bucket::adopter")?.outputs?.["__formerAdoptions"];
    assert.match(JSON.stringify(adoptions), /"id":"left","owners":\["/);
  });

  it("include a policy that is recorded at the limit of tags, and a database that its logins own", () => {
    assert.match(JSON.stringify(apps.store.buckets["tagged"]), /"Value":"cosi-deletion-policy=Retain"/);
    assert.match(apps.databases.map(({ sql }) => sql).join("\n"), /"ownsDatabase":"true"/);
  });

  it("include the policy of a claim's class, and the class of its former bucket", () => {
    const claim = resource(":Claim::replaced", complete);
    assert.equal(claim?.inputs?.["__classPolicy"], "Retain");
    assert.match(String(claim.outputs?.["__recorded"]), /'formerBuckets':\[\{'className':'retained'/);
  });

  it("include the API server's time of a granted key, and a second key of an ObjectBucketClaim", () => {
    const access = resource(":BucketAccess::uploads-reader", complete);
    assert.match(String(access?.outputs?.["__adoptedAt"]), /^\d{4}-/);
  });

  it("include a parameter with an unknown outcome, and the key that a failed grant was to replace", () => {
    const interrupted = fixtures.read("interrupted");
    const bucket = resource(":Bucket::unsettled", interrupted);
    assert.deepEqual(bucket?.outputs?.["__unsettledKeys"], ["bucketLifecycle"]);
    assert.match(JSON.stringify(resource("/cosi:BucketAccess::not-granted", interrupted)), /replacedLogin/);
  });
});

describe("the fixtures of release 0.13.0", () => {
  const fixtures = new Fixtures("0.13.0");
  const stacks = { histories: fixtures.read("histories"), moved: fixtures.read("moved") };
  const { histories, moved } = stacks;
  const resource = (end: string, { state } = histories) =>
    state.deployment.resources.find(({ urn }) => urn.endsWith(end)) ?? assert.fail(end);
  /** The last record of the role with this kind and name. */
  const recordOf = (start: string, statements = histories.databases) =>
    statements.findLast(({ sql }) => sql.startsWith("COMMENT") && sql.includes(start))?.sql ?? "";
  const served = /'schemaVersion':3,'servedVersion':'objectstorage.k8s.io\/v1alpha2'/;

  for (const [stack, end, key, value] of [
    ["histories", ":ClaimBinding::resumed", "__resumedId", /^"\S+"$/],
    ["histories", ":Claim::resumed-uploads", "__resumedId", /^"uploads-/],
    ["histories", ":ClaimBinding::switched", "__recorded", /'formerBuckets':.*'inputs':'','name':'first'/],
    ["histories", ":Secret::resumed-uploads", "restartWorkloads", /^false$/],
    ["histories", ":Bucket::recreated", "__recreatedAt", /^"\d{4}-/],
    ["histories", ":Bucket::expiring", "__addedSettings", /lifecycleRules.*"digests":\[".*"owner":"\w+"/],
    [
      "histories",
      ":Secret::team",
      "__recorded",
      /'apiServer':\{'address':.*'authority':.*'kind':.*'stackId':/,
    ],
    ["histories", ":Deployment::wiki", "__existingRole", /^"wiki"$/],
    ["histories", ":Secret::wiki", "__existingRole", /"formerRoles":\["former"\].*"role":"wiki"/],
    ["histories", ":Deployment::taken", "takeOwnershipFrom", /^"a{32}"$/],
    ["histories", ":Bucket::newer", "__recorded", /'schemaVersion':3/],
    ["histories", ":BucketAccess::newer", "__waitingTerms", /contract\W+cosi\.v1alpha2/],
    ["histories", ":BucketAccess::vendor", "__grantedWith", /^"cosi\.v1alpha2"$/],
    ["histories", ":BucketAccess::vendor", "credentials", /addressingStyle\W+virtual.*certificateAuthority/],
    ["moved", ":BucketClaim::videos", "__recorded", served],
    ["moved", "controller:BucketAccess::plain", "__recorded", served],
    ["moved", "controller:BucketAccess::videos", "storeBucketName", /^"bc-/],
    ["moved", "controller:BucketAccess::plain", "__movedTo", /^"[\da-f-]{36}"$/],
    ["moved", "controller:BucketClaim::logs", "__isMoving", /^true$/],
    ["moved", ":NameGuard::declared", "__told", /"terms":"[\w-]{6}"/],
  ] as const) {
    it(`include ${key} of ${end.replace(/^\w*:/, "")} in the ${stack} stack`, () => {
      assert.match(JSON.stringify(resource(end, stacks[stack]).outputs?.[key]), value);
    });
  }

  it("include the data that a replacement has discarded, and the provider of a namespace", () => {
    assert.match(
      JSON.stringify(resource(":Bucket::discarding").inputs?.["__dataMoves"]),
      /"discarded":\["disc/,
    );
    assert.match(JSON.stringify(resource(":Secret::team").inputs), /namespaceProviderId\W+[\da-f-]{36}/);
  });

  it("include the resource and the time of a release, in the records of both drivers", () => {
    const tags = JSON.stringify(histories.store.buckets["released"]);
    assert.match(tags, /"cosi-released-at","Value":"\d{4}-.*"cosi-resource","Value":"[\da-f]{32}"/);
    assert.match(recordOf('"deployment":"released"'), /"resource":"[\da-f]{32}","releasedAt":"\d{4}-/);
  });

  it("include a database that was taken over", () => {
    assert.match(
      recordOf('"kind":"deployment","driver":"postgres.pulumi-cosi.dev","deployment":"taken"'),
      /"owner":"(?!a{32})/,
    );
  });

  it("include logins of an existing database, one of which has not passed its checks", () => {
    const { existing } = fixtures.read("drivers");
    assert.match(recordOf('"existingRole":"wiki"'), /"fromRole":\["\w+","\w+"\]/);
    assert.match(recordOf('"account":"unchecked"', existing), /"isTrial":true/);
  });

  it("include a skipped scheduled rotation, whose account has the name of the earlier generation", () => {
    const { name, accountId } = resource(":BucketAccess::skipped").outputs ?? {};
    const user = histories.store.users[String(accountId)];
    assert.ok(user !== undefined && !String(accountId).includes(String(name)), String(accountId));
  });

  it("include the label of a restart", () => {
    const template = fieldAt(histories.cluster["/registry/deployments/shop/chart"], "spec", "template");
    assert.ok(fieldAt(template, "metadata", "labels", "pulumi-cosi/restarted-at"));
  });

  it("include a failure that an interrupted rotation has noted", () => {
    const secret = fixtures.read("interrupted").cluster["/registry/secrets/shop/not-revoked"];
    assert.match(
      secret?.metadata.annotations?.["pulumi-cosi/pending-failure"] ?? "",
      /"OldKeyInUse".*"held"/,
    );
  });

  it("include moved objects, a key from before the move that waits, and a sidecar's records", () => {
    for (const key of ["bucketclaims/shop/logs", "bucketaccesses/shop/plain"]) {
      const { annotations } = moved.cluster[`/registry/objectstorage.k8s.io/${key}`]?.metadata ?? {};
      assert.match(annotations?.["pulumi-cosi/moved-from"] ?? "", /^[\da-f-]{36}$/);
    }
    assert.equal(waitingKeys(moved.state).length, 1);
    const records = JSON.stringify(fixtures.read("drivers").sidecar);
    assert.match(records, /"cosi-parameters","Value":"emptyOnDelete=true".*"cosi-account","Value":"ba-web"/);
    assert.doesNotMatch(records, /cosi-owner/);
  });
});
