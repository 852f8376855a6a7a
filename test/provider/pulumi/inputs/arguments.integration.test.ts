import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "../../../../index";
import { describeArguments } from "../../../../tools/arguments/describe";
import { describedModules } from "../../../../tools/arguments/modules";
import { run } from "../../../components/objectstorage/mocks";
import { assertCode } from "../../../support/errors";

const repository = path.join(__dirname, "..", "..", "..", "..");
const { objectstorage, objectbucket, deployment, cosi20200708, cosi20200227 } = cosi;
const models = { objectstorage, objectbucket, deployment, cosi20200708, cosi20200227 };

/** Creates a resource from untyped arguments. */
type Make = (name: string, args: unknown) => unknown;

function classesOf(prefix: string, module: object): (readonly [what: string, make: Make])[] {
  return Object.entries(module).flatMap(([name, exported]) => {
    if (typeof exported !== "function" || !("__pulumiType" in exported)) return [];
    const Class = exported as new (name: string, args: unknown) => unknown;
    return [[`${prefix}${name}`, (instance, args) => new Class(instance, args)] as const];
  });
}

const classes = [
  ...classesOf("", cosi),
  ...Object.entries(models).flatMap(([model, module]) => classesOf(`${model}.`, module)),
];

/** Returns the error that a program gets when it creates one resource. */
async function errorOf(make: () => unknown): Promise<string> {
  try {
    await run(make, { preview: true });
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
  return "nothing";
}

/** Bypasses type checking, as a JavaScript program does. */
function untyped(args: unknown): never {
  return args as never;
}

describe("argument descriptions", function () {
  this.timeout(120_000);

  it("match the TypeScript classes; npm run generate:arguments regenerates them", () => {
    const described = describeArguments();
    assert.deepEqual(
      [...described.keys()],
      describedModules.map(({ file }) => file),
    );
    for (const [file, written] of described) {
      const text = fs.readFileSync(path.join(repository, file), "utf8");
      assert.deepEqual(JSON.parse(text), JSON.parse(JSON.stringify(written)), file);
    }
  });
});

describe("arguments of an untyped program", () => {
  it("are covered for every class", () => {
    assert.ok(classes.length >= 25, classes.map(([what]) => what).join(", "));
  });

  for (const [what, make] of classes) {
    const className = what.replace(/.*\./, "");

    it(`are rejected if unknown to ${what}`, async () => {
      const message = await errorOf(() => make("one", { nonsense: true }));
      assertCode(message, "InvalidArgument", `${className} one: `, /nonsense .*not a known/, "Valid names");
    });

    it(`are required by ${what}`, async () => {
      const message = await errorOf(() => make("one", null));
      assertCode(message, "InvalidArgument", `${className} one: args `, /object with \w/);
    });
  }

  for (const [model, { install }] of Object.entries(models)) {
    it(`are rejected if unknown to ${model}.install`, async () => {
      const message = await errorOf(() => {
        install(untyped({ removeCRDs: true }));
      });
      assertCode(message, "InvalidArgument", `${model}.install: removeCRDs `, '"removeCrds"');
    });
  }

  const wrong: readonly (readonly [title: string, make: () => unknown, message: string])[] = [
    [
      "a misspelt policy",
      () => new cosi.Bucket("photos", untyped({ driver: driver(), deletionpolicy: "Delete" })),
      'Bucket photos: deletionpolicy is not a known argument. Did you mean "deletionPolicy"?',
    ],
    [
      "a setting outside settings",
      () => new cosi.Bucket("photos", untyped({ driver: driver(), versioning: true })),
      'Bucket photos: versioning is not a known argument. Did you mean "settings.versioning"?',
    ],
    [
      "a driver by its name",
      () => new cosi.Bucket("photos", untyped({ driver: "cosi-driver-s3" })),
      "Bucket photos: driver must be a cosi.Driver, not a string. Pass the resource itself",
    ],
    [
      "no driver",
      () => new cosi.Bucket("photos", untyped({})),
      "Bucket photos: driver is required and must be a cosi.Driver",
    ],
    [
      "a driver as an output",
      () => new cosi.Bucket("photos", untyped({ driver: pulumi.output(1) })),
      "Bucket photos: driver must be a cosi.Driver, not an output. Pass the resource itself",
    ],
    [
      "a claim for a bucket",
      () => new cosi.BucketAccess("rw", untyped({ bucket: claim() })),
      "BucketAccess rw: bucket must be a cosi.Bucket, not a resource (cosi.objectstorage.BucketClaim). The keys of a BucketClaim need a BucketAccessClass, so declare a cosi.objectstorage.BucketAccess instead",
    ],
    [
      "a text for a list",
      () => new cosi.Driver("store", untyped({ command: "cosi-driver-s3" })),
      "Driver store: command must be a list, not a string",
    ],
    [
      "a text for true or false",
      () => new cosi.Bucket("photos", untyped({ driver: driver(), protectData: "no" })),
      "Bucket photos: protectData must be true or false, not a string",
    ],
    [
      "a rotation that is none",
      () => new cosi.BucketAccess("rw", untyped({ bucket: bucket(), rotation: true })),
      "BucketAccess rw: rotation must be a map with trigger, everyDays, overlapHours, whenInUse, waitSeconds, not a boolean",
    ],
    [
      "a misspelt part of an argument",
      () => new cosi.BucketAccess("rw", untyped({ bucket: bucket(), rotation: { everyDay: 5 } })),
      'BucketAccess rw: rotation.everyDay is not a known property. Did you mean "everyDays"?',
    ],
    [
      "several at once",
      () => new cosi.Bucket("photos", untyped({ driver: driver(), paramters: {}, name: 5 })),
      'Bucket photos: paramters is not a known argument. Did you mean "parameters"? name must be a string, not a number. Put it in quotes',
    ],
    [
      "a class by its name",
      () =>
        new objectstorage.BucketClaim(
          "c",
          untyped({ namespace: "a", bucketClass: "gold", protocols: ["S3"] }),
        ),
      "BucketClaim c: bucketClass must be a cosi.objectstorage.BucketClass, not a string. Pass the resource itself",
    ],
    [
      "a class of buckets for one of accesses",
      () =>
        new objectstorage.BucketAccess(
          "rw",
          untyped({
            namespace: "a",
            bucketClaim: claim(),
            bucketAccessClass: bucketClass("of-access"),
            credentialsSecretName: "creds",
          }),
        ),
      "BucketAccess rw: bucketAccessClass must be a cosi.objectstorage.BucketAccessClass, not a resource (cosi.objectstorage.BucketClass). Pass a resource of the expected type",
    ],
    [
      "an object for its name",
      () =>
        new objectbucket.ClaimUserRole(
          "users",
          untyped({ namespace: new k8s.core.v1.Namespace("a"), subjects: [] }),
        ),
      "ClaimUserRole users: namespace must be a string, not a resource (kubernetes:core/v1:Namespace)",
    ],
  ];

  for (const [title, make, expected] of wrong) {
    it(`are rejected with ${title}`, async () => {
      assert.equal(await errorOf(make), `[InvalidArgument] ${expected}`);
    });
  }

  it("may be unset or contain unknown values", async () => {
    const message = await errorOf(() => {
      const name = pulumi.output("photos-1");
      new cosi.Bucket("photos", untyped({ driver: driver(), name, parameters: null, paramters: undefined }));
      new cosi.Driver("env", untyped({ command: ["x"], environment: { A: undefined, B: name } }));
    });
    assert.equal(message, "nothing");
  });

  it("give a class its default name if name is null", async () => {
    let className: unknown;
    await run(() => {
      const gold = new objectstorage.BucketClass("gold", untyped({ driver: driver(), name: null }));
      gold.className.apply((name) => (className = name));
    });
    assert.equal(className, "gold");
  });

  it("accept a user-defined subclass", async () => {
    class OurClass extends objectstorage.BucketClass {}
    class OurDriver extends cosi.Driver {}
    const message = await errorOf(() => {
      const ours = new OurDriver("ours", { command: ["cosi-driver-s3"] });
      const gold = new OurClass("gold", { driver: ours, deletionPolicy: "Delete" });
      new objectstorage.BucketClaim("c", { namespace: "a", bucketClass: gold, protocols: ["S3"] });
    });
    assert.equal(message, "nothing");
  });

  function driver(): cosi.Driver {
    return new cosi.Driver("store", { endpoint: "unix:///run/cosi.sock" });
  }

  function bucket(): cosi.Bucket {
    return new cosi.Bucket("made", { driver: driver() });
  }

  function bucketClass(name: string): cosi.objectstorage.BucketClass {
    return new objectstorage.BucketClass(name, { driver: driver(), deletionPolicy: "Delete" });
  }

  function claim(): cosi.objectstorage.BucketClaim {
    return new objectstorage.BucketClaim("made", {
      namespace: "a",
      bucketClass: bucketClass("of-claim"),
      protocols: ["S3"],
    });
  }
});
