import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isUnknown } from "@pulumi/pulumi/output";
import * as cosi20200708 from "../../../components/cosi20200708";
import { fieldManagerOf } from "../../support/programs/components/field-manager";
import {
  custom,
  dynamic,
  greenfield,
  makeDriver,
  provisioner,
  revealed,
  run,
  uids,
  waitsFor,
  type Program,
  type Run,
} from "./mocks";

const credentials = { accessKeyID: "AKIA", accessSecretKey: "s3cr3t", region: "driver-1" };

function specOf(result: Run, kind: string): unknown {
  return custom(result, kind).inputs["spec"];
}

/** The fields of a class object. */
function topLevel({ inputs }: { inputs: Record<string, unknown> }): Record<string, unknown> {
  const common = ["metadata", "apiVersion", "kind"];
  return Object.fromEntries(Object.entries(inputs).filter(([field]) => !common.includes(field)));
}

/** Short type names of a component's children. */
function childrenOf({ placed }: Run, component: string): string[] {
  return placed
    .filter(({ parent }) => parent === component)
    .map(({ type }) => type.slice(type.lastIndexOf(":") + 1))
    .sort();
}

describe("the 2020-07-08 components", () => {
  it("write classes with top-level fields and explicit defaults", async () => {
    const result = await greenfield();
    assert.deepEqual(topLevel(custom(result, "BucketClass")), {
      provisioner,
      protocol: "s3",
      isDefaultBucketClass: false,
      anonymousAccessMode: "private",
      releasePolicy: "Retain",
    });
    assert.deepEqual(topLevel(custom(result, "BucketAccessClass")), { provisioner, protocol: "s3" });
    assert.equal(custom(result, "BucketClass").inputs["apiVersion"], "cosi.io/v1alpha1");
  });

  it("omit the empty parameters of an access class, so that its last one can be removed", async () => {
    const result = await greenfield({ accessClass: { parameters: {} } });
    assert.deepEqual(topLevel(custom(result, "BucketAccessClass")), { provisioner, protocol: "s3" });
  });

  it("write class arguments in the proposal's format", async () => {
    const result = await greenfield({
      bucketClass: {
        protocol: "S3",
        anonymousAccessMode: "publicRead",
        additionalPermittedNamespaces: [{ name: "team-b" }, { name: "team-c", uid: "u" }],
        releasePolicy: "Delete",
        parameters: { tier: "hot" },
      },
      accessClass: { policyActions: { allow: ["*"], deny: [] }, parameters: { quota: "1" } },
    });
    assert.deepEqual(topLevel(custom(result, "BucketClass")), {
      provisioner,
      protocol: "s3",
      isDefaultBucketClass: false,
      anonymousAccessMode: "ro",
      additionalPermittedNamespaces: [{ name: "team-b" }, { name: "team-c", uid: "u" }],
      releasePolicy: "Delete",
      parameters: { tier: "hot" },
    });
    assert.deepEqual(topLevel(custom(result, "BucketAccessClass")), {
      provisioner,
      protocol: "s3",
      policyActions: { allow: ["*"] },
      parameters: { quota: "1" },
    });
  });

  it("register the resources of a request and an access as their children", async () => {
    const result = await greenfield();
    assert.deepEqual(childrenOf(result, "cosi:cosi20200708:BucketRequest::photos"), [
      "Bucket",
      "BucketRequest",
      "NameGuard",
      "RequestBinding",
    ]);
    assert.deepEqual(childrenOf(result, "cosi:cosi20200708:BucketAccessRequest::web"), [
      "AccessRequestBinding",
      "BucketAccess",
      "BucketAccessRequest",
      "BucketBinding",
      "NameGuard",
      "Secret",
      "Secret",
      "WorkloadAnchor",
    ]);
  });

  it("write requests as declared and fill in the Bucket of an access", async () => {
    const result = await greenfield({ request: { bucketPrefix: "photos-", secretName: "keys" } });
    assert.deepEqual(specOf(result, "BucketRequest"), {
      protocol: "s3",
      bucketPrefix: "photos-",
      bucketClassName: "gold",
      secretName: "keys",
    });
    assert.deepEqual(specOf(result, "BucketAccessRequest"), {
      accessSecretName: "photos-creds",
      bucketInstance: "bucket-photos-shop",
      bucketAccessClassName: "writers",
    });
  });

  it("use a fixed field manager only for BucketAccessRequest, whose fields are mutually exclusive", async () => {
    const result = await greenfield();
    assert.equal(fieldManagerOf(custom(result, "BucketAccessRequest")), "pulumi-cosi-program");
    assert.equal(fieldManagerOf(custom(result, "BucketRequest")), undefined);
  });

  it("create a bucket named by prefix and request UID, with the class's settings", async () => {
    const result = await greenfield({
      bucketClass: { releasePolicy: "Delete", anonymousAccessMode: "wo", parameters: { tier: "hot" } },
      request: { bucketPrefix: "photos-", protectData: false, deleteTimeoutSeconds: 20, secretName: "keys" },
    });
    const { name, protocol, parameters, deletionPolicy, anonymousAccess, ...rest } = dynamic(
      result,
      "Bucket",
    ).inputs;
    assert.deepEqual(
      { name, protocol, parameters, deletionPolicy, anonymousAccess },
      {
        name: `photos-${uids.request}`,
        protocol: "S3",
        parameters: { tier: "hot" },
        deletionPolicy: "Delete",
        anonymousAccess: "wo",
      },
    );
    assert.deepEqual([rest["protectData"], rest["deleteTimeoutSeconds"]], [false, 20]);
    const { bucket, claim, secretName } = rest["objects"] as Record<string, unknown>;
    assert.deepEqual(bucket, { name: "bucket-photos-shop", uid: "" });
    assert.deepEqual(claim, { namespace: "shop", name: "photos", uid: uids.request });
    assert.equal(secretName, "keys");
  });

  it("grant the class's permissions to an account named after the BucketAccess", async () => {
    const result = await greenfield({
      accessClass: { policyActions: { allow: ["read"], deny: ["delete"] }, parameters: { quota: "1" } },
    });
    const inputs = dynamic(result, "BucketAccess").inputs;
    assert.equal(inputs["name"], "bucketaccess-web-shop");
    assert.equal(inputs["authenticationType"], "Key");
    assert.deepEqual(inputs["policyActions"], { allow: ["read"], deny: ["delete"] });
    assert.deepEqual(inputs["parameters"], { quota: "1" });
    assert.equal("serviceAccount" in inputs, false);
    const { account, access, secretName } = inputs["objects"] as Record<string, unknown>;
    assert.deepEqual(account, { name: "bucketaccess-web-shop", uid: uids.access });
    assert.deepEqual(access, { namespace: "shop", name: "web", uid: uids.accessRequest });
    assert.equal(secretName, "photos-creds");
  });

  it("write identical provisioner and workload Secrets, each with its own owner", async () => {
    const result = await greenfield({ access: { secretLabels: { app: "shop" } } });
    const source = dynamic(result, "Secret", "web-source").inputs;
    const copy = dynamic(result, "Secret", "web").inputs;
    assert.deepEqual(
      [source["namespace"], source["name"], source["owner"]],
      [
        "stores",
        "bucketaccess-web-shop",
        {
          apiVersion: "cosi.io/v1alpha1",
          kind: "BucketAccess",
          name: "bucketaccess-web-shop",
          uid: uids.access,
        },
      ],
    );
    assert.deepEqual(
      [copy["namespace"], copy["name"], copy["owner"]],
      [
        "shop",
        "photos-creds",
        {
          apiVersion: "cosi.io/v1alpha1",
          kind: "BucketAccessRequest",
          name: "web",
          uid: uids.accessRequest,
        },
      ],
    );
    assert.deepEqual(revealed(source["data"]), credentials);
    assert.deepEqual(revealed(copy["data"]), credentials);
    assert.deepEqual([source["moves"], copy["moves"], copy["labels"]], [undefined, true, { app: "shop" }]);
  });

  it("add connection details to the workload's Secret on request, without overwriting keys", async () => {
    const result = await greenfield({
      access: { connectionKeys: true },
    });
    assert.deepEqual(revealed(dynamic(result, "Secret", "web").inputs["data"]), {
      ...credentials,
      protocol: "s3",
      bucketName: "backend-id",
      endpoint: "https://s3.example.com",
    });
    assert.deepEqual(revealed(dynamic(result, "Secret", "web-source").inputs["data"]), credentials);
  });

  it("create no Secret for a ServiceAccount", async () => {
    let names: unknown;
    const result = await greenfield({
      access: { accessSecretName: undefined as never, serviceAccountName: "web" },
      more: ({ access }) => {
        pulumi.all([access.secretName, access.serviceAccountName]).apply((known) => {
          names = known;
        });
      },
    });
    assert.equal(result.registered.filter(({ type }) => type.endsWith(":Secret")).length, 0);
    const { authenticationType, serviceAccount, objects } = dynamic(result, "BucketAccess").inputs;
    assert.equal(authenticationType, "IAM");
    assert.deepEqual(serviceAccount, { namespace: "shop", name: "web" });
    const { secretName, serviceAccountName } = objects as Record<string, unknown>;
    assert.deepEqual([secretName, serviceAccountName], ["", "web"]);
    assert.deepEqual(names, ["", "web"]);
    assert.deepEqual(specOf(result, "BucketAccessRequest"), {
      serviceAccountName: "web",
      bucketInstance: "bucket-photos-shop",
      bucketAccessClassName: "writers",
    });
  });

  it("grant access to the Bucket that a request names, without creating a bucket", async () => {
    const result = await run(() => {
      const driver = makeDriver();
      const archive = new cosi20200708.Bucket("archive", {
        driver,
        protocol: { s3: { bucketName: "archive-2019" } },
        permittedNamespaces: [{ name: "shop" }],
      });
      const readers = new cosi20200708.BucketAccessClass("readers", { driver, protocol: "s3" });
      const request = new cosi20200708.BucketRequest("archive", {
        namespace: "shop",
        protocol: "s3",
        bucketInstanceName: archive.bucketName,
      });
      new cosi20200708.BucketAccessRequest("web", {
        namespace: "shop",
        bucketRequest: request,
        bucketAccessClass: readers,
        accessSecretName: "archive-creds",
      });
    });
    assert.equal(result.registered.filter(({ type }) => type.endsWith("dynamic/cosi:Bucket")).length, 0);
    assert.deepEqual(specOf(result, "BucketRequest"), { protocol: "s3", bucketInstanceName: "archive" });
    assert.equal(dynamic(result, "RequestBinding").inputs["bucketInstanceName"], "archive");
    const { bucketName, bucketId } = dynamic(result, "BucketAccess").inputs;
    assert.deepEqual([bucketName, bucketId], ["archive", "backend-id"]);
    assert.ok(waitsFor(result, "BucketRequest", "archive").includes("AdminBucket::archive"));
    assert.ok(waitsFor(result, "BucketAccessRequest", "web").includes("RequestBinding::archive"));
  });

  it("write an admin's Bucket with one protocol and retain its backend bucket", async () => {
    const result = await run(() => {
      new cosi20200708.Bucket("legacy", {
        name: "legacy-archive",
        provisioner,
        protocol: { protocolSignature: "azureblob", azureBlob: { containerName: "c", storageAccount: "" } },
        permittedNamespaces: [],
        anonymousAccessMode: "publicReadWrite",
        parameters: { tier: "cold" },
      });
    });
    const { name, releasePolicy, anonymousAccessMode, permittedNamespaces, ...rest } = dynamic(
      result,
      "AdminBucket",
    ).inputs;
    assert.deepEqual(
      { name, releasePolicy, anonymousAccessMode, permittedNamespaces },
      {
        name: "legacy-archive",
        releasePolicy: "Retain",
        anonymousAccessMode: "rw",
        permittedNamespaces: [],
      },
    );
    const { protocol, protocolFields, parameters, provisioner: written } = rest;
    assert.deepEqual([protocol, protocolFields], ["azureBlob", { containerName: "c" }]);
    assert.deepEqual([parameters, written], [{ tier: "cold" }, provisioner]);
  });

  it("look up classes by name with the given driver", async () => {
    const nothing = undefined as never;
    const named: Program = {
      request: { bucketClass: nothing, bucketClassName: "silver" },
      access: { bucketAccessClass: nothing, bucketAccessClassName: "readers" },
    };
    const result = await greenfield(named);
    const binding = dynamic(result, "RequestBinding").inputs;
    assert.deepEqual(
      [binding["bucketClass"], binding["bucketClassName"], binding["provisioner"]],
      [undefined, "silver", provisioner],
    );
    const bucket = dynamic(result, "Bucket").inputs;
    assert.deepEqual([bucket["parameters"], bucket["anonymousAccess"]], [{ tier: "cold" }, "ro"]);
    const access = dynamic(result, "AccessRequestBinding").inputs;
    assert.deepEqual(
      [access["accessClass"], access["accessClassName"], access["provisioner"]],
      [undefined, "readers", provisioner],
    );
    assert.deepEqual(dynamic(result, "BucketAccess").inputs["policyActions"], { allow: ["read"] });

    const preview = await greenfield(named, { preview: true });
    assert.ok(isUnknown(dynamic(preview, "Bucket").inputs["parameters"]));
    assert.ok(isUnknown(dynamic(preview, "BucketAccess").inputs["parameters"]));
    assert.equal(dynamic(preview, "Secret", "web-source").inputs["namespace"], "stores");
  });

  it("request access to another stack's bucket by Bucket name alone", async () => {
    const result = await run(() => {
      const driver = makeDriver();
      const readers = new cosi20200708.BucketAccessClass("readers", { driver, protocol: "s3" });
      new cosi20200708.BucketAccessRequest("web", {
        namespace: "shop",
        bucketInstance: "bucket-archive-team-a",
        bucketAccessClass: readers,
        accessSecretName: "archive-creds",
      });
    });
    const { bucketInstance, bucketResource, bucketRequest } = dynamic(result, "AccessRequestBinding").inputs;
    assert.deepEqual(
      [bucketInstance, bucketResource, bucketRequest],
      ["bucket-archive-team-a", "bucket-archive-team-a", undefined],
    );
    assert.deepEqual(dynamic(result, "BucketBinding").inputs["bucketRequest"], {
      namespace: "shop",
      name: "archive",
    });
  });

  describe("with a default class", () => {
    const withDefault = (args: Partial<cosi20200708.BucketClassArgs>, preview = false) =>
      run(
        () => {
          const driver = makeDriver();
          new cosi20200708.BucketClass("gold", { driver, protocol: "s3", ...args });
          new cosi20200708.BucketClass("azure", {
            driver,
            protocol: "azureBlob",
            isDefaultBucketClass: true,
          });
          new cosi20200708.BucketRequest("photos", { namespace: "shop", protocol: "s3" });
        },
        { preview },
      );

    it("reference the program's default class and leave the request's field blank", async () => {
      const result = await withDefault({ isDefaultBucketClass: true, parameters: { tier: "hot" } }, true);
      assert.deepEqual(specOf(result, "BucketRequest"), { protocol: "s3" });
      assert.ok(waitsFor(result, "BucketRequest", "photos").includes("BucketClass::gold"));
      assert.ok(waitsFor(result, "BucketClass", "gold").includes("DefaultClassGuard::gold"));
      const { bucketClass, byDefault } = dynamic(result, "RequestBinding").inputs as {
        bucketClass: { name: string };
        byDefault: boolean;
      };
      assert.deepEqual([bucketClass.name, byDefault], ["gold", true]);
      const { parameters, bucketClassName } = dynamic(result, "Bucket").inputs;
      assert.deepEqual([parameters, bucketClassName], [{ tier: "hot" }, "gold"]);
    });

    it("defer the lookup to `up` if the program has none, and wait for possible defaults", async () => {
      const without = await withDefault({});
      const { bucketClass, bucketClassName, byDefault } = dynamic(without, "RequestBinding").inputs;
      assert.deepEqual([bucketClass, bucketClassName, byDefault], [undefined, undefined, true]);
      assert.equal(dynamic(without, "RequestBinding").inputs["provisioner"], provisioner);
      assert.equal(waitsFor(without, "BucketRequest", "photos").includes("BucketClass::gold"), false);
      const later = await withDefault({ isDefaultBucketClass: pulumi.output(true) });
      assert.equal(dynamic(later, "RequestBinding").inputs["bucketClass"], undefined);
      assert.ok(waitsFor(later, "BucketRequest", "photos").includes("BucketClass::gold"));
    });

    it("guard only possible default classes", async () => {
      const guarded = ({ registered }: Run) =>
        registered.filter(({ type }) => type.endsWith(":DefaultClassGuard")).map(({ name }) => name);
      assert.deepEqual(guarded(await withDefault({ isDefaultBucketClass: false })), ["azure"]);
      assert.deepEqual(guarded(await withDefault({ isDefaultBucketClass: pulumi.output(false) })), [
        "gold",
        "azure",
      ]);
    });
  });

  describe("dependency order", () => {
    it("is bucket, account, Secrets, binding", async () => {
      const result = await greenfield();
      for (const [type, name, before] of [
        ["RequestBinding", "photos", "BucketRequest::photos"],
        ["Bucket", "photos", "RequestBinding::photos"],
        ["BucketAccessRequest", "web", "Bucket::photos"],
        ["AccessRequestBinding", "web", "BucketAccessRequest::web"],
        ["BucketAccess", "web", "AccessRequestBinding::web"],
        ["Secret", "web-source", "BucketAccess::web"],
        ["Secret", "web", "BucketAccess::web"],
        ["BucketBinding", "web", "Secret::web"],
        ["BucketBinding", "web", "Secret::web-source"],
      ] as const) {
        assert.ok(waitsFor(result, type, name).includes(before), `${type} ${name} after ${before}`);
      }
    });

    it("makes a workload that uses the Secret's name wait until the access is bound", async () => {
      const result = await greenfield({
        more: ({ access }) => {
          new k8s.core.v1.ConfigMap("workload", { data: { secret: access.secretName } });
        },
      });
      assert.deepEqual(waitsFor(result, "ConfigMap", "workload"), ["WorkloadAnchor::web"]);
      const after = waitsFor(result, "WorkloadAnchor", "web");
      assert.ok(after.includes("BucketBinding::web") && after.includes("Secret::web"));
    });

    it("puts the program's provisioner Secret before every driver call", async () => {
      const result = await run(() => {
        const driver = makeDriver();
        const keys = new k8s.core.v1.Secret("keys", { metadata: { name: "keys", namespace: "stores" } });
        const user = new k8s.core.v1.Secret("user", { metadata: { name: "user", namespace: "shop" } });
        const common = { driver, protocol: "s3", provisionerSecret: keys.metadata };
        const gold = new cosi20200708.BucketClass("gold", common);
        const writers = new cosi20200708.BucketAccessClass("writers", common);
        const photos = new cosi20200708.BucketRequest("photos", {
          namespace: "shop",
          protocol: "s3",
          bucketClass: gold,
          secretName: user.metadata.name,
        });
        new cosi20200708.BucketAccessRequest("web", {
          namespace: "shop",
          bucketRequest: photos,
          bucketAccessClass: writers,
          accessSecretName: "photos-creds",
        });
      });
      const named = {
        "cosi.io/provisioner-secret-name": "keys",
        "cosi.io/provisioner-secret-namespace": "stores",
      };
      assert.deepEqual(custom(result, "BucketClass").inputs["parameters"], named);
      assert.deepEqual(dynamic(result, "Bucket").inputs["parameters"], named);
      assert.deepEqual(dynamic(result, "BucketAccess").inputs["parameters"], named);
      assert.ok(waitsFor(result, "RequestBinding", "photos").includes("Secret::keys"));
      assert.ok(waitsFor(result, "AccessRequestBinding", "web").includes("Secret::keys"));
      assert.ok(waitsFor(result, "Bucket", "photos").includes("Secret::user"));
    });
  });

  it("accept a custom group and share the installation", async () => {
    const result = await run(() => {
      cosi20200708.install({ group: "july.cosi.io" });
      const driver = makeDriver();
      new cosi20200708.BucketClass("gold", { driver, protocol: "s3" });
      new cosi20200708.BucketClass("azure", { driver, protocol: "azureBlob" });
    });
    const classes = result.registered.filter(({ type }) =>
      type.startsWith("kubernetes:july.cosi.io/v1alpha1:"),
    );
    assert.equal(classes.length, 2);
    assert.equal(dynamic(result, "CustomResourceDefinitions").inputs["model"], "cosi-2020-07:july.cosi.io");
  });
});
