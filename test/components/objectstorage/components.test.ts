import assert from "node:assert/strict";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as objectstorage from "../../../components/objectstorage";
import { stringAt } from "../../../provider/kubernetes/fields";
import { Bucket as DriverBucket } from "../../../provider/resources/bucket/bucket";
import { Driver } from "../../../provider/resources/driver/driver";
import type { ErrorCode } from "../../../provider/util/errors";
import { plain } from "../../../provider/util/values";
import { errorWith } from "../../support/errors";
import { only, run, type Answer, type Registered } from "./mocks";

const claimUid = "c1a10000-0000-4000-8000-000000000001";
const bucketUid = "b0000000-0000-4000-8000-000000000002";
const accessUid = "acce5500-0000-4000-8000-000000000003";

interface Program {
  bucketClass?: Partial<objectstorage.BucketClassArgs>;
  accessClass?: Partial<objectstorage.BucketAccessClassArgs>;
  claim?: Partial<objectstorage.BucketClaimArgs>;
  access?: Partial<objectstorage.BucketAccessArgs>;
  opts?: pulumi.ComponentResourceOptions;
}

/** The README program, with overrides. */
function program(
  { bucketClass, accessClass, claim, access, opts }: Program = {},
  options?: { preview: boolean; answer?: Answer },
) {
  return run(() => {
    const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
    const gold = new objectstorage.BucketClass(
      "gold",
      { driver, deletionPolicy: "Delete", parameters: { tier: "hot" }, ...bucketClass },
      opts,
    );
    const keys = new objectstorage.BucketAccessClass(
      "keys",
      { driver, authenticationType: "Key", ...accessClass },
      opts,
    );
    const photos = new objectstorage.BucketClaim(
      "photos",
      { namespace: "shop", bucketClass: gold, protocols: ["S3"], ...claim },
      opts,
    );
    new objectstorage.BucketAccess(
      "photos-rw",
      {
        namespace: "shop",
        bucketClaim: photos,
        bucketAccessClass: keys,
        credentialsSecretName: "photos-creds",
        ...access,
      },
      opts,
    );
  }, options);
}

function specOf(resource: Registered): unknown {
  return resource.inputs["spec"];
}

function withoutMetadata({ inputs }: Registered): object {
  return Object.fromEntries(Object.entries(inputs).filter(([field]) => field !== "metadata"));
}

function custom(registered: readonly Registered[], kind: string): Registered {
  return only(registered, `objectstorage.k8s.io/v1alpha1:${kind}`);
}

function dynamic(registered: readonly Registered[], type: string): Registered {
  return only(
    registered.filter(({ type: token }) => token.startsWith("pulumi-nodejs:dynamic/")),
    type,
  );
}

describe("the components of objectstorage.k8s.io/v1alpha1", () => {
  it("write classes without a spec and with an explicit policy [OS1-007] [OS1-012]", async () => {
    const registered = await program({
      bucketClass: { deletionPolicy: undefined } as Program["bucketClass"] & object,
    });
    assert.deepEqual(withoutMetadata(custom(registered, "BucketClass")), {
      apiVersion: "objectstorage.k8s.io/v1alpha1",
      kind: "BucketClass",
      driverName: "cosi.example.com",
      deletionPolicy: "Retain",
      parameters: { tier: "hot" },
    });
    assert.deepEqual(withoutMetadata(custom(registered, "BucketAccessClass")), {
      apiVersion: "objectstorage.k8s.io/v1alpha1",
      kind: "BucketAccessClass",
      driverName: "cosi.example.com",
      authenticationType: "Key",
    });
  });

  // The API server rejects the apply of an empty map to a class that has parameters.
  it("omit the empty parameters of a class, so that its last one can be removed [OS1-010]", async () => {
    const registered = await program({
      bucketClass: { parameters: {} },
      accessClass: { parameters: pulumi.secret({}) },
    });
    for (const kind of ["BucketClass", "BucketAccessClass"])
      assert.equal("parameters" in custom(registered, kind).inputs, false, kind);
  });

  it("preview the other parameters of a class beside an unknown one", async () => {
    const region = pulumi.output<string>(pulumi.unknown as never);
    const registered = await program(
      { bucketClass: { parameters: { tier: "hot", region } } },
      { preview: true },
    );
    assert.equal(stringAt(custom(registered, "BucketClass").inputs, "parameters", "tier"), "hot");
  });

  it("pass claim and class values on for the Bucket object", async () => {
    const registered = await program();
    const { claim, bucketClass, bucketFields } = dynamic(registered, "ClaimBinding").inputs;
    assert.deepEqual(claim, { namespace: "shop", name: "photos", uid: claimUid });
    assert.deepEqual(bucketClass, {
      name: "gold",
      driverName: "cosi.example.com",
      deletionPolicy: "Delete",
      parameters: { tier: "hot" },
    });
    assert.deepEqual(bucketFields, { deletionPolicy: "Delete", protocols: ["S3"] });
    assert.deepEqual(specOf(custom(registered, "BucketClaim")), {
      bucketClassName: "gold",
      protocols: ["S3"],
    });
  });

  it("derive all names from the UIDs [OS1-032]", async () => {
    const registered = await program();
    assert.equal(dynamic(registered, "Bucket").inputs["name"], `bucket-${claimUid}`);
    assert.equal(dynamic(registered, "BucketAccess").inputs["name"], `ba-${accessUid}`);
    const data = JSON.stringify(dynamic(registered, "Secret").inputs["data"]);
    assert.ok(data.includes(`bc-${accessUid}`));
  });

  it("preview no UID that the dry run of a new object has made up [OS1-077]", async () => {
    const uid = "d4140000-0000-4000-8000-000000000004";
    /** An object has no ID until it exists. */
    const previewed = async (id: string) => {
      const answer: Answer = ({ type, inputs }) =>
        type.startsWith("kubernetes:objectstorage")
          ? { id, state: { ...(inputs as object), metadata: { namespace: "shop", uid } } }
          : undefined;
      const registered = await program({}, { preview: true, answer });
      const derived = ["ClaimBinding", "Bucket", "BucketAccess", "Secret"];
      return derived.map((type) => JSON.stringify(dynamic(registered, type).inputs).includes(uid));
    };
    assert.deepEqual(await previewed("existing"), [true, true, true, true]);
    assert.deepEqual(await previewed(""), [false, false, false, false]);
  });

  it("annotate each custom resource with its stack, for deletion without a garbage collector", async () => {
    const registered = await program({ claim: { annotations: { team: "a" }, labels: { app: "shop" } } });
    const { metadata } = custom(registered, "BucketClaim").inputs;
    assert.deepEqual(metadata, {
      namespace: "shop",
      name: "photos",
      labels: { app: "shop" },
      annotations: {
        team: "a",
        "pulumi-cosi/owner": "organization/shop/test",
        "pulumi-cosi/stack-id": "stack-id",
        "pulumi-cosi/resource": "cosi:objectstorage:BucketClaim::photos",
        "pulumi.com/deletionPropagationPolicy": "background",
        "pulumi.com/patchForce": "true",
      },
    });
  });

  it("look up each name after installing the CRDs and before writing the object", async () => {
    const registered = await program();
    const position = (suffix: string, name: string) =>
      registered.findIndex(
        ({ type, inputs }) => type.endsWith(suffix) && JSON.stringify(inputs).includes(name),
      );
    const definitions = position(":CustomResourceDefinitions", "");
    for (const kind of ["BucketClass", "BucketAccessClass", "BucketClaim", "BucketAccess"]) {
      const guard = position("kubernetes:NameGuard", `"kind":"${kind}"`);
      const object = position(`objectstorage.k8s.io/v1alpha1:${kind}`, "");
      assert.ok(definitions < guard && guard < object, kind);
    }
  });

  it("share one set of CRDs and, with a kubeconfig, one provider", async () => {
    const kubeconfig = "path/of/kubeconfig";
    const registered = await program({
      bucketClass: { kubeconfig },
      accessClass: { kubeconfig },
      claim: { kubeconfig },
      access: { kubeconfig },
    });
    only(registered, "CustomResourceDefinitions");
    assert.equal(registered.filter(({ type }) => type === "pulumi:providers:kubernetes").length, 1);
    const { kubernetes } = dynamic(registered, "Secret").inputs;
    assert.deepEqual(kubernetes, { kubeconfig, stackId: "stack-id" });
  });

  describe("with a kubernetes provider", () => {
    class App extends pulumi.ComponentResource {
      constructor(opts: pulumi.ComponentResourceOptions) {
        super("my:App", "app", {}, opts);
      }
    }
    /** Declares a class with a provider for a cluster other than the stack's. */
    const classWith = (
      options: (provider: k8s.Provider) => pulumi.ComponentResourceOptions,
      cluster: objectstorage.ClusterArgs = {},
    ) =>
      run(() => {
        const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
        const provider = new k8s.Provider("b", { kubeconfig: "path/of/b" });
        new objectstorage.BucketClass("gold", { driver, ...cluster }, options(provider));
      });
    const inherited = (provider: k8s.Provider) => ({ parent: new App({ providers: [provider] }) });

    it("take the cluster from an explicit or inherited provider", async () => {
      for (const options of [
        (provider: k8s.Provider) => ({ provider }),
        (provider: k8s.Provider) => ({ providers: [provider] }),
        (provider: k8s.Provider) => ({ providers: { kubernetes: provider } }),
        inherited,
      ]) {
        const { kubernetes } = dynamic(await classWith(options), "NameGuard").inputs;
        assert.partialDeepStrictEqual(plain(kubernetes), { kubeconfig: "path/of/b" });
      }
    });

    it("write custom resources with the explicit provider, falling back to the kubeconfig's", async () => {
      const kubeconfig = "path/of/b";
      const providerOf = async (options: Parameters<typeof classWith>[0]) =>
        custom(await classWith(options, { kubeconfig }), "BucketClass").provider;
      assert.match(await providerOf((provider) => ({ provider })), /::b::/);
      assert.match(await providerOf(() => ({ providers: [] })), /::objectstorage::/);
      assert.match(await providerOf(inherited), /::objectstorage::/);
    });
  });

  it("distinguish the objects of same-named components under different parents", async () => {
    const registered = await run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      const parent = new pulumi.ComponentResource("my:App", "app");
      new objectstorage.BucketClass("gold", { driver }, { parent });
    });
    const urn = "my:App$cosi:objectstorage:BucketClass::gold";
    assert.equal(dynamic(registered, "NameGuard").inputs["resource"], urn);
    const { metadata } = custom(registered, "BucketClass").inputs as {
      metadata: { annotations: Record<string, string> };
    };
    assert.equal(metadata.annotations["pulumi-cosi/resource"], urn);
  });

  it("keep an inline kubeconfig secret", async () => {
    const registered = await program({ access: { kubeconfig: "apiVersion: v1\nkind: Config\n" } });
    assert.deepEqual(dynamic(registered, "Secret").inputs["kubernetes"], {
      "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
      value: { kubeconfig: "apiVersion: v1\nkind: Config\n", stackId: "stack-id" },
    });
  });

  it("adopt a bucket through a static Bucket, with the class's parameters and no deletion policy [OS1-057]", async () => {
    const registered = await run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      const gold = new objectstorage.BucketClass("gold", { driver, parameters: { tier: "hot" } });
      const archive = new objectstorage.Bucket("archive", {
        bucketClass: gold,
        existingBucketId: "archive-2019",
        protocols: ["S3"],
        bucketClaim: { namespace: "shop", name: "photos" },
      });
      new objectstorage.BucketClaim("photos", {
        namespace: "shop",
        existingBucket: archive,
        protocols: ["S3"],
      });
    });
    assert.deepEqual(specOf(custom(registered, "Bucket")), {
      driverName: "cosi.example.com",
      bucketClassName: "gold",
      bucketClaim: { namespace: "shop", name: "photos" },
      protocols: ["S3"],
      deletionPolicy: "Retain",
      existingBucketID: "archive-2019",
      parameters: { tier: "hot" },
    });
    const bucket = dynamic(registered, "Bucket").inputs;
    assert.equal(bucket["existingBucketId"], "archive-2019");
    assert.equal("deletionPolicy" in bucket, false);
    assert.deepEqual(specOf(custom(registered, "BucketClaim")), {
      existingBucketName: "archive",
      protocols: ["S3"],
    });
  });
});

describe("a BucketMirror", () => {
  const mirror = (use: (mirror: objectstorage.BucketMirror) => void, parameters?: Record<string, string>) =>
    run(() => {
      const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
      const args = { driver, name: "photos-prod", ...(parameters === undefined ? {} : { parameters }) };
      use(new objectstorage.BucketMirror("photos", args));
    });

  it("writes a Bucket object named after the bucket ID, for which no sidecar creates or deletes a bucket", async () => {
    const registered = await mirror(() => undefined, { secret: "admin" });
    const object = custom(registered, "Bucket");
    assert.equal((object.inputs["metadata"] as { name: string }).name, "photos-prod");
    assert.deepEqual(specOf(object), {
      driverName: "cosi.example.com",
      bucketClassName: "",
      bucketClaim: {},
      protocols: ["S3"],
      deletionPolicy: "Retain",
      existingBucketID: "photos-prod",
      parameters: { secret: "admin" },
    });
  });

  it("supplies the name of a new bucket or the ID of an existing one", async () => {
    const created = await mirror(({ greenfield }) => new DriverBucket("photos", greenfield), {
      secret: "admin",
    });
    const { name, parameters, objects } = dynamic(created, "Bucket").inputs;
    assert.deepEqual([name, parameters], ["photos-prod", { secret: "admin" }]);
    assert.deepEqual((objects as { bucket: unknown }).bucket, { name: "photos-prod", uid: bucketUid });
    const taken = await mirror(({ brownfield }) => new DriverBucket("photos", brownfield));
    const inputs = dynamic(taken, "Bucket").inputs;
    assert.deepEqual(
      [inputs["name"], inputs["existingBucketId"], inputs["parameters"]],
      [undefined, "photos-prod", {}],
    );
    assert.equal("parameters" in (specOf(custom(taken, "Bucket")) as object), false);
  });
});

describe("the arguments of the components", () => {
  /** Simulates input from an untyped program. */
  const untyped = (value: unknown) => value as never;
  const nothing = untyped(undefined);
  const laterNothing = untyped(pulumi.output(undefined));
  const rejected: [string, Program, RegExp, ErrorCode?][] = [
    [
      "a policy in another spelling [OS1-008]",
      { bucketClass: { deletionPolicy: "delete" } },
      /\[InvalidArgument\] .*BucketClass gold: deletionPolicy is "delete".*"Retain", "Delete"/,
    ],
    [
      "a driver's name that is too long [OS1-009]",
      { bucketClass: { driverName: "a".repeat(64) } },
      /\[InvalidArgument\] .*driverName is "a{64}".*1 to 63/,
    ],
    ["a driver's name with a dash in front", { bucketClass: { driverName: "-x" } }, /driverName is "-x"/],
    [
      "the name of another driver",
      { bucketClass: { driverName: "other.example.com" } },
      /\[InvalidArgument\] .*driverName is "other\.example\.com".* "cosi\.example\.com"/,
    ],
    [
      "another authentication",
      { accessClass: { authenticationType: "Basic" } },
      /\[InvalidArgument\] .*is "Basic".*"Key", "IAM"/,
    ],
    [
      "a claim of neither class nor Bucket [OS1-016]",
      { claim: { bucketClass: nothing } },
      /BucketClaim photos: bucketClass is missing/,
    ],
    [
      "no protocol [OS1-017]",
      { claim: { protocols: [] } },
      /\[InvalidArgument\] .*protocols is \[\].* "S3", "Azure", "GCP"/,
    ],
    ["an unknown protocol [OS1-017]", { claim: { protocols: ["NFS"] } }, /protocols has "NFS"/],
    [
      "a protocol that is no list",
      { claim: { protocols: untyped("S3") } },
      /\[InvalidArgument\] .*protocols is "S3".*list/,
    ],
    [
      "a claim without protocols",
      { claim: { protocols: nothing } },
      /BucketClaim photos: protocols is missing/,
    ],
    [
      "a claim without namespace",
      { claim: { namespace: nothing } },
      /BucketClaim photos: namespace is missing/,
    ],
    [
      "a claim whose namespace turns out to be nothing",
      { claim: { namespace: laterNothing } },
      /BucketClaim photos: namespace is missing/,
    ],
    ["a class without driver", { bucketClass: { driver: nothing } }, /BucketClass gold: driver is missing/],
    [
      "an access class without driver",
      { accessClass: { driver: nothing } },
      /BucketAccessClass keys: driver is missing/,
    ],
    [
      "an access class without authentication",
      { accessClass: { authenticationType: nothing } },
      /BucketAccessClass keys: authenticationType is missing/,
    ],
    [
      "an access in another namespace than its claim [OS1-026]",
      { access: { namespace: "other" } },
      /\[InvalidArgument\] .*BucketAccess photos-rw: namespace is "other".* "shop"/,
    ],
    [
      "a protocol that the claim does not have [OS1-027]",
      { access: { protocol: "Azure" } },
      /\[InvalidArgument\] .*protocol is "Azure".* "S3"/,
    ],
    [
      "IAM without a ServiceAccount [OS1-028]",
      { accessClass: { authenticationType: "IAM" } },
      /\[InvalidArgument\] .*serviceAccountName is missing.* authenticationType IAM/,
    ],
    [
      "an unknown set of further keys",
      { access: { extraKeys: untyped(["aws"]) } },
      /BucketAccess photos-rw: extraKeys is "aws".* "aws-environment"/,
    ],
    [
      "further keys that the credentials lack",
      { claim: { protocols: ["Azure"] }, access: { protocol: "Azure", extraKeys: ["aws-environment"] } },
      /BucketAccess photos-rw: extraKeys requires S3 credentials/,
      "InvalidSecretContent",
    ],
    [
      "an unknown name of the bucket in the Secret",
      { access: { bucketInfoName: untyped("Id") } },
      /BucketAccess photos-rw: bucketInfoName is "Id".* "object", "id"/,
    ],
    ...(["namespace", "bucketClaim", "bucketAccessClass", "credentialsSecretName"] as const).map(
      (argument): [string, Program, RegExp] => [
        `an access without ${argument} [OS1-025]`,
        { access: { [argument]: nothing } },
        new RegExp(`BucketAccess photos-rw: ${argument} is (missing|required)`),
      ],
    ),
    [
      "an access whose Secret's name turns out to be nothing",
      { access: { credentialsSecretName: laterNothing } },
      /BucketAccess photos-rw: credentialsSecretName is missing/,
    ],
  ];
  for (const [what, changes, message, code = "InvalidArgument"] of rejected) {
    it(`reject ${what}, in preview and up`, async () => {
      for (const preview of [true, false])
        await assert.rejects(program(changes, { preview }), errorWith(code, message));
    });
  }

  it("reject a class and an existing Bucket together [OS1-016]", async () => {
    await assert.rejects(
      run(() => {
        const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
        const bucketClass = new objectstorage.BucketClass("gold", { driver });
        const existingBucket = new objectstorage.Bucket("archive", {
          bucketClass,
          existingBucketId: "archive",
          protocols: ["S3"],
        });
        const args = { namespace: "shop", bucketClass, existingBucket, protocols: ["S3"] };
        new objectstorage.BucketClaim("photos", args);
      }),
      errorWith("InvalidArgument", "bucketClass and existingBucket", "both set"),
    );
  });

  it("reject an access class of another driver than the bucket's [OS1-014]", async () => {
    const answer: Answer = ({ type, name, inputs }) =>
      type.endsWith(":Driver")
        ? { id: name, state: { ...(inputs as object), driverName: `${name}.example.com`, seed: "seed" } }
        : undefined;
    const declare = () => {
      const driverOf = (name: string) => new Driver(name, { endpoint: `unix:///run/cosi/${name}.sock` });
      const bucketClass = new objectstorage.BucketClass("gold", { driver: driverOf("one") });
      const namespace = "shop";
      new objectstorage.BucketAccess("rw", {
        namespace,
        bucketClaim: new objectstorage.BucketClaim("photos", { namespace, bucketClass, protocols: ["S3"] }),
        bucketAccessClass: new objectstorage.BucketAccessClass("keys", {
          driver: driverOf("other"),
          authenticationType: "Key",
        }),
        credentialsSecretName: "creds",
      });
    };
    await assert.rejects(
      run(declare, { answer }),
      errorWith(
        "InvalidArgument",
        /BucketAccess rw: bucketAccessClass.* "other\.example\.com".* "one\.example\.com"/,
      ),
    );
  });

  it("reject deleting a pre-existing bucket [OS1-068] [CASE-C23]", async () => {
    await assert.rejects(
      run(() => {
        const driver = new Driver("store", { endpoint: "unix:///run/cosi/cosi.sock" });
        const bucketClass = new objectstorage.BucketClass("gold", { driver });
        const args = {
          bucketClass,
          existingBucketId: "archive",
          protocols: ["S3"],
          deletionPolicy: "Delete",
        };
        new objectstorage.Bucket("archive", args);
      }),
      /\[InvalidArgument\] .*Bucket archive: deletionPolicy is "Delete".*existingBucketId/,
    );
  });

  it("reject an unknown mode [OS1-005]", async () => {
    await assert.rejects(
      run(() => {
        objectstorage.install({ mode: "auto" });
      }),
      /\[InvalidArgument\].*mode is "auto"/,
    );
  });

  const corrected: [string, Program, (registered: Registered[]) => unknown, unknown, string][] = [
    [
      "KEY",
      { accessClass: { authenticationType: "KEY" } },
      (registered) => dynamic(registered, "BucketAccess").inputs["authenticationType"],
      "Key",
      'authenticationType "KEY" is written as "Key"',
    ],
    [
      "s3 and GCS",
      { claim: { protocols: ["s3", "GCS"] } },
      (registered) => (specOf(custom(registered, "BucketClaim")) as { protocols: string[] }).protocols,
      ["S3", "GCP"],
      'protocols "GCS" is written as "GCP"',
    ],
  ];
  for (const [what, changes, read, expected, warning] of corrected) {
    it(`accept ${what} with a warning`, async () => {
      const registered = await program(changes);
      assert.deepEqual(read(registered), expected);
      const warnings = registered.flatMap(({ inputs }) => (inputs["warnings"] ?? []) as string[]);
      assert.ok(
        warnings.some((text) => text.includes(warning)),
        warnings.join("\n"),
      );
    });
  }

  it("write the driver's name as the class spells it [OS1-009]", async () => {
    const registered = await program({ bucketClass: { driverName: "Cosi.Example.com" } });
    assert.equal(custom(registered, "BucketClass").inputs["driverName"], "Cosi.Example.com");
  });
});
