import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { ClaimUserRole } from "../../../components/objectbucket/claim-user-role";
import { StorageClass, type StorageClassArgs } from "../../../components/objectbucket/storage-class";
import { isRecord } from "../../../provider/util/values";
import { errorWith } from "../../support/errors";
import {
  classProgram,
  custom,
  driverName,
  dynamic,
  makeDriver,
  run,
  untyped,
  waitsFor,
  warnings,
  type ClassOptions,
} from "./mocks";

/** The class object's fields, excluding those common to all objects. */
async function fieldsOf(args: Partial<StorageClassArgs>): Promise<Record<string, unknown>> {
  const { result } = await classProgram(args);
  const common = ["metadata", "apiVersion", "kind"];
  return Object.fromEntries(
    Object.entries(custom(result, "StorageClass").inputs).filter(([field]) => !common.includes(field)),
  );
}

const own = `cosi.objectbucket.io/${driverName}`;

describe("a StorageClass of object buckets", () => {
  it("is a storage.k8s.io/v1 object with a provisioner and an explicit Retain policy [OBC-032] [OBC-036]", async () => {
    const { result } = await classProgram({ labels: { team: "shop" }, annotations: { note: "x" } });
    const { apiVersion, kind, metadata, ...fields } = custom(result, "StorageClass").inputs;
    assert.deepEqual([apiVersion, kind], ["storage.k8s.io/v1", "StorageClass"]);
    assert.deepEqual(fields, { provisioner: own, reclaimPolicy: "Retain" });
    const { name, labels, annotations } = metadata as Record<string, Record<string, string>>;
    assert.deepEqual([name, labels], ["gold", { team: "shop" }]);
    assert.equal(annotations?.["note"], "x");
    assert.equal(annotations["pulumi-cosi/owner"], "organization/shop/test");
    assert.equal(annotations["pulumi-cosi/stack-id"], "stack-id");
    assert.deepEqual(dynamic(result, "NameGuard").inputs["kind"], {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      plural: "storageclasses",
    });
    assert.ok(waitsFor(result, "StorageClass", "gold").includes("NameGuard::gold"));
    assert.deepEqual(warnings(result), []);
  });

  it("has the given policy and parameters, including unrecognized ones [OBC-032] [OBC-033]", async () => {
    const parameters = { objectStore: "a", tier: "hot", endpoint: "h:80", region: "eu-1", bucketName: "" };
    assert.deepEqual(await fieldsOf({ reclaimPolicy: "Delete", parameters }), {
      provisioner: own,
      reclaimPolicy: "Delete",
      parameters,
    });
    assert.deepEqual(await fieldsOf({ reclaimPolicy: "Retain", parameters: { bucketName: "archive" } }), {
      provisioner: own,
      reclaimPolicy: "Retain",
      parameters: { bucketName: "archive" },
    });
  });

  it("uses a Rook operator provisioner if it has no driver [OBC-035]", async () => {
    const cases: [Partial<StorageClassArgs>, string][] = [
      [{}, "rook-ceph.ceph.rook.io/bucket"],
      [{ operatorNamespace: "rook-ceph-system" }, "rook-ceph-system.ceph.rook.io/bucket"],
      [{ operatorNamespace: pulumi.output("later") }, "later.ceph.rook.io/bucket"],
      [{ provisioner: "ceph.rook.io/bucket" }, "ceph.rook.io/bucket"],
      [{ provisioner: "prefix.ceph.rook.io/bucket" }, "prefix.ceph.rook.io/bucket"],
      [{ provisioner: "noobaa.noobaa.io/obc" }, "noobaa.noobaa.io/obc"],
      [{ provisioner: "ceph.rook.io/object" }, "ceph.rook.io/object"],
      [{ provisioner: "ceph.rook.io/object-provisioner" }, "ceph.rook.io/object-provisioner"],
    ];
    for (const [args, provisioner] of cases) {
      const { result, storageClass } = await classProgram(args, { driver: "none" });
      assert.equal(custom(result, "StorageClass").inputs["provisioner"], provisioner);
      assert.equal(storageClass.driver, undefined);
      const expected = provisioner.includes("/object") ? 1 : 0;
      assert.equal(warnings(result).length, expected, provisioner);
    }
  });

  it("warns about a provisioner from the design that no released operator serves [OBC-035]", async () => {
    const { result } = await classProgram({ provisioner: "ceph.rook.io/object" });
    assert.deepEqual(warnings(result), [
      'provisioner "ceph.rook.io/object" appears in Rook\'s design document, but no released operator serves it. ' +
        'Rook uses "<operator namespace>.ceph.rook.io/bucket".',
    ]);
    assert.deepEqual(dynamic(result, "NameGuard").inputs["warnings"], warnings(result));
  });

  it("combines an operator's provisioner with a driver if the program allows it [OBC-036]", async () => {
    const given = { provisioner: "rook-ceph.ceph.rook.io/bucket", allowOperatorProvisioner: true };
    assert.equal((await fieldsOf(given))["provisioner"], given.provisioner);
  });

  it("is deleted and replaced only when its provisioner, parameters or policy change [OBC-039]", async () => {
    const { options } = await classProgram({ parameters: { tier: "hot" } });
    const trigger: unknown = options.get("StorageClass")?.replacementTrigger;
    assert.ok(isRecord(trigger));
    assert.deepEqual(Object.keys(trigger).sort(), ["parameters", "provisioner", "reclaimPolicy"]);
    assert.equal(options.get("StorageClass")?.deleteBeforeReplace, true);
  });

  it("passes values to claims without depending on another resource's outputs [OBC-039]", async () => {
    const seen: unknown[] = [];
    const result = await run(() => {
      const parameters = { key: pulumi.secret("s3cr3t"), bucketName: "archive" };
      const shared = new StorageClass("shared", { driver: makeDriver(), name: "archive", parameters });
      pulumi.output(shared.copy()).apply((copy) => seen.push(copy));
      new k8s.core.v1.ConfigMap("named", { data: { name: shared.className } });
      new k8s.core.v1.ConfigMap("copied", { data: { copy: pulumi.jsonStringify(shared.copy()) } });
    });
    const copied = { key: "s3cr3t", bucketName: "archive" };
    assert.deepEqual(seen, [
      { name: "archive", reclaimPolicy: "Retain", parameters: copied, secretParameters: true },
    ]);
    assert.deepEqual(waitsFor(result, "ConfigMap", "named"), []);
    assert.deepEqual(waitsFor(result, "ConfigMap", "copied"), []);
  });

  it("has no secret parameters where none is secret", async () => {
    const { storageClass } = await classProgram({ parameters: { tier: "hot" } });
    const copy = await new Promise((resolve) => pulumi.output(storageClass.copy()).apply(resolve));
    assert.deepEqual(copy, {
      name: "gold",
      reclaimPolicy: "Retain",
      parameters: { tier: "hot" },
      secretParameters: undefined,
    });
  });

  it("allows two additionalConfig keys unless given a list, and does not write the list [OBC-079]", async () => {
    const plain = await classProgram();
    assert.deepEqual(plain.storageClass.allowedAdditionalConfig, ["maxObjects", "maxSize"]);
    const { result, storageClass } = await classProgram({ allowedAdditionalConfig: ["bucketPolicy"] });
    assert.deepEqual(storageClass.allowedAdditionalConfig, ["bucketPolicy"]);
    assert.ok(!JSON.stringify(custom(result, "StorageClass").inputs).includes("bucketPolicy"));
    const none = await classProgram({ allowedAdditionalConfig: [] });
    assert.deepEqual(none.storageClass.allowedAdditionalConfig, []);
  });

  const policies = '"Retain", "Delete"';
  type Refusal = [what: string, args: Partial<StorageClassArgs>, message: RegExp, options?: ClassOptions];
  const rejected: Refusal[] = [
    [
      "the policy Recycle [OBC-030]",
      { reclaimPolicy: "Recycle" },
      new RegExp(`StorageClass gold: reclaimPolicy is "Recycle".*${policies}`),
    ],
    [
      "a policy that turns out to be of no kind [OBC-030]",
      { reclaimPolicy: pulumi.output("delete") },
      new RegExp(`StorageClass gold: reclaimPolicy is "delete".*${policies}`),
    ],
    [
      "retainPolicy [OBC-032]",
      untyped({ retainPolicy: "Delete" }),
      /StorageClass gold: retainPolicy .*not a known.*"reclaimPolicy"/,
    ],
    [
      "Delete for a bucket that was there before",
      { reclaimPolicy: "Delete", parameters: { bucketName: "archive" } },
      /StorageClass gold: reclaimPolicy is "Delete".*parameters\.bucketName/,
    ],
    [
      "two object stores [OBC-034]",
      { parameters: { objectStore: "a", objectStoreName: "b" } },
      /StorageClass gold: parameters objectStore and objectStoreName/,
    ],
    [
      "quotas of an owner [OBC-119]",
      { parameters: { bucketOwner: "alice", maxSize: pulumi.output("2G") } },
      /StorageClass gold: parameters .*bucketOwner and maxSize/,
    ],
    [
      "a parameter that is no text",
      { parameters: untyped({ size: 3 }) },
      /StorageClass gold: parameters .*not a string.*"size"/,
    ],
    [
      "a provisioner that the API server does not take [OBC-035]",
      { provisioner: "S3 of Example" },
      /StorageClass gold: provisioner is "S3 of Example".*<domain>/,
    ],
    [
      "the provisioner of Rook's operator beside a driver [OBC-036]",
      { provisioner: "rook-ceph.ceph.rook.io/bucket" },
      /StorageClass gold: provisioner is "rook-ceph.ceph.rook.io\/bucket".*Rook operator/,
    ],
    [
      "that of NooBaa's operator, told later [OBC-036]",
      { provisioner: pulumi.output("noobaa.io/obc") },
      /StorageClass gold: provisioner is "noobaa.io\/obc".*NooBaa operator/,
    ],
    [
      "an empty provisioner",
      { provisioner: "" },
      /\[InvalidArgument\] .*StorageClass gold: provisioner is empty.* "cosi\.objectbucket\.io\/store"/,
    ],
    [
      "a driver whose name makes no provisioner",
      {},
      /StorageClass gold: provisioner is "cosi\.objectbucket\.io\/S3 of Example".*<domain>/,
      { driver: { contract: "cosi-2020-02", driverName: "S3 of Example" } },
    ],
    [
      "an operator's namespace beside a driver",
      { operatorNamespace: "rook-ceph" },
      /\[InvalidArgument\] .*StorageClass gold: operatorNamespace and driver .*both set/,
    ],
    [
      "an operator's namespace beside a provisioner",
      { operatorNamespace: "rook-ceph", provisioner: "noobaa.noobaa.io/obc" },
      /\[InvalidArgument\] .*StorageClass gold: operatorNamespace and provisioner .*both set/,
      { driver: "none" },
    ],
    [
      "an operator's namespace that is none",
      { operatorNamespace: "Rook" },
      /StorageClass gold: operatorNamespace is "Rook": .*DNS label/,
      { driver: "none" },
    ],
    [
      "keys that are no list [OBC-079]",
      { allowedAdditionalConfig: untyped("bucketPolicy") },
      /\[InvalidArgument\] .*StorageClass gold: allowedAdditionalConfig is "bucketPolicy".*list/,
    ],
    [
      "a key that is no text [OBC-079]",
      { allowedAdditionalConfig: untyped([3]) },
      /\[InvalidArgument\] .*StorageClass gold: allowedAdditionalConfig is \[3\].*list/,
    ],
    [
      "viewers that are no list",
      { viewers: untyped({ kind: "Group", name: "shop" }) },
      /\[InvalidArgument\] .*StorageClass gold: viewers is {"kind":"Group","name":"shop"}.*list/,
    ],
    [
      "a viewer of no kind",
      { viewers: [{ kind: "Team", name: "shop" }] },
      /\[InvalidArgument\] .*StorageClass gold: viewers\[0\]\.kind is "Team".* "User", "Group", "ServiceAccount"/,
    ],
    [
      "a viewer without name",
      { viewers: [{ kind: "User", name: pulumi.output("") }] },
      /\[InvalidArgument\] .*StorageClass gold: viewers\[0\]\.name is empty.* User/,
    ],
    [
      "a service account without namespace",
      { viewers: [{ kind: "ServiceAccount", name: "web" }] },
      /StorageClass gold: viewers\[0\]\.namespace is missing/,
    ],
    [
      "a group with a namespace",
      { viewers: [{ kind: "Group", name: "shop", namespace: "shop" }] },
      /\[InvalidArgument\] .*StorageClass gold: viewers\[0\]\.namespace is "shop".*Group/,
    ],
  ];
  for (const [what, args, message, driver] of rejected) {
    it(`is rejected in a preview with ${what}`, async () => {
      await assert.rejects(
        classProgram(args, { preview: true, ...driver }),
        errorWith("InvalidArgument", message),
      );
    });
  }

  it("creates roles only if it has viewers [OBC-038]", async () => {
    const { result } = await classProgram({
      name: "fast",
      labels: { team: "shop" },
      viewers: [
        { kind: "Group", name: "shop" },
        { kind: "ServiceAccount", name: pulumi.output("web"), namespace: "shop" },
      ],
    });
    const name = "fast-storageclass-viewers";
    const role = custom(result, "ClusterRole").inputs;
    const group = { apiGroups: ["storage.k8s.io"], resources: ["storageclasses"] };
    assert.deepEqual(role["rules"], [
      { ...group, resourceNames: ["fast"], verbs: ["get"] },
      { ...group, verbs: ["list"] },
    ]);
    const binding = custom(result, "ClusterRoleBinding").inputs;
    const apiGroup = "rbac.authorization.k8s.io";
    assert.deepEqual(binding["roleRef"], { apiGroup, kind: "ClusterRole", name });
    assert.deepEqual(binding["subjects"], [
      { kind: "Group", name: "shop", apiGroup },
      { kind: "ServiceAccount", name: "web", namespace: "shop" },
    ]);
    for (const { apiVersion, metadata } of [role, binding]) {
      const { name: found, labels, annotations } = metadata as Record<string, Record<string, string>>;
      assert.deepEqual([apiVersion, found, labels], [`${apiGroup}/v1`, name, { team: "shop" }]);
      assert.equal(annotations?.["pulumi-cosi/owner"], "organization/shop/test");
    }
    // Each object has its own guard, so an unrelated role with the same name stops the run.
    for (const object of ["ClusterRole", "ClusterRoleBinding"]) {
      const logicalName = object === "ClusterRole" ? "gold-viewers" : "gold-viewers-binding";
      assert.ok(waitsFor(result, object, logicalName).includes(`NameGuard::${logicalName}`), object);
      const { kind } = dynamic(result, "NameGuard", logicalName).inputs as { kind: { kind: string } };
      assert.equal(kind.kind, object);
    }
    for (const viewers of [undefined, []]) {
      const { registered } = (await classProgram(viewers === undefined ? {} : { viewers })).result;
      assert.ok(!registered.some(({ type }) => type.includes("rbac")));
    }
  });
});

describe("the role of users who claim buckets", () => {
  const subjects = [{ kind: "Group", name: "shop" }];

  it("is limited to claims in their namespace [OBC-038]", async () => {
    const result = await run(() => {
      const role = new ClaimUserRole("users", { namespace: "shop", subjects });
      new k8s.core.v1.ConfigMap("named", { data: { role: role.roleName, namespace: role.namespace } });
    });
    const { rules, metadata } = custom(result, "Role").inputs;
    assert.deepEqual(rules, [
      {
        apiGroups: ["objectbucket.io"],
        resources: ["objectbucketclaims"],
        verbs: ["create", "delete", "get", "list", "patch", "update", "watch"],
      },
    ]);
    const { namespace, name } = metadata as { namespace: string; name: string };
    assert.deepEqual([namespace, name], ["shop", "users"]);
    const binding = custom(result, "RoleBinding").inputs as { metadata: object; roleRef: { name: string } };
    assert.equal(Reflect.get(binding.metadata, "namespace"), "shop");
    assert.equal(binding.roleRef.name, "users");
    assert.deepEqual(custom(result, "ConfigMap").inputs["data"], { role: "users", namespace: "shop" });
  });

  const rejected: [what: string, args: object, message: RegExp][] = [
    ["no namespace", { subjects }, /ClaimUserRole users: namespace is missing/],
    ["no subjects", { namespace: "shop" }, /ClaimUserRole users: subjects is missing/],
    [
      "an empty list",
      { namespace: "shop", subjects: [] },
      /\[InvalidArgument\] .*users: subjects is \[\].*at least one/,
    ],
    ["a namespace that is none", { namespace: "Shop", subjects }, /users: namespace is "Shop".*DNS label/],
  ];
  for (const [what, args, message] of rejected) {
    it(`is rejected in a preview with ${what}`, async () => {
      const program = () => {
        new ClaimUserRole("users", untyped(args));
      };
      await assert.rejects(run(program, { preview: true }), errorWith("InvalidArgument", message));
    });
  }
});
