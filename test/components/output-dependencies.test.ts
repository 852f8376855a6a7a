import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { Result } from "@pulumi/pulumi/proto/resource_pb";
import * as cosi from "../../index";
import { fieldAt, stringAt } from "../../provider/kubernetes/fields";
import { isUnknown } from "../../provider/util/values";
import { withMocks } from "../../testing/mocks";
import { everyComponent, type ResourceFactory } from "../support/programs/components/every-component";

const namespace = "shop";
const endpoint = "unix:///run/cosi/cosi.sock";
const { BucketAccess, BucketClaim } = cosi.objectstorage;
const { ObjectBucketClaim } = cosi.objectbucket;

/** `<type> <name>`, where the type is `component`, `object` for @pulumi/kubernetes, or the last part of the token. */
function shortUrn(urn: string): string {
  const [, provider, type = "", name] = /([\w-]+):[^:$]+:(\w+)::([^:]+)$/.exec(urn) ?? [];
  if (name === undefined) return "";
  if (provider === "cosi") return `component ${name}`;
  return `${provider === "kubernetes" ? "object" : type} ${name}`;
}

interface Registration {
  readonly urn: string;
  readonly parent: string;
  readonly values: unknown;
  /** The dependencies of each input. */
  readonly inputs: Readonly<Record<string, string[]>>;
  readonly dependsOn: string[];
  readonly protect: boolean;
  readonly retain: boolean | "inherited";
  readonly deletedWith: string;
}

let makers: ResourceFactory[];

/**
 * Runs a program with mocks, and returns what the SDK sends to the engine, with short URNs.
 *
 * @param failing The types that fail, as under `--continue-on-error`.
 */
async function registrations(program: () => void, failing?: RegExp): Promise<Registration[]> {
  const found: Registration[] = [];
  await pulumi.runtime.setMocks(withMocks(), "shop", "test", false, "organization");
  const monitor = pulumi.runtime.getMonitor() ?? assert.fail("there is no monitor");
  const register = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request, callback) => {
    if (typeof callback !== "function") throw new Error("a registration has no metadata");
    const inputs: Record<string, string[]> = {};
    request.getPropertydependenciesMap().forEach((urns, key) => {
      inputs[key] = urns.getUrnsList().map(shortUrn);
    });
    found.push({
      urn: shortUrn(`${request.getType()}::${request.getName()}`),
      parent: shortUrn(request.getParent()),
      values: request.getObject()?.toJavaScript(),
      inputs,
      dependsOn: request.getDependenciesList().map(shortUrn).toSorted(),
      protect: request.getProtect() === true,
      retain: request.hasRetainondelete() ? request.getRetainondelete() === true : "inherited",
      deletedWith: shortUrn(request.getDeletedwith()),
    });
    return register(request, (error, response) => {
      const hasFailed = failing?.test(request.getType()) === true;
      callback(error, hasFailed ? response.setResult(Result.FAIL) : response);
    });
  };
  await pulumi.runtime.runInPulumiStack(() => {
    makers = everyComponent(cosi);
    program();
    return Promise.resolve();
  });
  await pulumi.runtime.disconnect();
  return found;
}

class Consumer extends pulumi.CustomResource {
  constructor(name: string, inputs: pulumi.Inputs) {
    super("test:index:Consumer", name, inputs);
  }
}

/** Declares a resource that reads every output of `component`. */
function consume(name: string, component: object) {
  const internal = ["urn", "boundNamespace", "copiedClass"];
  const outputs = Object.entries(component).filter(
    ([key, value]) => pulumi.Output.isInstance(value) && !internal.includes(key),
  );
  return new Consumer(name, Object.fromEntries(outputs));
}

type Options = pulumi.ComponentResourceOptions;
type Make = (name: string, opts: Options) => object;
type Source = (name: string) => Partial<cosi.AppBucketArgs>;

function bucketNameOf(component: object): pulumi.Output<string> {
  const name: unknown = Reflect.get(component, "bucketName");
  return pulumi.Output.isInstance<string>(name) ? name : assert.fail("the component has no bucketName");
}

const mode = "controller";
const controlledClaim = (name: string, opts?: Options) =>
  new BucketClaim(name, { namespace, mode, bucketClassName: "gold", protocols: ["S3"] }, opts);
const controlledAccess = (more: object) => (name: string, opts: Options) => {
  const args = { namespace, bucketAccessClassName: "keys", credentialsSecretName: name, ...more };
  return new BucketAccess(name, { ...args, bucketClaim: controlledClaim(`of-${name}`) }, opts);
};
const operatorClaim = (more: object) => (name: string, opts: Options) =>
  new ObjectBucketClaim(name, { namespace, mode, storageClassName: "gold", bucketName: name, ...more }, opts);
const fromDriver = (name: string) => ({ driver: new cosi.Driver(`of-${name}`, { endpoint }) });
const fromClass = () => ({ bucketClassName: "gold", bucketAccessClassName: "keys" });
const appBucket = (source: Source) => (name: string, opts?: Options) =>
  new cosi.AppBucket(name, { namespace, ...source(name) }, opts);
const appAccess = (source: Source) => (name: string, opts: Options) =>
  new cosi.AppBucketAccess(name, { bucket: appBucket(source)(`of-${name}`) }, opts);
const listed = (wanted: string) => (name: string, opts: Options) =>
  (makers.find(({ what }) => what === wanted) ?? assert.fail(wanted)).create(name, opts);

/** How to declare each component, the only resource that its outputs may depend on, and its key if that rotates. */
const components: Record<string, readonly [make: Make, through: string, key?: string]> = {
  "AppBucket with a driver": [appBucket(fromDriver), "Secret", "BucketAccess"],
  "AppBucket without a key": [
    appBucket((name) => ({ ...fromDriver(name), serviceAccountName: "web" })),
    "Secret",
    "BucketAccess",
  ],
  "AppBucket with a BucketClass": [appBucket(fromClass), "Secret", "BucketAccess"],
  "AppBucket with a StorageClass": [appBucket(() => ({ storageClassName: "gold" })), "Secret"],
  "AppBucketAccess with a driver": [appAccess(fromDriver), "Secret", "BucketAccess"],
  "AppBucketAccess with a BucketClass": [appAccess(fromClass), "Secret", "BucketAccess"],
  AppDatabase: [
    (name, opts) => {
      const driver = new cosi.Driver(`of-${name}`, { endpoint, contract: "deployment.v1alpha1" });
      return new cosi.AppDatabase(name, { namespace, driver }, opts);
    },
    "Secret",
    "DeploymentAccess",
  ],
  AppDatabaseAccess: [
    (name, opts) => {
      const driver = new cosi.Driver(`of-${name}`, { endpoint, contract: "deployment.v1alpha1" });
      const database = new cosi.AppDatabase(`of-${name}`, { namespace, driver });
      return new cosi.AppDatabaseAccess(name, { database }, opts);
    },
    "Secret",
    "DeploymentAccess",
  ],
  "a controller's BucketClaim": [controlledClaim, "component"],
  "a controller's BucketAccess": [controlledAccess({}), "WorkloadAnchor", "BucketAccess"],
  "a controller's rotating BucketAccess": [
    controlledAccess({ rotation: { trigger: 1 } }),
    "WorkloadAnchor",
    "BucketAccess",
  ],
  "an operator's ObjectBucketClaim": [operatorClaim({}), "WorkloadAnchor"],
  "an operator's ObjectBucketClaim with our Secret": [operatorClaim({ secretName: "own" }), "WorkloadAnchor"],
  ...Object.fromEntries(
    [
      ["objectstorage.BucketClaim", "component"],
      ["objectstorage.Bucket", "component"],
      ["objectstorage.BucketAccess", "WorkloadAnchor", "BucketAccess"],
      ["objectbucket.ObjectBucketClaim", "WorkloadAnchor", "BucketAccess"],
      ["deployment.DeploymentRequest", "component"],
      ["deployment.Deployment", "component"],
      ["deployment.DeploymentAccess", "WorkloadAnchor", "DeploymentAccess"],
      ["cosi20200708.BucketRequest", "component"],
      ["cosi20200708.Bucket", "component"],
      ["cosi20200708.BucketAccessRequest", "WorkloadAnchor"],
      ["cosi20200227.Bucket", "WorkloadAnchor"],
    ].map(
      ([what = "", through = "", key]) =>
        [
          what,
          key === undefined ? ([listed(what), through] as const) : ([listed(what), through, key] as const),
        ] as const,
    ),
  ),
};

const retainingComponents: pulumi.ResourceTransformation = ({ type, props, opts }) =>
  type.startsWith("cosi:") ? { props, opts: { ...opts, retainOnDelete: true } } : undefined;

describe("the dependencies and options that components register", function () {
  this.timeout(120_000);
  const cases = Object.entries(components).map(([title, [make, through, key]], index) => {
    return { title, make, through, key, name: `made-${index}` };
  });
  let all: Registration[];
  const find = (wanted: string) => all.find(({ urn }) => urn === wanted) ?? assert.fail(wanted);
  const childrenOf = (name: string) => all.filter(({ parent }) => parent === `component ${name}`);

  before(async () => {
    all = await registrations(() => {
      for (const { make, name } of cases) consume(name, make(name, { protect: true, retainOnDelete: true }));
      consume("plain", appBucket(fromDriver)("plain"));
      appBucket(fromDriver)("transformed", { transformations: [retainingComponents] });
      controlledAccess({})("access", {});
      const existingBucketName = bucketNameOf(listed("objectstorage.Bucket")("old", {}));
      new BucketClaim("named", { namespace, protocols: ["S3"], ...fromDriver("named"), existingBucketName });
      const bucketInstanceName = bucketNameOf(listed("cosi20200708.BucketRequest")("first", {}));
      new cosi.cosi20200708.BucketRequest("second", { namespace, protocol: "s3", bucketInstanceName });
    });
  });

  for (const { title, through, name } of cases) {
    it(`make the outputs of ${title} depend only on its ${through}`, () => {
      assert.deepEqual(find(`Consumer ${name}`).dependsOn, [`${through} ${name}`]);
      if (through !== "WorkloadAnchor") return;
      const anchor = find(`WorkloadAnchor ${name}`);
      assert.deepEqual(Object.values(anchor.inputs).flat(), []);
      // The anchor is deleted before every other child.
      const reached = new Set<string>([anchor.urn]);
      for (const urn of reached) for (const other of find(urn).dependsOn) reached.add(other);
      assert.deepEqual(
        childrenOf(name).filter(({ urn }) => !reached.has(urn)),
        [],
      );
    });
  }

  it("make only the missing outputs of a claim or a static bucket depend on the child that has failed", async () => {
    const claims = cases.filter(({ through }) => through === "component");
    const failed = await registrations(() => {
      for (const { make, name } of claims) consume(name, make(name, {}));
    }, /dynamic.*:(Bucket|AdminBucket|BucketClaim|Deployment)$/);
    for (const { title, name } of claims) {
      const { inputs, values } = failed.find(({ urn }) => urn === `Consumer ${name}`) ?? assert.fail(title);
      const published = Object.entries(inputs).filter(([, urns]) => urns.includes(`component ${name}`));
      const isMissing = (key: string) => isUnknown(fieldAt(values, key));
      assert.ok(
        published.some(([key]) => isMissing(key)),
        title,
      );
      for (const [key, urns] of published) {
        if (isMissing(key)) assert.match(urns.join(), new RegExp(`(Bucket|Claim|Deployment) ${name}`), title);
        else assert.deepEqual(urns, [`component ${name}`], `${title}: ${key}`);
      }
    }
  });

  it("let a setting of a claim derive from the claim's own name", async () => {
    const registered = await registrations(() => {
      const [claimName, resolve] = pulumi.deferredOutput<string>();
      const settings = { tags: { claim: claimName } };
      const args = { namespace, protocols: ["S3"], bucketClassName: "gold", settings, ...fromDriver("own") };
      resolve(new BucketClaim("own", args).claimName);
    });
    const bucket = registered.find(({ urn }) => urn === "Bucket own");
    assert.equal(stringAt(bucket?.values, "settings", "tags", "claim"), "own");
  });

  it("keep the values and secrecy of outputs", () => {
    const { values } = find("Consumer plain");
    assert.equal(stringAt(values, "secretName"), "plain");
    assert.match(stringAt(values, "endpoint") ?? "", /^https?:/);
    assert.equal(
      stringAt(values, "secretAccessKey", pulumi.runtime.specialSigKey),
      pulumi.runtime.specialSecretSig,
    );
  });

  it("still carry a replacement to our own accesses and claims", () => {
    assert.ok(find("BucketAccess access").inputs["spec"]?.includes("BucketClaim of-access"));
    assert.ok(find("Lookup named").inputs["name"]?.includes("NameGuard old"));
    assert.ok(find("RequestBinding second").inputs["bucketInstanceName"]?.includes("Bucket first"));
  });

  for (const { title, key, name } of cases.filter((one) => one.key !== undefined)) {
    it(`leave the key of ${title} replaceable under protect and retainOnDelete`, () => {
      const unprotected = childrenOf(name).filter(({ protect }) => !protect);
      assert.deepEqual(
        unprotected.map(({ urn, retain, deletedWith }) => [urn, retain, deletedWith]),
        [[`${key} ${name}`, false, `component ${name}`]],
      );
    });
  }

  it("leave the key replaceable if a transformation retains the component", () => {
    const { retain, deletedWith } = find("BucketAccess transformed");
    assert.deepEqual([retain, deletedWith], [false, "component transformed"]);
  });

  it("revoke the key with a component that is not retained", () => {
    const { retain, deletedWith } = find("BucketAccess plain");
    assert.deepEqual([retain, deletedWith], ["inherited", ""]);
  });
});
