import assert from "node:assert/strict";
import filesystem, * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { mock } from "node:test";
import { dump } from "js-yaml";
import { runCommandLine } from "../../../cli/commands";
import type { ImportedClaim } from "../../../cli/import-claims/claims";
import { programText, writeProject } from "../../../cli/import-claims/project";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import { isRecord, readRecord } from "../../../provider/util/values";
import {
  listOf,
  obcOf,
  obOf,
  rookClaim,
  secretOf,
  type RookClaim,
} from "../../support/models/objectbucket/rook-claim";

const endpoint = "unix:///run/cosi/cosi.sock";
const albums: RookClaim = { ...rookClaim, name: "albums", uid: "8f14e45f-ceea-467e-bd4d-2a3f3c1d9a02" };

/** Copies an object and overrides some fields. */
function changed(object: KubernetesObject, changes: Record<string, object>): KubernetesObject {
  const merged = Object.entries(changes).map(([key, value]) => {
    const before = object[key];
    return [key, { ...(isRecord(before) ? before : {}), ...value }] as const;
  });
  return { ...object, ...Object.fromEntries(merged) };
}

function storageClass(name: string, store: string): KubernetesObject {
  return {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name },
    provisioner: "rook-ceph.ceph.rook.io/bucket",
    reclaimPolicy: "Delete",
    parameters: { objectStoreName: store, objectStoreNamespace: "rook-ceph" },
  };
}

describe("pulumi-cosi import-claims", () => {
  let folder: string;
  let out: string;

  beforeEach(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "import-claims-"));
    out = path.join(folder, "program");
  });
  afterEach(() => {
    mock.restoreAll();
    fs.rmSync(folder, { recursive: true, force: true });
  });

  /** Runs the command with optional standard input. */
  async function run(args: readonly string[], input?: string) {
    let output = "";
    let err = "";
    const code = await runCommandLine(["import-claims", ...args], {
      out: (text) => (output += text),
      err: (text) => (err += text),
      input: input === undefined ? undefined : () => Promise.resolve(input),
      interactive: false,
      environment: {},
      interrupt: new AbortController().signal,
    });
    return { code, out: output, err };
  }
  const imported = (objects: readonly KubernetesObject[], ...more: readonly string[]) =>
    run(["--endpoint", endpoint, "--out", out, ...more], listOf(objects));
  const file = (name: string, text: string): string => {
    const where = path.join(folder, name);
    fs.writeFileSync(where, text);
    return where;
  };
  const written = (): { driver: unknown; claims: readonly Record<string, unknown>[] } =>
    JSON.parse(fs.readFileSync(path.join(out, "claims.json"), "utf8")) as ReturnType<typeof written>;

  it("declares a bound claim without the fields added by kubectl and the operator", async () => {
    const { code, out: output, err } = await imported([obcOf(rookClaim)]);
    assert.deepEqual([code, err], [0, ""]);
    assert.match(output, /^1 claim in .*program; written: claims\.json, index\.ts, Pulumi\.yaml/);
    assert.deepEqual(written(), {
      driver: { endpoint },
      claims: [
        {
          resource: "shop-photos",
          namespace: "shop",
          name: "photos",
          storageClassName: "rook-ceph-bucket",
          bucketName: rookClaim.bucketName,
          additionalConfig: { maxObjects: "1000" },
          labels: { team: "web" },
          annotations: { "example.com/note": "ours" },
          keySets: ["rook"],
        },
      ],
    });
  });

  it("treats every null field like an absent one", async () => {
    const objects = [obcOf(rookClaim), obOf(rookClaim), storageClass("rook-ceph-bucket", "store")];
    const optional = ["annotations", "labels", "finalizers", "deletionTimestamp", "ownerReferences"];
    const pathsIn = (value: unknown): string[][] =>
      Object.entries(isRecord(value) ? value : {}).flatMap(([key, field]) => [
        [key],
        ...pathsIn(field).map((rest) => [key, ...rest]),
      ]);
    const withField = (value: unknown, [key, ...rest]: string[], field: unknown): unknown =>
      key === undefined
        ? field
        : { ...readRecord(value), [key]: withField(readRecord(value)[key], rest, field) };
    for (const object of objects) {
      for (const fieldPath of [...pathsIn(object), ...optional.map((key) => ["metadata", key])]) {
        const resultWith = async (field: null | undefined) => {
          fs.rmSync(out, { recursive: true, force: true });
          const items = objects.map((item) => (item === object ? withField(item, fieldPath, field) : item));
          const result = await run(["--endpoint", endpoint, "--out", out], JSON.stringify({ items }));
          return { ...result, claims: fs.existsSync(out) ? written() : undefined };
        };
        assert.deepEqual(await resultWith(null), await resultWith(undefined), fieldPath.join("."));
      }
    }
  });

  it("imports a YAML claim with an empty annotations key", async () => {
    const claim = dump(changed(obcOf(rookClaim), { metadata: { annotations: null } }));
    const text = claim.replace("annotations: null", "annotations:");
    const { code, err } = await run(["--endpoint", endpoint, "--out", out], text);
    assert.deepEqual([code, err], [0, ""]);
    assert.deepEqual(
      written().claims.map(({ name, annotations }) => [name, annotations]),
      [["photos", undefined]],
    );
  });

  it("omits absent fields and a null additionalConfig", async () => {
    const plain = {
      ...changed(obcOf(rookClaim), { spec: {} }),
      metadata: { name: "photos", namespace: "shop" },
    };
    await imported([changed(plain, { spec: { additionalConfig: null } })]);
    const [claim = {}] = written().claims;
    assert.deepEqual(Object.keys(claim).sort(), [
      "bucketName",
      "keySets",
      "name",
      "namespace",
      "resource",
      "storageClassName",
    ]);
  });

  it("writes a valid npm and Pulumi project with supported dependency versions", async () => {
    await imported([obcOf(rookClaim)]);
    assert.equal(fs.readFileSync(path.join(out, "index.ts"), "utf8"), programText);
    assert.match(fs.readFileSync(path.join(out, "Pulumi.yaml"), "utf8"), /^name: [\w-]+\nruntime: nodejs\n/);
    const ours = JSON.parse(
      fs.readFileSync(path.join(__dirname, "..", "..", "..", "package.json"), "utf8"),
    ) as {
      version: string;
      dependencies: Record<string, string>;
      devDependencies: Record<string, string>;
    };
    const manifest = JSON.parse(fs.readFileSync(path.join(out, "package.json"), "utf8")) as typeof ours;
    assert.equal(manifest.dependencies["pulumi-cosi"], `file:pulumi-cosi-${ours.version}.tgz`);
    assert.equal(manifest.dependencies["@pulumi/pulumi"], ours.dependencies["@pulumi/pulumi"]);
    assert.equal(manifest.devDependencies["typescript"], ours.devDependencies["typescript"]);
    assert.ok(!Object.values({ ...manifest.dependencies, ...manifest.devDependencies }).includes("*"));
    const { compilerOptions } = JSON.parse(
      fs.readFileSync(path.join(out, "tsconfig.json"), "utf8"),
    ) as Record<string, Record<string, unknown>>;
    assert.equal(compilerOptions?.["strict"], true);
  });

  it("imports ObjectBucketClaims, BucketClaims and their accesses in controller mode", async () => {
    const namespace = "shop";
    const cosi = (kind: string, name: string, spec: object, status = {}) => ({
      apiVersion: "objectstorage.k8s.io/v1alpha1",
      kind,
      metadata: { namespace, name },
      spec,
      status,
    });
    const claim = { bucketClassName: "gold", protocols: ["S3"] };
    const access = { bucketAccessClassName: "keys", credentialsSecretName: "creds" };
    const { code, err } = await run(
      ["--mode", "controller", "--out", out],
      listOf([
        obcOf(rookClaim),
        cosi("BucketClaim", "logs", claim, { bucketReady: true }),
        cosi("BucketClaim", "pending", claim),
        cosi(
          "BucketAccess",
          "rw",
          { ...access, bucketClaimName: "logs", protocol: "" },
          { accessGranted: true },
        ),
      ]),
    );
    assert.deepEqual([code, err], [1, "left out: BucketClaim shop/pending is not ready\n"]);
    const { claims, ...rest } = written();
    assert.deepEqual(
      claims.map(({ name, keySets }) => [name, keySets]),
      [["photos", undefined]],
    );
    const accesses = [{ resource: "shop.rw", namespace, name: "rw", ...access }];
    assert.deepEqual(rest, {
      bucketClaims: [{ resource: "shop.logs", namespace, name: "logs", ...claim, accesses }],
    });
  });

  const projectOf = (where: string): string =>
    /^name: (.+)\n/.exec(fs.readFileSync(path.join(where, "Pulumi.yaml"), "utf8"))?.[1] ?? "";

  it("gives each folder its own project, so that they share no stack", async () => {
    const folders = ["hot/claims", "cold/claims", "archive"].map((name) => path.join(folder, name));
    for (const [index, where] of folders.entries()) {
      const claims = listOf([obcOf(index === 0 ? rookClaim : albums)]);
      const { out: output } = await run(["--endpoint", endpoint, "--out", where], claims);
      const name = projectOf(where);
      assert.ok(output.includes(`The project is ${name}. `) && output.includes(`${name}/prod:`), output);
      const manifest = fs.readFileSync(path.join(where, "package.json"), "utf8");
      assert.equal((JSON.parse(manifest) as { name: string }).name, name);
    }
    const names = folders.map(projectOf);
    assert.match(names.join(" "), /^claims-[0-9a-f]{8} claims-[0-9a-f]{8} archive-[0-9a-f]{8}$/);
    assert.equal(new Set(names).size, 3);
  });

  it("distinguishes programs generated at the same path from different claims, as in two CI jobs", async () => {
    await imported([obcOf(rookClaim)]);
    const first = projectOf(out);
    fs.rmSync(out, { recursive: true });
    await imported([obcOf(albums)]);
    assert.notEqual(projectOf(out), first);
    fs.rmSync(out, { recursive: true });
    await imported([obcOf(rookClaim)]);
    assert.equal(projectOf(out), first);
  });

  for (const name of ["Größe & Co", ".hidden", "日本", "x".repeat(120)]) {
    it(`derives a valid npm and Pulumi name from the folder ${name.slice(0, 10)}`, async () => {
      const where = path.join(folder, name);
      await run(["--endpoint", endpoint, "--out", where], listOf([obcOf(rookClaim)]));
      assert.match(projectOf(where), /^[a-z0-9][a-z0-9-]{0,60}-[0-9a-f]{8}$/);
    });
  }

  /** Returns a folder's contents by name. Subfolders map to `undefined`. */
  const contents = (where: string): Record<string, string | undefined> =>
    Object.fromEntries(
      fs.readdirSync(where, { withFileTypes: true }).map((entry) => {
        const text = entry.isFile() ? fs.readFileSync(path.join(where, entry.name), "utf8") : undefined;
        return [entry.name, text];
      }),
    );
  const inOut = (name: string, text: string): void => {
    fs.mkdirSync(out, { recursive: true });
    fs.writeFileSync(path.join(out, name), text);
  };

  it("accepts its own existing files with any line endings, and does not rewrite them", async () => {
    await imported([obcOf(rookClaim)]);
    const before = contents(out);
    for (const name of ["claims.json", "package.json"]) fs.rmSync(path.join(out, name));
    const windows = programText.replaceAll("\n", "\r\n");
    inOut("index.ts", windows);
    const { code, out: output } = await imported([obcOf(rookClaim)]);
    assert.equal(code, 0);
    assert.match(output, /written: claims\.json, package\.json$/m);
    assert.deepEqual(contents(out), { ...before, "index.ts": windows });
  });

  it("accepts a folder whose files do not affect what Pulumi runs", async () => {
    fs.mkdirSync(path.join(out, "node_modules", "ts-node"), { recursive: true });
    fs.mkdirSync(path.join(out, ".git"));
    const others = ["package-lock.json", ".gitignore", "README.md", "Pulumi.prod.yaml", "myindex.js"];
    for (const name of others) inOut(name, "as it was\n");
    assert.equal((await imported([obcOf(rookClaim)])).code, 0);
    const after = contents(out);
    assert.deepEqual(
      others.map((name) => after[name]),
      others.map(() => "as it was\n"),
    );
  });

  it("never overwrites a claim list", async () => {
    await imported([obcOf(rookClaim)]);
    const before = contents(out);
    const again = await imported([obcOf(albums)]);
    assert.deepEqual([again.code, again.out], [3, ""]);
    assert.match(again.err, /claims\.json already exists.*another folder/);
    assert.deepEqual(contents(out), before);
  });

  const nodejs = "name: shop\nruntime: nodejs\n";
  const others: readonly [string, Record<string, string>][] = [
    ["program", { "index.ts": "// mine\n" }],
    ["program in JavaScript", { "index.js": "" }],
    ["program that is a module", { "index.mjs": "" }],
    ["project", { "Pulumi.yaml": nodejs }],
    [
      "project that speaks of nodejs in a comment",
      { "Pulumi.yaml": "name: a\n# runtime: nodejs\nruntime: go\n" },
    ],
    ["project by another ending", { "Pulumi.yml": nodejs }],
    ["project in JSON", { "Pulumi.json": '{"name":"shop","runtime":"nodejs"}' }],
    ["project in small letters", { "pulumi.yaml": nodejs }],
    ["package of npm init", { "package.json": '{"name":"shop","main":"index.js"}' }],
    ["package with exports", { "package.json": '{"exports":"./a.js","dependencies":{"left-pad":"1"}}' }],
    ["set of compiler options", { "tsconfig.json": "{}" }],
    ["package and program", { "index.cjs": "", "package.json": "{}" }],
  ];
  for (const [what, files] of others) {
    const names = Object.keys(files).join(" and ");
    it(`writes nothing into a folder with another ${what}, and names ${names}`, async () => {
      for (const [name, text] of Object.entries({ ...files, "README.md": "" })) inOut(name, text);
      const { code, out: output, err } = await imported([obcOf(rookClaim)]);
      assert.deepEqual([code, output], [3, ""]);
      assert.ok(err.includes(`${out} has ${names} from another project`), err);
      assert.match(err, /--out/);
      assert.deepEqual(contents(out), { ...files, "README.md": "" });
    });
  }

  it("writes no list into a project generated for other claims, which its stack may manage", async () => {
    await imported([obcOf(rookClaim)]);
    fs.rmSync(path.join(out, "claims.json"));
    const before = contents(out);
    const { code, err } = await imported([obcOf(albums)]);
    assert.equal(code, 3);
    assert.ok(err.includes(`${out} has Pulumi.yaml and package.json from another project`), err);
    assert.deepEqual(contents(out), before);
  });

  it("does not mistake a link or folder for a generated file", async () => {
    const equal = file("equal.ts", programText);
    for (const put of [
      () => {
        fs.symlinkSync(equal, path.join(out, "index.ts"));
      },
      () => {
        fs.symlinkSync(path.join(folder, "nowhere"), path.join(out, "index.ts"));
      },
      () => {
        fs.mkdirSync(path.join(out, "index.ts"));
      },
    ]) {
      fs.rmSync(out, { recursive: true, force: true });
      fs.mkdirSync(out);
      put();
      const { code, err } = await imported([obcOf(rookClaim)]);
      assert.equal(code, 3);
      assert.ok(err.includes(`${out} has index.ts from another project`), err);
      assert.deepEqual(contents(out), { "index.ts": undefined });
    }
    assert.equal(fs.existsSync(path.join(folder, "nowhere")), false);
  });

  /** Runs a callback after the folder check, just before a file is written. */
  function beforeWriting(name: string, happen: (part: string) => void): void {
    const { writeFileSync } = filesystem;
    const mocked = mock.method(filesystem, "writeFileSync", (...args: Parameters<typeof writeFileSync>) => {
      const [part] = args;
      if (typeof part === "string" && path.basename(part).includes(name)) {
        mocked.mock.restore();
        happen(part);
      }
      writeFileSync(...args);
    });
  }

  it("tolerates leftovers of a run that was killed while writing", async () => {
    const left: string[] = [];
    for (const name of ["index.ts", "Pulumi.yaml", "claims.json"]) {
      beforeWriting(name, (part) => left.push(path.basename(part)));
      await imported([obcOf(rookClaim)]);
      fs.rmSync(out, { recursive: true });
    }
    assert.equal(new Set(left).size, 3);
    for (const name of left) inOut(name, "a part");
    assert.equal((await imported([obcOf(rookClaim)])).code, 0);
  });

  it("fails one of two concurrent runs into a folder and keeps the other's program intact", async () => {
    await imported([obcOf(albums)]);
    const others = written().claims as unknown as readonly ImportedClaim[];
    const before = contents(out);
    fs.rmSync(out, { recursive: true });
    beforeWriting("index.ts", () => writeProject(out, { endpoint }, others));
    const { code, out: output, err } = await imported([obcOf(rookClaim)]);
    assert.deepEqual([code, output], [3, ""]);
    assert.match(err, /index\.ts .*another process.*separate folder/);
    assert.deepEqual(contents(out), before);
  });

  for (const name of ["index.ts", "Pulumi.yaml", "package.json", "tsconfig.json", "claims.json"]) {
    it(`preserves ${name} if it appears after the folder check`, async () => {
      const where = path.join(out, name);
      beforeWriting(name, () => {
        fs.writeFileSync(where, "theirs");
      });
      const { code, out: output, err } = await imported([obcOf(rookClaim)]);
      assert.deepEqual([code, output], [3, ""]);
      assert.ok(err.includes(`${where} was created by another process`), err);
      const { [name]: after, ...rest } = contents(out);
      assert.equal(after, "theirs");
      assert.ok(!("claims.json" in rest));
    });
  }

  it("neither follows nor replaces a link that appears after the folder check", async () => {
    const [nowhere, link] = [path.join(folder, "nowhere"), path.join(out, "claims.json")];
    beforeWriting("claims.json", () => {
      fs.symlinkSync(nowhere, link);
    });
    assert.equal((await imported([obcOf(rookClaim)])).code, 3);
    assert.deepEqual([fs.readlinkSync(link), fs.existsSync(nowhere)], [nowhere, false]);
  });

  it("leaves no partial file on a full disk, and writes the list last so that it can be rerun", async () => {
    await imported([obcOf(rookClaim)]);
    const before = contents(out);
    for (const name of ["index.ts", "tsconfig.json", "claims.json"]) {
      fs.rmSync(out, { recursive: true });
      beforeWriting(name, (part) => {
        fs.writeFileSync(part, "a part");
        throw new Error("ENOSPC: no space left on device");
      });
      const full = await imported([obcOf(rookClaim)]);
      assert.equal(full.code, 3);
      assert.match(full.err, /cannot be written .*program: ENOSPC/);
      const whole = Object.entries(before).filter(([known]) => known in contents(out));
      assert.deepEqual(contents(out), Object.fromEntries(whole));
      assert.ok(!("claims.json" in contents(out)));
      assert.equal((await imported([obcOf(rookClaim)])).code, 0);
      assert.deepEqual(contents(out), before);
    }
  });

  it("deduplicates identical claims and rejects different ones with the same name", async () => {
    const all = listOf([obcOf(rookClaim), obOf(rookClaim), storageClass("rook-ceph-bucket", "my-store")]);
    const list = file("all.json", all);
    const { code, out: output } = await run([
      ...[list, "--object-buckets", list, "--storage-classes", list],
      ...["--endpoint", endpoint, "--out", out],
    ]);
    assert.equal(code, 0);
    assert.match(output, /^1 claim in /);
    assert.deepEqual(
      written().claims.map(({ resource }) => resource),
      ["shop-photos"],
    );
    fs.rmSync(out, { recursive: true });
    const twice = await imported([obcOf(rookClaim), obcOf({ ...rookClaim, bucketName: "another" })]);
    assert.deepEqual([twice.code, twice.out], [3, ""]);
    assert.match(twice.err, /ObjectBucketClaim shop\/photos .*twice.*different content/);
  });

  it("gives claims unique names regardless of their order", async () => {
    const claims = [
      { ...rookClaim, namespace: "a-b", name: "c" },
      { ...rookClaim, namespace: "a", name: "b-c" },
      { ...rookClaim, namespace: "a", name: "d" },
    ].map(obcOf);
    await imported(claims);
    const names = written().claims.map(({ resource }) => resource);
    assert.deepEqual(names, ["a-b-c-4e84717d", "a-b-c-b88f83c8", "a-d"]);
    fs.rmSync(out, { recursive: true });
    await imported([...claims].reverse());
    assert.deepEqual(
      written().claims.map(({ resource }) => resource),
      [...names].reverse(),
    );
  });

  const bound = obcOf(albums);
  const { deletionTimestamp } = { deletionTimestamp: "2026-01-01T00:00:00Z" };
  const unfit: readonly [string, KubernetesObject, RegExp][] = [
    ["is pending", changed(bound, { status: { phase: "Pending" } }), /has the phase "Pending"/],
    ["has no phase", changed(bound, { status: { phase: "" } }), /has no phase/],
    ["names no bucket", changed(bound, { spec: { bucketName: "" } }), /names no bucket/],
    ["names no class", changed(bound, { spec: { storageClassName: "" } }), /names no StorageClass/],
    ["has no ObjectBucket", changed(bound, { spec: { objectBucketName: "" } }), /names no ObjectBucket/],
    [
      "has an ObjectBucket of another name",
      changed(bound, { spec: { objectBucketName: "mine" } }),
      /has the ObjectBucket mine, expected obc-shop-albums or obc-shop-albums-[0-9a-f]{8}/,
    ],
    ["is being deleted", changed(bound, { metadata: { deletionTimestamp } }), /is being deleted since 2026/],
    [
      "belongs to a stack",
      changed(bound, { metadata: { annotations: { "pulumi-cosi/owner": "organization/shop/dev" } } }),
      /already belongs to the stack organization\/shop\/dev/,
    ],
  ];
  for (const [what, claim, text] of unfit) {
    it(`skips and reports a claim that ${what}, and imports the others`, async () => {
      const { code, out: output, err } = await imported([claim, obcOf(rookClaim)]);
      assert.equal(code, 1);
      assert.match(err, /^left out: ObjectBucketClaim shop\/albums .*\n$/);
      assert.match(err, text);
      assert.match(output, /^1 claim in .*, 1 left out/);
      assert.deepEqual(
        written().claims.map(({ name }) => name),
        ["photos"],
      );
    });
  }

  it("writes nothing if no claim can be imported", async () => {
    const { code, out: output, err } = await imported([changed(bound, { status: { phase: "Failed" } })]);
    assert.deepEqual([code, output, fs.existsSync(out)], [1, "", false]);
    assert.match(err, /^left out: /);
  });

  it("accepts a hashed ObjectBucket name, as the component does", async () => {
    const objectBucketName = "obc-shop-photos-250de6b9";
    const { code } = await imported([changed(obcOf(rookClaim), { spec: { objectBucketName } })]);
    assert.equal(code, 0);
    assert.equal(written().claims[0]?.["objectBucketNaming"], "hashed");
  });

  it("checks ObjectBuckets listed in a separate file or with the claims", async () => {
    const stranger = { ...albums, uid: "8f14e45f-ceea-467e-bd4d-2a3f3c1d9a09" };
    const buckets = [obOf(rookClaim), obOf(stranger)];
    const logs = { ...rookClaim, name: "logs" };
    const claims = [rookClaim, albums, logs].map(obcOf);
    const expected = [
      "left out: ObjectBucketClaim shop/albums has the ObjectBucket obc-shop-albums, whose spec.claimRef does not have the UID of this claim",
      "left out: ObjectBucketClaim shop/logs has no ObjectBucket: obc-shop-logs is not in the list",
      "",
    ].join("\n");
    const apart = await imported(claims, "--object-buckets", file("ob.json", listOf(buckets)));
    assert.deepEqual([apart.code, apart.err], [1, expected]);
    fs.rmSync(out, { recursive: true });
    const together = await imported([...buckets, ...claims]);
    assert.deepEqual([together.code, together.err], [1, expected]);
    fs.rmSync(out, { recursive: true });
    const none = await imported(claims, "--object-buckets", file("none.json", listOf([])));
    assert.equal(none.err.match(/is not in the list/g)?.length, 3);
  });

  const goingSince = "2026-01-01T00:00:00Z";
  const unfitBuckets: readonly [string, Record<string, object>, RegExp][] = [
    ["is being deleted", { metadata: { deletionTimestamp: goingSince } }, /terminating since 2026-01-01/],
    ["is released", { status: { phase: "Released" } }, /phase "Released" instead of Bound/],
    [
      "is of another bucket",
      { spec: { endpoint: { bucketName: "another" } } },
      /bucket "another", but the claim names "photos-3b1c/,
    ],
  ];
  for (const [what, changes, text] of unfitBuckets) {
    it(`skips a claim whose ObjectBucket ${what}`, async () => {
      const { code, err } = await imported([obcOf(rookClaim), changed(obOf(rookClaim), changes)]);
      assert.equal(code, 1);
      assert.match(err.trimEnd(), text);
      assert.match(
        err,
        /^left out: ObjectBucketClaim shop\/photos has the ObjectBucket obc-shop-photos, which/,
      );
    });
  }

  it("reports which objects were not provided for checking", async () => {
    const { out: claimsAlone } = await imported([obcOf(rookClaim)]);
    assert.match(claimsAlone, /^Not checked, .*: ObjectBuckets, StorageClasses\.$/m);
    fs.rmSync(out, { recursive: true });
    const all = [obcOf(rookClaim), obOf(rookClaim), storageClass("rook-ceph-bucket", "my-store")];
    assert.doesNotMatch((await imported(all)).out, /Not checked/);
  });

  it("warns of a class that cannot provision buckets, and imports its claims", async () => {
    const strange = { ...storageClass("rook-ceph-bucket", "my-store"), reclaimPolicy: "Recycle" };
    const { code, err } = await imported([obcOf(rookClaim), strange]);
    assert.equal(code, 0);
    assert.match(err, /^warning: StorageClass .*rook-ceph-bucket.* reclaimPolicy "Recycle"/);
  });

  const whole = listOf([obcOf(rookClaim)]);
  const unreadable: readonly [string, string, RegExp][] = [
    ["nothing", " \n", /the input is empty.* kubectl get/],
    ["a list that is cut off", whole.slice(0, 200), /not JSON.*truncated after 200 .*kubectl get/],
    [
      "two lists in a row",
      `${whole}\n${whole}`,
      /not JSON: unexpected content at character \d+.*kubectl get/,
    ],
    ["YAML without objects", "apiVersion: v1\nkind: List\n", /input .*not a Kubernetes object/],
    ["invalid YAML", "kind: List\napiVersion: a: b\n", /not JSON or YAML.* line 2\./],
    ["a YAML alias", "a: &apiVersion []\nb: *apiVersion\n", /YAML alias at line 2/],
    [
      "a truncated YAML list",
      dump({ apiVersion: "v1", items: [obcOf(rookClaim)] }),
      /the input is truncated/,
    ],
    [
      "a stray YAML document",
      `${dump(obcOf(rookClaim))}---\nerror: timeout\n`,
      /document 2 .*not a Kubernetes object/,
    ],
    ["another JSON", '{"a":1}', /input .*not a Kubernetes object.*kubectl get/],
  ];
  for (const [what, input, text] of unreadable) {
    it(`explains how to handle ${what}`, async () => {
      const { code, out: output, err } = await run(["--endpoint", endpoint, "--out", out], input);
      assert.deepEqual([code, output], [3, ""]);
      assert.match(err, text);
      assert.ok(!err.includes("apiVersion"), err);
    });
  }

  const listed = [obcOf(rookClaim), obOf(rookClaim), obcOf(albums), obOf(albums)];
  const yamlList = (objects: readonly KubernetesObject[]) => dump(JSON.parse(listOf(objects)));
  for (const [form, yaml] of Object.entries({
    "a YAML list": yamlList(listed),
    "one YAML document per object": `# backup\n---\n${listed.map((object) => `${dump(object)}---\n`).join("")}`,
    "overlapping YAML documents": [
      yamlList(listed.slice(0, 2)),
      dump(listed[0]),
      yamlList(listed.slice(2)),
    ].join("---\n"),
  })) {
    it(`imports the same claims from ${form} as from JSON`, async () => {
      await imported(listed);
      const expected = written();
      assert.equal(expected.claims.length, 2);
      fs.rmSync(out, { recursive: true });
      const { code, err } = await run(["--endpoint", endpoint, "--out", out], yaml);
      assert.deepEqual([code, err], [0, ""]);
      assert.deepEqual(written(), expected);
    });
  }

  it("rejects an incomplete claim instead of skipping it", async () => {
    const { code, err } = await imported([
      obcOf(albums),
      { kind: "ObjectBucketClaim", metadata: { name: "a" } },
    ]);
    assert.equal(code, 3);
    assert.match(err, /item 2 .*ObjectBucketClaim without apiVersion/);
  });

  it("warns of an unquoted number, and escapes control characters", async () => {
    const { err } = await imported([
      changed(obcOf(rookClaim), { spec: { additionalConfig: { "max\u001b": 1000 } } }),
    ]);
    assert.match(err, /shop\/photos: additionalConfig\.max\\u\{1b\} is not a string/);
  });

  it("reads a file that begins with a byte order mark", async () => {
    const { code } = await run([file("bom.json", `\ufeff${whole}`), "--endpoint", endpoint, "--out", out]);
    assert.equal(code, 0);
  });

  it("warns of missing classes and of classes that need more than one driver", async () => {
    const other: RookClaim = { ...albums, storageClassName: "archive" };
    const gone: RookClaim = { ...albums, name: "old", storageClassName: "gone" };
    const classes = listOf([storageClass("rook-ceph-bucket", "my-store"), storageClass("archive", "cold")]);
    const args = ["--storage-classes", file("sc.json", classes)];
    const { code, err } = await imported([rookClaim, other, gone].map(obcOf), ...args);
    assert.equal(code, 0);
    assert.match(err, /^warning: StorageClass gone is not in the list/m);
    assert.match(err, /^warning: .*StorageClasses archive.*rook-ceph-bucket .*2 object stores/m);
    fs.rmSync(out, { recursive: true });
    const one = await imported([rookClaim, other].map(obcOf), ...args, "--class", "archive");
    assert.deepEqual([one.code, one.err], [0, ""]);
    assert.deepEqual(
      written().claims.map(({ name }) => name),
      ["albums"],
    );
  });

  it("warns only of classes that their operator would recreate", async () => {
    const provisioned = (name: string, provisioner: string): KubernetesObject => ({
      ...storageClass(name, "my-store"),
      provisioner,
    });
    const nooBaa = "openshift-storage.noobaa.io/obc";
    for (const [name, provisioner, isMadeAgain] of [
      ["openshift-storage.noobaa.io", nooBaa, true],
      ["own-of-noobaa", nooBaa, false],
      ["ocs-storagecluster-ceph-rgw", "openshift-storage.ceph.rook.io/bucket", true],
      ["rook-ceph-bucket", "rook-ceph.ceph.rook.io/bucket", false],
    ] as const) {
      fs.rmSync(out, { recursive: true, force: true });
      const claim = obcOf({ ...rookClaim, storageClassName: name });
      const { code, err } = await imported([claim, provisioned(name, provisioner)]);
      assert.equal(code, 0);
      const expected = new RegExp(
        `^warning: StorageClass ${name} is recreated by its operator.*own first`,
        "m",
      );
      assert.equal(expected.test(err), isMadeAgain, `${name}: ${err}`);
    }
  });

  it("prints no content of a listed Secret or of unparsable input", async () => {
    const { code, out: output, err } = await imported([secretOf(rookClaim), obcOf(rookClaim)]);
    assert.equal(code, 0);
    const texts = fs.readdirSync(out).map((name) => fs.readFileSync(path.join(out, name), "utf8"));
    const secret = Buffer.from(rookClaim.secretAccessKey).toString("base64");
    for (const text of [output, err, ...texts]) {
      assert.ok(!text.includes(secret) && !text.includes(rookClaim.secretAccessKey), text);
    }
    const wrong = await run(
      ["--endpoint", endpoint, "--out", path.join(folder, "other")],
      rookClaim.secretAccessKey,
    );
    assert.deepEqual([wrong.code, wrong.out], [3, ""]);
    assert.match(wrong.err, /input .*not a Kubernetes object/);
    assert.ok(!wrong.err.includes(rookClaim.secretAccessKey.slice(0, 5)));
  });

  it("reads a file, and a single claim", async () => {
    const claim = file("claim.json", JSON.stringify(obcOf(rookClaim)));
    const { code } = await run([claim, "--endpoint", endpoint, "--out", out]);
    assert.equal(code, 0);
    assert.equal(written().claims.length, 1);
  });

  it("sets the driver name, and TLS for a network endpoint", async () => {
    await imported([obcOf(rookClaim)], "--driver-name", "ceph.example.com");
    assert.deepEqual(written().driver, { endpoint, driverName: "ceph.example.com" });
    fs.rmSync(out, { recursive: true });
    const network = "dns:///cosi.example.com:8443";
    await run(["--endpoint", network, "--out", out], listOf([obcOf(rookClaim)]));
    assert.deepEqual(written().driver, { endpoint: network, tls: {} });
  });

  it("writes the bundled driver for a store's address, and names its variables", async () => {
    const result = await run(["--endpoint", "https://s3.example.com:8443/", "--out", out], whole);
    assert.deepEqual(written().driver, {
      s3: { endpoint: "https://s3.example.com:8443", credentialsFromEnv: "STORE" },
    });
    assert.match(result.out, /Set STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY/);
  });

  it("keeps a line break in a claim's fields from starting a line of output", async () => {
    const forged = "x\nleft out: forged";
    const { err } = await imported([
      changed(obcOf(rookClaim), { spec: { objectBucketName: forged } }),
      changed(obcOf(albums), { spec: { additionalConfig: { [forged]: 1 } } }),
    ]);
    assert.match(err, /^warning: .*x\\u\{a\}left out: forged.*\nleft out: .*x\\u\{a\}left out: forged.*\n$/);
  });

  const wrong: readonly [string, readonly string[], string | undefined, number, RegExp][] = [
    ["no driver", ["--out", "x"], "{}", 2, /--endpoint is required.* store's address.* https:.* unix:/],
    [
      "a store's address with a password, without printing it",
      ["--endpoint", "https://admin:hush@s3.example.com", "--out", "x"],
      "{}",
      2,
      /^(?!.*hush).*must be a URL of the form/s,
    ],
    [
      "a driver name with a store's address",
      ["--endpoint", "https://s3.example.com", "--driver-name", "ceph", "--out", "x"],
      "{}",
      2,
      /--driver-name cannot be used/,
    ],
    ["an unknown mode", ["--mode", "auto", "--out", "x"], "{}", 2, /--mode is "auto"/],
    [
      "a driver in controller mode",
      ["--mode", "controller", "--endpoint", endpoint, "--out", "x"],
      "{}",
      2,
      /--endpoint .*--mode controller/,
    ],
    ["no folder", ["--endpoint", endpoint], "{}", 2, /--out is required/],
    ["an endpoint of another form", ["--endpoint", "tcp://127.0.0.1:1", "--out", "x"], "{}", 2, /not a UNIX/],
    [
      "two files",
      ["a.json", "b.json", "--endpoint", endpoint, "--out", "x"],
      "{}",
      2,
      /"b\.json" is a second/,
    ],
    ["an unknown option", ["--nope"], "{}", 2, /--nope/],
    ["no input", ["--endpoint", endpoint, "--out", "x"], undefined, 2, /No input.*kubectl get obc/],
    ["no such file", ["/no/such.json", "--endpoint", endpoint, "--out", "x"], undefined, 3, /cannot be read/],
    ["no claim", ["--endpoint", endpoint, "--out", "x"], '{"items":[]}', 3, /no ObjectBucketClaim/],
  ];
  for (const [what, args, input, code, text] of wrong) {
    it(`rejects ${what}`, async () => {
      const result = await run(args, input);
      assert.deepEqual([result.code, result.out], [code, ""]);
      assert.match(result.err, text);
    });
  }

  it("reports an unwritable path", async () => {
    const { code, err } = await run(
      ["--endpoint", endpoint, "--out", path.join(file("plain", ""), "below")],
      listOf([obcOf(rookClaim)]),
    );
    assert.equal(code, 3);
    assert.match(err, /cannot be written .*below: ENOTDIR/);
  });

  it("prints help", async () => {
    const { code, out: output } = await run(["--help"]);
    assert.equal(code, 0);
    for (const option of ["--endpoint", "--out", "--class", "--object-buckets", "--storage-classes"]) {
      assert.ok(output.includes(option), option);
    }
  });
});
