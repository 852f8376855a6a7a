import assert from "node:assert/strict";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import { Lifecycle } from "../../support/lifecycle";
import { beginRun, inCurrentRun } from "../../support/run";
import { secretProvider } from "../../support/providers";

const load: (file: string) => unknown = createRequire(__filename);
const root = path.join(__dirname, "../../../provider");

/** Resources without an owner, or owned by a Kubernetes object through its UID. */
const withoutStack = [
  "resources/kubernetes/config-map.ts",
  "resources/kubernetes/lookup.ts",
  "resources/kubernetes/secret.ts",
  "resources/kubernetes/workload-anchor.ts",
  "models/objectbucket/adopted-claim.ts",
];

/** Every resource that manages Kubernetes objects, by file. */
function providerFiles(): string[] {
  return ["resources/kubernetes", "models"]
    .flatMap((folder) =>
      fs.readdirSync(path.join(root, folder), { recursive: true }).map((file) => `${folder}/${String(file)}`),
    )
    .filter((file) => file.endsWith(".ts"))
    .filter((file) => fs.readFileSync(path.join(root, file), "utf8").includes("export const provider "))
    .filter((file) => !withoutStack.includes(file))
    .sort();
}

const reference = { namespace: "shop", name: "photos", uid: "uid-1" };

/** The properties that any of these resources reads in a diff. */
const recorded = {
  ...reference,
  kubernetes: {},
  resource: "photos",
  model: "cosi.io/v1alpha1",
  kind: { apiVersion: "v1", kind: "Secret", plural: "secrets" },
  owner: "organization/shop/before",
  claim: reference,
  request: reference,
  bucket: reference,
  access: reference,
  accessRequest: reference,
  object: reference,
  protocolFields: { bucketName: "photos-1" },
  created: [],
  adopt: false,
};

describe("the diff of a resource that records its owning stack", () => {
  beforeEach(beginRun);

  for (const file of providerFiles()) {
    it(`is a single update after a stack rename: ${file}`, async () => {
      const loaded: unknown = load(path.join(root, file));
      assert.ok(typeof loaded === "object" && loaded !== null && "createProvider" in loaded);
      const lifecycle = new Lifecycle(
        inCurrentRun(loaded.createProvider as Parameters<typeof inCurrentRun>[0]),
      );
      const id = "shop/photos/uid-1/new/bucket-1";
      // In a Secret, `owner` is the name for the ownerReference.
      const key = file === "resources/kubernetes/app-secret.ts" ? "stack" : "owner";
      const model = file.includes("/deployment/") ? "deployment-v1alpha1:platform.plural.sh" : recorded.model;
      const before = { ...recorded, model, [key]: recorded.owner };
      const renamed = { ...before, [key]: "organization/shop/after" };
      const planned = await lifecycle.diff(before, renamed, id);
      assert.deepEqual([planned.changes, planned.replaces], [true, []]);
      assert.equal((await lifecycle.diff(renamed, renamed, id)).changes, false);
    });
  }

  it("also updates a Secret, unless its older state has no stack name", async () => {
    const secret = new Lifecycle(secretProvider);
    const { owner: before, ...rest } = recorded;
    const inputs = { ...rest, owner: { apiVersion: "v1", kind: "Pod", name: "rw", uid: "uid-2" }, data: {} };
    const named = { ...inputs, stack: before };
    const renamed = { ...inputs, stack: "organization/shop/after" };
    assert.equal((await secret.diff(named, renamed, "shop/photos")).changes, true);
    assert.equal((await secret.diff(named, named, "shop/photos")).changes, false);
    for (const earlier of [inputs, { ...inputs, stack: null }])
      assert.equal((await secret.diff(earlier, named, "shop/photos")).changes, false);
  });
});
