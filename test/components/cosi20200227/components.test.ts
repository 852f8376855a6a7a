import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isUnknown } from "@pulumi/pulumi/output";
import * as cosi20200227 from "../../../components/cosi20200227";
import { fieldManagerOf } from "../../support/programs/components/field-manager";
import {
  brownfield,
  credentials,
  custom,
  dynamic,
  makeDriver,
  nothing,
  program,
  provisioner,
  revealed,
  run,
  staticClass,
  uid,
  untyped,
  waitsFor,
  type Program,
  type Run,
} from "./mocks";

/** An object's fields, excluding those common to all objects. */
function fieldsOf(result: Run, kind: string): Record<string, unknown> {
  const common = ["metadata", "apiVersion", "kind"];
  return Object.fromEntries(
    Object.entries(custom(result, kind).inputs).filter(([field]) => !common.includes(field)),
  );
}

/** Short type names of a component's children. */
function childrenOf({ placed }: Run, component: string): string[] {
  return placed
    .filter(({ parent }) => parent === component)
    .map(({ type }) => type.slice(type.lastIndexOf(":") + 1))
    .sort();
}

const photos = "cosi:cosi20200227:Bucket::photos";
const managed = [
  "Bucket",
  "Bucket",
  "BucketBinding",
  "ContentBinding",
  "NameGuard",
  "SourceSecret",
  "WorkloadAnchor",
];
const withoutDriver = ["Bucket", "BucketBinding", "ContentBinding", "NameGuard", "WorkloadAnchor"];

/** A Bucket that references its class by name. */
const ofNamed = (bucketClassName: string, driver?: "given", preview = false) =>
  run(
    () => {
      const given = driver === undefined ? {} : { driver: makeDriver() };
      new cosi20200227.Bucket("photos", {
        namespace: "shop",
        requestProtocol: "s3",
        bucketClassName,
        bucketPrefix: "p-",
        ...given,
      });
    },
    { preview },
  );

describe("the 2020-02-27 components", () => {
  it("write a class with top-level fields and explicit defaults [K02-013] [K02-052] [K02-053] [K02-113]", async () => {
    const result = await program();
    assert.equal(custom(result, "BucketClass").inputs["apiVersion"], "cosi.io/v1alpha1");
    assert.deepEqual(fieldsOf(result, "BucketClass"), {
      provisioner,
      supportedProtocols: ["s3"],
      accessMode: "rw",
      releasePolicy: "Retain",
    });
    const empty = await program({ bucketClass: { accessMode: "", bucketIdentifier: {} } });
    assert.deepEqual(fieldsOf(empty, "BucketClass"), fieldsOf(result, "BucketClass"));
  });

  it("write class arguments unchanged [K02-051] [K02-055] [K02-058]", async () => {
    const given = {
      supportedProtocols: ["swift", "S3"],
      accessMode: "wo",
      bucketIdentifier: { bucketName: "archive", region: "eu-1", pool: "a" },
      parameters: { tier: "hot" },
    };
    const result = await program({ bucketClass: given });
    assert.deepEqual(fieldsOf(result, "BucketClass"), { provisioner, releasePolicy: "Retain", ...given });
    const deleting = await program({ bucketClass: { releasePolicy: "Delete" } });
    assert.equal(fieldsOf(deleting, "BucketClass")["releasePolicy"], "Delete");
  });

  it("use a fixed field manager only for BucketClass, whose fields are mutually exclusive", async () => {
    const result = await program();
    assert.equal(fieldManagerOf(custom(result, "BucketClass")), "pulumi-cosi-program");
    assert.equal(fieldManagerOf(custom(result, "Bucket")), undefined);
  });

  it("write a static class with its metadata Secret and no provisioner [K02-050] [K02-057]", async () => {
    let found: unknown;
    const result = await run(() => {
      const keys = new k8s.core.v1.Secret("keys", { metadata: { name: "keys", namespace: "vault" } });
      const shared = new cosi20200227.BucketClass("shared", {
        supportedProtocols: ["s3"],
        ...brownfield,
        secretRef: keys.metadata,
      });
      shared.provisioner.apply((name) => {
        found = [name, shared.bucketCase];
      });
      new cosi20200227.Bucket("photos", { namespace: "shop", requestProtocol: "s3", bucketClass: shared });
    });
    assert.deepEqual(fieldsOf(result, "BucketClass"), {
      supportedProtocols: ["s3"],
      accessMode: "rw",
      releasePolicy: "Retain",
      ...staticClass,
    });
    assert.deepEqual(found, [null, "static"]);
    assert.ok(waitsFor(result, "ContentBinding", "photos").includes("Secret::keys"));
  });

  it("derive a class's case from its two fields, even if their values are unknown [K02-060] [K02-061] [K02-062]", async () => {
    const cases: [string, Partial<cosi20200227.BucketClassArgs>, string[]][] = [
      ["greenfield", {}, managed],
      ["greenfield", { bucketIdentifier: {} }, managed],
      ["brownfield", { bucketIdentifier: { bucketName: pulumi.output("archive") } }, managed],
      ["static", staticClass, withoutDriver],
      ["static", { ...staticClass, driver: nothing, provisioner: "unknown" }, withoutDriver],
    ];
    for (const [expected, bucketClass, children] of cases) {
      let found: unknown;
      const result = await program({
        bucketClass,
        more: (all) => {
          found = all.bucketClass.bucketCase;
        },
      });
      assert.equal(found, expected);
      assert.deepEqual(childrenOf(result, photos), children);
      assert.equal(dynamic(result, "ContentBinding").inputs["isManaged"], expected !== "static");
    }
  });

  it("write a Bucket as declared, with an explicit Secret name [K02-021] [K02-022] [K02-025] [K02-113]", async () => {
    const plain = await program({ bucket: { requestProtocol: "S3" } });
    assert.deepEqual(fieldsOf(plain, "Bucket"), {
      spec: { requestProtocol: "s3", bucketClassName: "gold", secretName: "photos" },
    });
    const { metadata } = custom(plain, "Bucket").inputs as { metadata: { name: string; namespace: string } };
    assert.deepEqual([metadata.namespace, metadata.name], ["shop", "photos"]);
    const full = await program({
      bucketClass: { name: "gold-class", supportedProtocols: ["AZUREBLOB"] },
      bucket: {
        name: "album",
        requestProtocol: "azureblob",
        bucketPrefix: "YosemitePhotos-",
        secretName: "photos-creds",
      },
    });
    assert.deepEqual(fieldsOf(full, "Bucket"), {
      spec: {
        requestProtocol: "azureBlob",
        bucketPrefix: "YosemitePhotos-",
        bucketClassName: "gold-class",
        secretName: "photos-creds",
      },
    });
    const renamed = await program({ bucket: { name: "album", secretName: "", bucketPrefix: "" } });
    assert.deepEqual(fieldsOf(renamed, "Bucket"), {
      spec: { requestProtocol: "s3", bucketClassName: "gold", secretName: "album" },
    });
  });

  it("keep a user's labels and annotations on class and Bucket", async () => {
    const own = { labels: { team: "a" }, annotations: { note: "b" } };
    const result = await program({ bucketClass: own, bucket: own });
    for (const kind of ["BucketClass", "Bucket"]) {
      const { labels, annotations } = custom(result, kind).inputs["metadata"] as Record<string, object>;
      assert.deepEqual(labels, own.labels);
      assert.deepEqual(annotations, {
        ...annotations,
        note: "b",
        "pulumi-cosi/owner": "organization/shop/test",
        "pulumi.com/deletionPropagationPolicy": "background",
      });
    }
  });

  it("pass all class settings to the Bucket's binding", async () => {
    const result = await program({
      bucketClass: { ...brownfield, accessMode: "ro", parameters: { tier: "hot" } },
      bucket: {
        bucketPrefix: "x-",
        secretName: "creds",
        secretTimeout: 5,
        protectData: false,
        revokeNotFound: "ignore",
      },
    });
    const inputs = dynamic(result, "ContentBinding").inputs;
    assert.deepEqual(inputs["bucketClass"], {
      name: "gold",
      provisioner,
      supportedProtocols: ["s3"],
      accessMode: "ro",
      releasePolicy: "Retain",
      bucketIdentifier: { bucketName: "archive" },
      secretRef: null,
      parameters: { tier: "hot" },
    });
    assert.deepEqual(inputs["bucket"], { namespace: "shop", name: "photos", uid });
    const { requestProtocol, bucketPrefix, secretName, secretTimeoutSeconds, protectData } = inputs;
    assert.deepEqual(
      [requestProtocol, bucketPrefix, secretName, secretTimeoutSeconds, protectData],
      ["s3", "x-", "creds", 5, false],
    );
    assert.deepEqual([inputs["provisioner"], inputs["sourceNamespace"]], [provisioner, "cosi-system"]);
    assert.equal(dynamic(result, "BucketBinding").inputs["secretTimeoutSeconds"], 5);
    const ofBucket = dynamic(result, "Bucket").inputs;
    assert.deepEqual([ofBucket["protectData"], ofBucket["revokeNotFound"]], [false, "ignore"]);
  });

  it("mark only the class's secret values as secret", async () => {
    const secrets = [
      { parameters: pulumi.secret({ key: "s3cr3t" }) },
      { bucketIdentifier: { bucketName: "archive", key: pulumi.secret("s3cr3t") } },
    ];
    for (const bucketClass of secrets) {
      const result = await program({ bucketClass });
      const copy = revealed(dynamic(result, "ContentBinding").inputs["bucketClass"]) as Record<
        string,
        unknown
      >;
      assert.equal(copy["secretParameters"], true);
      const inputs = dynamic(result, "Bucket").inputs;
      assert.deepEqual(revealed(inputs["parameters"]), { key: "s3cr3t" });
      assert.deepEqual(
        [inputs["secretParameters"], inputs["accessMode"], inputs["deletionPolicy"]],
        [true, "rw", "Retain"],
      );
      assert.equal(dynamic(result, "BucketBinding").inputs["provisioner"], provisioner);
    }
    const result = await program({ bucketClass: secrets[0] ?? {} });
    assert.equal(dynamic(result, "Bucket").inputs["name"], uid);
  });

  it("create a bucket named by prefix and UID, with the class's settings [K02-022] [K02-060]", async () => {
    const result = await program({
      bucketClass: { releasePolicy: "Delete", accessMode: "wo", parameters: { tier: "hot" } },
      bucket: { bucketPrefix: "YosemitePhotos-" },
    });
    const inputs = dynamic(result, "Bucket").inputs;
    const { name, existingBucketId, bucketIdentifier, protocol, parameters } = inputs;
    assert.deepEqual(
      [name, existingBucketId, bucketIdentifier, protocol, parameters],
      [`YosemitePhotos-${uid}`, undefined, undefined, "S3", { tier: "hot" }],
    );
    assert.deepEqual(
      [inputs["accessMode"], inputs["deletionPolicy"], inputs["bucketClassName"]],
      ["wo", "Delete", "gold"],
    );
    const { model, bucket, claim } = inputs["objects"] as Record<string, unknown>;
    assert.equal(model, "cosi-2020-02:cosi.io");
    assert.deepEqual(bucket, { name: `gold-${uid}`, uid: "" });
    assert.deepEqual(claim, { namespace: "shop", name: "photos", uid });
    const plain = await program();
    assert.equal(dynamic(plain, "Bucket").inputs["name"], uid);
  });

  it("request access to an existing bucket using its protocol fields [K02-056] [K02-061]", async () => {
    const cases: [requestProtocol: string, identifier: Record<string, string>, fields: string[]][] = [
      [
        "s3",
        { bucketName: "a", region: "eu-1", userName: "u", pool: "p" },
        ["bucketName", "region", "userName"],
      ],
      ["gcs", { bucketName: "a", projectId: "b", region: "eu-1" }, ["bucketName", "projectId"]],
      [
        "azureBlob",
        { containerName: "a", storageAccountName: "b", tier: "c" },
        ["containerName", "storageAccountName"],
      ],
    ];
    for (const [requestProtocol, bucketIdentifier, fields] of cases) {
      const result = await program({
        bucketClass: { supportedProtocols: [requestProtocol], bucketIdentifier, parameters: { x: "y" } },
        bucket: { requestProtocol, bucketPrefix: "x-" },
      });
      const inputs = dynamic(result, "Bucket").inputs;
      const isField = ([key]: [string, string]) => fields.includes(key);
      const entries = Object.entries(bucketIdentifier);
      assert.equal(inputs["existingBucketId"], "a");
      assert.deepEqual(inputs["bucketIdentifier"], Object.fromEntries(entries.filter(isField)));
      assert.deepEqual(inputs["parameters"], {
        x: "y",
        ...Object.fromEntries(entries.filter((entry) => !isField(entry))),
      });
      assert.equal(inputs["deletionPolicy"], "Retain");
    }
  });

  it("write issued credentials to the source Secret and copy it", async () => {
    const result = await program({ bucket: { secretName: "creds" } });
    const source = dynamic(result, "SourceSecret").inputs;
    assert.deepEqual(revealed(source["data"]), credentials);
    assert.deepEqual(
      [source["content"], source["namespace"], source["provisioner"]],
      [`gold-${uid}`, "cosi-system", provisioner],
    );
    assert.deepEqual(source["bucket"], { namespace: "shop", name: "photos", uid });
    const bound = dynamic(result, "BucketBinding").inputs;
    assert.deepEqual(bound["source"], { namespace: "cosi-system", name: `gold-${uid}` });
    assert.deepEqual(
      [bound["content"], bound["secretName"], bound["revision"], bound["provisioner"]],
      [`gold-${uid}`, "creds", "sum", provisioner],
    );
  });

  it("copy the admin's Secret for a static Bucket without calling a driver [K02-062]", async () => {
    const result = await program({ bucketClass: staticClass, isDriverGiven: true });
    assert.deepEqual(childrenOf(result, photos), withoutDriver);
    const bound = dynamic(result, "BucketBinding").inputs;
    assert.deepEqual(bound["source"], { namespace: "vault", name: "keys" });
    assert.deepEqual([bound["revision"], bound["provisioner"]], [undefined, provisioner]);
    assert.equal("provisioner" in dynamic(result, "ContentBinding").inputs, false);
  });

  it("output the bucket's location and object names", async () => {
    const cases: [Program, unknown][] = [
      [{}, `${uid}-there`],
      [{ bucketClass: brownfield }, "archive-there"],
      [{ bucketClass: staticClass }, "archive"],
      [{ bucketClass: { ...staticClass, bucketIdentifier: { region: "eu-1" } } }, null],
    ];
    for (const [changes, bucketId] of cases) {
      let found: unknown;
      await program({
        ...changes,
        more: ({ bucket }) => {
          pulumi
            .all([
              bucket.namespace,
              bucket.bucketName,
              bucket.contentName,
              bucket.secretName,
              bucket.requestProtocol,
              bucket.bucketId,
            ])
            .apply((known) => {
              found = known;
            });
        },
      });
      assert.deepEqual(found, ["shop", "photos", `gold-${uid}`, "photos", "s3", bucketId]);
    }
  });

  it("show a declared class's settings in the preview", async () => {
    const result = await program(
      { bucketClass: { ...brownfield, accessMode: "ro", parameters: { tier: "hot" } } },
      { preview: true },
    );
    const { existingBucketId, accessMode, parameters, deletionPolicy } = dynamic(result, "Bucket").inputs;
    assert.deepEqual(
      [existingBucketId, accessMode, parameters, deletionPolicy],
      ["archive", "ro", { tier: "hot" }, "Retain"],
    );
    assert.ok(isUnknown(revealed(dynamic(result, "SourceSecret").inputs["data"])));
    const ofAdmin = await program({ bucketClass: staticClass }, { preview: true });
    assert.deepEqual(dynamic(ofAdmin, "BucketBinding").inputs["source"], {
      namespace: "vault",
      name: "keys",
    });
  });

  describe("with a class referenced by name", () => {
    it("apply the class's settings during up", async () => {
      const green = dynamic(await ofNamed("green", "given"), "Bucket").inputs;
      assert.deepEqual(
        [green["name"], green["existingBucketId"], green["deletionPolicy"], green["parameters"]],
        [`p-${uid}`, undefined, "Delete", { tier: "cold" }],
      );
      const brown = dynamic(await ofNamed("brown", "given"), "Bucket").inputs;
      assert.deepEqual([brown["existingBucketId"], brown["deletionPolicy"]], ["archive", "Retain"]);
      const result = await ofNamed("static");
      assert.deepEqual(childrenOf(result, photos), withoutDriver);
      assert.deepEqual(dynamic(result, "BucketBinding").inputs["source"], {
        namespace: "vault",
        name: "keys",
      });
    });

    it("pass the class name and the given driver to the binding", async () => {
      const {
        bucketClass,
        bucketClassName,
        isManaged,
        provisioner: name,
      } = dynamic(await ofNamed("green", "given"), "ContentBinding").inputs;
      assert.deepEqual(
        [bucketClass, bucketClassName, isManaged, name],
        [undefined, "green", true, provisioner],
      );
      const result = await ofNamed("static");
      assert.equal(dynamic(result, "ContentBinding").inputs["isManaged"], false);
    });

    it("do not guess values in a preview", async () => {
      const result = await ofNamed("green", "given", true);
      const inputs = dynamic(result, "Bucket").inputs;
      for (const key of ["existingBucketId", "parameters", "deletionPolicy"]) {
        assert.ok(isUnknown(inputs[key]), key);
      }
      assert.equal(inputs["protocol"], "S3");
      assert.ok(
        isUnknown(dynamic(await ofNamed("static", undefined, true), "BucketBinding").inputs["source"]),
      );
    });
  });

  it("put source Secrets in the class's namespace, falling back to the installation's [K02-020]", async () => {
    const namespaces = (args: cosi20200227.InstallArgs, ofClass?: string) =>
      run(() => {
        cosi20200227.install(args);
        const own = ofClass === undefined ? {} : { sourceSecretNamespace: ofClass };
        const gold = new cosi20200227.BucketClass("gold", {
          driver: makeDriver(),
          supportedProtocols: ["s3"],
          ...own,
        });
        new cosi20200227.Bucket("photos", { namespace: "shop", requestProtocol: "s3", bucketClass: gold });
      });
    const cases: [cosi20200227.InstallArgs, string | undefined, string][] = [
      [{}, undefined, "cosi-system"],
      [{ sourceSecretNamespace: "secrets" }, undefined, "secrets"],
      [{ sourceSecretNamespace: pulumi.output("secrets") }, "of-driver", "of-driver"],
    ];
    for (const [args, ofClass, expected] of cases) {
      const result = await namespaces(args, ofClass);
      assert.equal(dynamic(result, "ContentBinding").inputs["sourceNamespace"], expected);
      assert.equal(dynamic(result, "SourceSecret").inputs["namespace"], expected);
    }
    await assert.rejects(
      namespaces({ sourceSecretNamespace: "Secrets" }),
      /BucketClass gold: sourceSecretNamespace is "Secrets"/,
    );
  });

  describe("dependency order", () => {
    it("is class, Bucket, BucketContent, driver call, source Secret, app Secret", async () => {
      const result = await program();
      for (const [type, before] of [
        ["BucketClass", "NameGuard::gold"],
        ["ContentBinding", "Bucket::photos"],
        ["SourceSecret", "Bucket::photos"],
        ["BucketBinding", "SourceSecret::photos"],
      ] as const) {
        const name = type === "BucketClass" ? "gold" : "photos";
        assert.ok(waitsFor(result, type, name).includes(before), `${type} after ${before}`);
      }
      const [object, called] = result.placed.filter(
        ({ type }) => type.endsWith(":Bucket") && !type.startsWith("cosi:"),
      );
      assert.ok(object?.dependsOn.some((urn) => urn.endsWith(":BucketClass::gold")));
      assert.ok(called?.dependsOn.some((urn) => urn.endsWith(":ContentBinding::photos")));
    });

    it("puts a static Bucket's Secret after the BucketContent", async () => {
      const result = await program({ bucketClass: staticClass });
      assert.ok(waitsFor(result, "BucketBinding", "photos").includes("ContentBinding::photos"));
    });

    it("puts a workload after the app Secret", async () => {
      const result = await program({
        more: ({ bucket }) => {
          new k8s.core.v1.ConfigMap("named", { data: { secret: bucket.secretName } });
          new k8s.core.v1.ConfigMap("after", {}, { dependsOn: bucket });
        },
      });
      for (const name of ["named", "after"]) {
        assert.ok(waitsFor(result, "ConfigMap", name).includes("WorkloadAnchor::photos"), name);
      }
      assert.deepEqual(waitsFor(result, "WorkloadAnchor", "photos"), ["BucketBinding::photos"]);
    });
  });

  it("replace a class on provisioner, identifier or parameter changes, and a Bucket on any but its Secret name [K02-029] [K02-059]", async () => {
    const triggers = new Map<string, unknown>();
    await run(() => {
      const driver = makeDriver();
      pulumi.runtime.registerStackTransformation(({ type, props, opts }) => {
        if (type.startsWith("kubernetes:"))
          triggers.set(type.slice(type.lastIndexOf(":") + 1), untyped(opts));
        return { props: untyped(props), opts };
      });
      const gold = new cosi20200227.BucketClass("gold", {
        driver,
        supportedProtocols: ["s3"],
        ...brownfield,
        parameters: { tier: "hot" },
      });
      new cosi20200227.Bucket("photos", {
        namespace: "shop",
        requestProtocol: "s3",
        bucketClass: gold,
        bucketPrefix: "p-",
      });
    });
    const keysOf = (kind: string) => {
      const { replacementTrigger } = triggers.get(kind) as { replacementTrigger: object };
      return Object.keys(replacementTrigger).sort();
    };
    assert.deepEqual(keysOf("BucketClass"), ["bucketIdentifier", "parameters", "provisioner"]);
    assert.deepEqual(keysOf("Bucket"), ["bucketClassName", "bucketPrefix", "requestProtocol"]);
  });

  it("use the component's cluster and options", async () => {
    const result = await run(() => {
      const cluster = { context: "other" };
      const parent = new pulumi.ComponentResource("shop:Storage", "storage");
      const gold = new cosi20200227.BucketClass(
        "gold",
        { ...cluster, driver: makeDriver(), supportedProtocols: ["s3"] },
        { parent },
      );
      new cosi20200227.Bucket(
        "photos",
        { ...cluster, namespace: "shop", requestProtocol: "s3", bucketClass: gold },
        { parent },
      );
    });
    const { parent } = result.placed.find(({ type }) => type === "cosi:cosi20200227:Bucket") ?? {};
    assert.equal(parent, "shop:Storage::storage");
    assert.match(custom(result, "Bucket").provider, /pulumi:providers:kubernetes::cosi20200227/);
    for (const type of ["ContentBinding", "SourceSecret", "BucketBinding"]) {
      const { context } = dynamic(result, type).inputs["kubernetes"] as { context: string };
      assert.equal(context, "other", type);
    }
  });

  it("accept a custom group and share the installation [K02-014]", async () => {
    const result = await run(() => {
      cosi20200227.install({ group: "february.cosi.io" });
      const driver = makeDriver();
      const gold = new cosi20200227.BucketClass("gold", { driver, supportedProtocols: ["s3"] });
      new cosi20200227.Bucket("photos", { namespace: "shop", requestProtocol: "s3", bucketClass: gold });
    });
    const objects = result.registered.filter(({ type }) =>
      type.startsWith("kubernetes:february.cosi.io/v1alpha1:"),
    );
    assert.deepEqual(
      objects.map(({ type }) => type.slice(type.lastIndexOf(":") + 1)),
      ["BucketClass", "Bucket"],
    );
    const model = "cosi-2020-02:february.cosi.io";
    assert.equal(dynamic(result, "CustomResourceDefinitions").inputs["model"], model);
    for (const type of ["ContentBinding", "SourceSecret", "BucketBinding"]) {
      assert.equal(dynamic(result, type).inputs["model"], model);
    }
  });

  it("default to the namespace of the stack's connection [K02-013]", async () => {
    pulumi.runtime.setAllConfig({ "kubernetes:namespace": "team-b" });
    try {
      const result = await program({ bucket: { namespace: nothing } });
      const { namespace } = dynamic(result, "ContentBinding").inputs["bucket"] as { namespace: string };
      assert.equal(namespace, "team-b");
    } finally {
      pulumi.runtime.setAllConfig({});
    }
  });
});
