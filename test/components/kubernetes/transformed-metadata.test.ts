import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { isUnknown } from "@pulumi/pulumi/output";
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import * as cosi from "../../../index";
import { stringAt } from "../../../provider/kubernetes/fields";
import { isSecretOutput, mapValues, readRecord } from "../../../provider/util/values";
import { everyComponent } from "../../support/programs/components/every-component";
import { only, run, type Answer } from "../objectstorage/mocks";

type Metadata = Record<string, unknown> & Record<"labels" | "annotations", Record<string, unknown>>;
type Edit = (metadata: Metadata) => unknown;

const endpoint = "unix:///run/cosi/cosi.sock";
const namespace = "shop";
const spread: Edit = (metadata) => ({ ...metadata, labels: { ...metadata.labels, team: "shop" } });

const namedDriver: Answer = ({ type, name, inputs }) =>
  type.endsWith(":Driver")
    ? { id: name, state: { driverName: "s3.example.com", seed: "seed", ...readRecord(inputs) } }
    : undefined;

function transformationOf(edit: Edit): pulumi.ResourceTransformation {
  return ({ type, props, opts }) => {
    const metadata = type.startsWith("kubernetes:") ? edit(props["metadata"] as Metadata) : undefined;
    return metadata === undefined ? undefined : { props: { ...props, metadata }, opts };
  };
}

/** Runs a program whose stack has one transformation of all `kubernetes:` resources for each edit. */
async function transformed(edits: Edit[], program: () => void) {
  const warnings: string[] = [];
  const { warn } = console;
  // Under mocks, the SDK logs to the console.
  console.warn = (line: string) => warnings.push(line);
  try {
    const registered = await run(
      () => {
        for (const edit of edits) pulumi.runtime.registerStackTransformation(transformationOf(edit));
        program();
      },
      { answer: namedDriver },
    );
    return { registered, warnings };
  } finally {
    console.warn = warn;
  }
}

async function claimWith(...edits: Edit[]) {
  const { registered, warnings } = await transformed(edits, () => {
    const driver = new cosi.Driver("store", { endpoint });
    const bucketClass = new cosi.objectstorage.BucketClass("gold", { driver });
    const args = { namespace, bucketClass, protocols: ["S3"], labels: { app: "web" } };
    new cosi.objectstorage.BucketClaim("photos", args);
  });
  const objects = registered.filter(({ type }) => type.startsWith("kubernetes:"));
  return { metadata: only(objects, "BucketClaim").inputs["metadata"] as Metadata, warnings };
}

/** Annotates a claim with a value that derives from a ConfigMap, and returns what the engine gets for the object. */
async function claimFrom(editWith: (value: pulumi.Output<string>) => Edit) {
  const requests: RegisterResourceRequest[] = [];
  await transformed([], () => {
    const monitor = pulumi.runtime.getMonitor() ?? assert.fail("there is no monitor");
    const register = monitor.registerResource.bind(monitor);
    monitor.registerResource = (request, callback) => {
      if (typeof callback !== "function") throw new Error("a registration has no metadata");
      requests.push(request);
      return register(request, callback);
    };
    const from = (name: string, value: string) => new k8s.core.v1.ConfigMap(name).id.apply(() => value);
    const bucketClass = new cosi.objectstorage.BucketClass("gold", {
      driver: new cosi.Driver("store", { endpoint }),
    });
    new cosi.objectstorage.BucketClaim(
      "photos",
      {
        namespace: from("place", namespace),
        bucketClass,
        protocols: ["S3"],
        labels: { app: from("label", "web") },
      },
      { transformations: [transformationOf(editWith(pulumi.secret(from("note", "hidden"))))] },
    );
  });
  const request = requests.find((one) => /^kubernetes:.*:BucketClaim$/.test(one.getType())) ?? assert.fail();
  const configMaps = (urns: string[] = []) =>
    urns.flatMap((urn) => /ConfigMap::(\w+)$/.exec(urn)?.[1] ?? []).sort();
  return {
    inputs: request.getObject()?.toJavaScript(),
    replacedWith: configMaps(request.getPropertydependenciesMap().get("metadata")?.getUrnsList()),
    deletedBefore: configMaps(request.getDependenciesList()),
  };
}

describe("an annotation from another resource's secret output", () => {
  const styles: Record<string, (note: pulumi.Output<string>) => Edit> = {
    "is spread into the metadata": (note) => (own) => ({ ...own, annotations: { note } }),
    "is assigned": (note) => (own) => void (own.annotations["note"] = note),
    "is returned from apply": (note) => (own) =>
      pulumi.output(own).apply((known) => ({ ...known, annotations: { note } })),
    "is combined with the metadata": (note) => (own) =>
      pulumi.all([own, note]).apply(([known, value]) => ({ ...known, annotations: { note: value } })),
    "is in a plain copy": (note) => (own) => ({
      name: own["name"],
      namespace: own["namespace"],
      annotations: { note },
    }),
  };
  for (const [style, editWith] of Object.entries(styles)) {
    it(`orders the claim's deletion, replaces nothing and stays secret if it ${style}`, async () => {
      const { inputs, replacedWith, deletedBefore } = await claimFrom(editWith);
      assert.deepEqual(replacedWith, ["place"]);
      assert.deepEqual(deletedBefore, ["label", "note", "place"]);
      assert.match(JSON.stringify(inputs), /hidden/);
      assert.doesNotMatch(
        JSON.stringify(inputs, (_key, value: unknown) => (isSecretOutput(value) ? "" : value)),
        /hidden/,
      );
      // A saved plan, whose preview did not know that the value is secret, would reject a secret `metadata`.
      assert.equal(stringAt(inputs, "metadata", "name"), "photos");
    });
  }
});

describe("a value in the metadata that a preview does not know", () => {
  type Source = pulumi.Output<string>;

  /** The claim's metadata in the preview, with `?` for each unknown field. */
  async function previewed(labelsOf: (source: Source) => object, editWith: (source: Source) => Edit) {
    const program = () => {
      const bucketClass = new cosi.objectstorage.BucketClass("gold", {
        driver: new cosi.Driver("store", { endpoint }),
      });
      const source = new k8s.core.v1.ConfigMap("source").metadata.name;
      new cosi.objectstorage.BucketClaim(
        "photos",
        { namespace, bucketClass, protocols: ["S3"], labels: { ...labelsOf(source) } },
        { transformations: [transformationOf(editWith(source))] },
      );
    };
    const answer: Answer = (args) => (args.name === "source" ? { id: "", state: {} } : namedDriver(args));
    const objects = (await run(program, { preview: true, answer })).filter(({ type }) =>
      type.startsWith("kubernetes:"),
    );
    const metadata = readRecord(only(objects, "BucketClaim").inputs["metadata"]);
    return mapValues(metadata, (value) => (isUnknown(value) ? "?" : value));
  }
  const expected = { name: "photos", namespace, labels: "?", annotations: "?" };

  it("leaves the claim's name and namespace known", async () => {
    assert.deepEqual(
      await previewed(
        (app) => ({ app }),
        () => () => undefined,
      ),
      expected,
    );
  });

  const styles: Record<string, (uid: Source) => Edit> = {
    "is added inside apply": (uid) => (own) =>
      pulumi.all([own, uid]).apply(([known, value]) => ({ ...known, ownerReferences: [{ uid: value }] })),
    "is in a plain copy": (uid) => (own) => ({
      name: own["name"],
      namespace: own["namespace"],
      ownerReferences: [{ uid }],
    }),
  };
  for (const [style, editWith] of Object.entries(styles)) {
    it(`lets a saved plan accept an owner that ${style}`, async () => {
      assert.deepEqual(await previewed(() => ({}), editWith), {
        ...expected,
        ownerReferences: "?",
        finalizers: "?",
      });
    });
  }
});

describe("a transformation of every kubernetes: resource", () => {
  const styles: Record<string, Edit> = {
    "spreads the metadata": spread,
    "assigns the labels": (metadata) => void (metadata.labels = { ...metadata.labels, team: "shop" }),
    "assigns one label": (metadata) => void (metadata.labels["team"] = "shop"),
    "sets only its own labels": (metadata) => ({ ...metadata, labels: { team: pulumi.output("shop") } }),
    "applies a function to the labels": (metadata) => ({
      ...metadata,
      labels: pulumi.output(metadata.labels).apply((labels) => ({ ...labels, team: "shop" })),
    }),
    "applies a function to the metadata": (metadata) => pulumi.output(metadata).apply(spread),
    "copies each field": ({ name, namespace: own, labels, annotations }) => ({
      name,
      namespace: own,
      annotations,
      labels: { ...labels, team: "shop" },
    }),
  };
  for (const [style, edit] of Object.entries(styles)) {
    it(`labels a claim if it ${style}`, async () => {
      const [before, after] = [await claimWith(), await claimWith(edit)];
      assert.deepEqual(after, {
        ...before,
        metadata: { ...before.metadata, labels: { app: "web", team: "shop" } },
      });
    });
  }

  it("sees the labels of earlier ones, whatever their names", async () => {
    const { metadata } = await claimWith(
      (own) => ({ ...own, labels: { ...own.labels, resources: "few" } }),
      (own) => pulumi.output(own).apply(spread),
      (own) => void (own.labels["tier"] = "hot"),
    );
    assert.deepEqual(metadata.labels, { app: "web", resources: "few", team: "shop", tier: "hot" });
  });

  it("adds annotations, but cannot change the owner", async () => {
    const annotations = { note: "a", "pulumi-cosi/owner": "other" };
    const { metadata } = await claimWith((own) => ({ ...own, annotations }));
    assert.deepEqual(metadata.annotations, { ...(await claimWith()).metadata.annotations, note: "a" });
  });

  it("cannot rename or move a claim, and gets a warning", async () => {
    const moved = await claimWith((own) => ({
      ...readRecord(spread(own)),
      name: "gold",
      namespace: "other",
    }));
    assert.deepEqual(moved.metadata, (await claimWith(spread)).metadata);
    assert.equal(moved.warnings.length, 1);
    assert.match(
      moved.warnings.join(),
      /\[OptionIgnored] BucketClaim photos: .*metadata.name and metadata.namespace/,
    );
    assert.deepEqual((await claimWith((own) => ({ ...own, namespace }))).warnings, []);
  });

  it("labels the objects of every model", async () => {
    const { registered, warnings } = await transformed([spread], () => {
      for (const { what, create } of everyComponent(cosi)) create(what.toLowerCase().replace(".", "-"), {});
    });
    const objects = registered.filter(({ type }) => type.startsWith("kubernetes:"));
    assert.ok(objects.length > 25);
    for (const { name, inputs } of objects)
      assert.deepEqual((inputs["metadata"] as Metadata).labels, { team: "shop" }, name);
    assert.deepEqual(warnings, []);
  });

  it("sees only resources that are registered, in every model and mode", async () => {
    const seen: string[] = [];
    const { registered } = await transformed([], () => {
      pulumi.runtime.registerStackTransformation(({ type, name }) => void seen.push(`${type} ${name}`));
      for (const { what, create } of everyComponent(cosi)) create(what.toLowerCase().replace(".", "-"), {});
      const common = { namespace, mode: "controller" } as const;
      const { BucketClaim, BucketAccess } = cosi.objectstorage;
      const bucketClaim = new BucketClaim("a", { ...common, bucketClassName: "gold", protocols: ["S3"] });
      new BucketAccess("b", {
        namespace,
        bucketClaim,
        bucketAccessClassName: "keys",
        credentialsSecretName: "b",
      });
      new cosi.objectbucket.ObjectBucketClaim("c", {
        ...common,
        storageClassName: "rook",
        generateBucketName: "c",
      });
    });
    const objects = (all: string[]) => all.filter((one) => one.startsWith("kubernetes:")).sort();
    assert.ok(objects(seen).length > 25);
    assert.deepEqual(objects(seen), objects(registered.map(({ type, name }) => `${type} ${name}`)));
  });

  it("adds a checksum and a Role for the program's own Secret, and not for an AppBucket's", async () => {
    const { registered } = await transformed([], () => {
      pulumi.runtime.registerStackTransformation(({ type, name, props, opts }) => {
        if (type !== "kubernetes:core/v1:Secret") return undefined;
        new k8s.rbac.v1.Role(name, { rules: [{ verbs: ["get"], resourceNames: [name] }] });
        const checksum = pulumi
          .output(props["stringData"] as object)
          .apply((data) => createHash("sha256").update(JSON.stringify(data)).digest("hex"));
        return { props: { ...props, metadata: { annotations: { checksum } } }, opts };
      });
      new k8s.core.v1.Secret("own", { stringData: { a: "b" } });
      new cosi.AppBucket("photos", { namespace, driver: new cosi.Driver("store", { endpoint }) });
    });
    assert.equal(only(registered, "Role").name, "own");
  });
});
