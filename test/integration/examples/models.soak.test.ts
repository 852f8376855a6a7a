import assert from "node:assert/strict";
import { configMapKind, secretKind, type KubernetesKind } from "../../../provider/kubernetes/object";
import { kindsOf } from "../../../provider/models/cosi-2020-02/kinds";
import {
  objectBucketClaimKind,
  objectBucketKind,
  storageClassKind,
} from "../../../provider/models/objectbucket/kinds";
import { ExampleObjects202007 } from "../../support/models/cosi-2020-07/example-objects";
import { afterExample, Page } from "../../support/docs/page";
import { objectKinds202002, objectKinds202007 } from "../../support/kubernetes/cluster";
import { diagnostics, tracedRpcs } from "../../support/programs/output";
import { ExampleServers } from "../../support/examples/example-servers";
import { ExampleObjects } from "../../support/examples/objects";
import { ExampleWorkload } from "../../support/examples/workload";
import type { Stack } from "../../support/stack";
import { assertInOrder } from "../../support/models/in-order";
import { Timeline } from "../../support/models/timeline";

type Values = Readonly<Record<string, string>>;

interface Example {
  readonly up: readonly string[];
  readonly destroy: readonly string[];
  /** The bound objects. `<uid>` is the claim's UID. */
  readonly bound: readonly string[];
  readonly secret: string;
  readonly isReadOnly?: true;
  /** The `bindings` of a Bucket, by its name. */
  readonly bindings?: readonly [bucket: string, binding: string];
}

interface Model {
  /** The folder in examples/. */
  readonly name: string;
  readonly page: string;
  readonly kinds: readonly KubernetesKind[];
  readonly definitions: number;
  /** The claim "photos", if its UID names the bucket. */
  readonly claim?: KubernetesKind;
  /** A resource that the page's snippets declare. */
  readonly snippet: RegExp;
  readonly hasConfigMap?: true;
  readonly warnsOfDelete?: true;
  readonly keys: { readonly accessKeyId: string; readonly secretAccessKey: string };
  /** The endpoint, region and bucket name, from the workload's values. */
  readonly location: (values: Values) => Record<string, string | undefined>;
  /** The Secret's other keys, with their values if they are fixed. */
  readonly otherKeys?: Readonly<Record<string, RegExp>>;
  readonly greenfield: Example;
  readonly brownfield: Example;
  readonly ids: { readonly up: string; readonly workload: string; readonly destroy: string };
}

const ofProposals = ({ endpoint, region, bucketName }: Values) => ({ endpoint, region, bucketName });
const boundClaim = ["ObjectBucketClaim photos", "ObjectBucket obc-shop-photos"];
const boundAccess = ["BucketAccessRequest web", "BucketAccess bucketaccess-web-shop"];

const models: readonly Model[] = [
  {
    name: "object-bucket-claims",
    page: "docs/object-bucket-claims.md",
    kinds: [objectBucketClaimKind, objectBucketKind],
    definitions: 2,
    claim: objectBucketClaimKind,
    snippet: /ObjectBucketClaim archive create/,
    hasConfigMap: true,
    keys: { accessKeyId: "AWS_ACCESS_KEY_ID", secretAccessKey: "AWS_SECRET_ACCESS_KEY" },
    location: ({ S3_BUCKET_SSL, BUCKET_HOST = "", BUCKET_PORT = "", BUCKET_REGION, BUCKET_NAME }) => ({
      endpoint: `${S3_BUCKET_SSL === "yes" ? "https" : "http"}://${BUCKET_HOST}:${BUCKET_PORT}`,
      region: BUCKET_REGION,
      bucketName: BUCKET_NAME,
    }),
    greenfield: {
      up: ["ListBucketIds", "DriverCreateBucket", "DriverGrantBucketAccess"],
      destroy: [
        "DriverGetInfo",
        "ListAccounts",
        "DriverRevokeBucketAccess",
        "DriverGetInfo",
        "DriverDeleteBucket",
      ],
      bound: boundClaim,
      secret: "photos",
    },
    brownfield: {
      up: ["GetBucketSettings", "DriverGrantBucketAccess"],
      destroy: ["DriverGetInfo", "ListAccounts", "DriverRevokeBucketAccess"],
      bound: boundClaim,
      secret: "photos",
    },
    ids: { up: "[OBC-002]", workload: "[OBC-003] [OBC-068]", destroy: "[OBC-002]" },
  },
  {
    name: "cosi-2020-07",
    page: "examples/cosi-2020-07/README.md",
    kinds: objectKinds202007,
    definitions: 6,
    snippet: /BucketAccessRequest uploader create/,
    keys: { accessKeyId: "accessKeyID", secretAccessKey: "accessSecretKey" },
    location: ofProposals,
    warnsOfDelete: true,
    otherKeys: { protocol: /^s3$/ },
    greenfield: {
      up: ["ListBucketIds", "CreateBucket", "GrantBucketAccess"],
      destroy: ["RevokeBucketAccess", "GetCapabilities", "DeleteBucket"],
      bound: ["BucketRequest photos", "Bucket bucket-photos-shop", ...boundAccess],
      secret: "photos-creds",
      bindings: ["bucket-photos-shop", "bucketaccess-web-shop:shop/photos"],
    },
    brownfield: {
      up: ["GrantBucketAccess"],
      destroy: ["RevokeBucketAccess"],
      bound: ["BucketRequest archive", "Bucket archive", ...boundAccess],
      secret: "archive-creds",
      isReadOnly: true,
      bindings: ["archive", "bucketaccess-web-shop:shop/archive"],
    },
    ids: { up: "[K07-004] [K07-010]", workload: "[K07-004]", destroy: "[K07-007] [K07-010]" },
  },
  {
    name: "cosi-2020-02",
    page: "examples/cosi-2020-02/README.md",
    kinds: objectKinds202002,
    definitions: 3,
    claim: kindsOf("cosi.io").bucket,
    snippet: /BucketClass readers create/,
    keys: { accessKeyId: "accessKeyId", secretAccessKey: "secretKey" },
    location: ofProposals,
    warnsOfDelete: true,
    otherKeys: { protocol: /^s3$/, signatureVersion: /^V4$/, userName: /./ },
    greenfield: {
      up: ["ListBucketIds", "CreateBucket"],
      destroy: ["GetCapabilities", "DeleteBucket"],
      bound: ["Bucket photos", "BucketContent gold-<uid>"],
      secret: "photos-creds",
    },
    brownfield: {
      up: ["GrantBucketAccess"],
      destroy: ["RevokeBucketAccess"],
      bound: ["Bucket photos", "BucketContent archive-<uid>"],
      secret: "photos-creds",
      isReadOnly: true,
    },
    ids: { up: "[K02-004] [K02-011]", workload: "[K02-072]", destroy: "[K02-011]" },
  },
];

const deploymentKind: KubernetesKind = { apiVersion: "apps/v1", kind: "Deployment", plural: "deployments" };
const podKind: KubernetesKind = { apiVersion: "v1", kind: "Pod", plural: "pods" };

for (const model of models) {
  describe(`the examples in ${model.name}, on a real store and a real API server`, function () {
    this.timeout(600_000);
    let servers: ExampleServers;
    let objects: ExampleObjects;
    let timelines = 0;

    before(async () => {
      servers = await ExampleServers.start();
      objects = new ExampleObjects(servers.cluster, model.kinds);
    });
    after(() => servers.stop());

    async function startTimeline(...more: KubernetesKind[]): Promise<Timeline> {
      const { client, plane } = servers.cluster;
      const kinds = [deploymentKind, secretKind, configMapKind, ...more];
      const watched = kinds.map((kind) => ({ kind, namespaced: false }));
      const namespace = `timeline-${++timelines}`;
      await servers.cluster.createNamespace(namespace);
      return (await Timeline.start(client, plane.kubeconfig, namespace, watched)).whenWatchable();
    }

    it("can be previewed offline with the snippets of their documentation page", async () => {
      // Skips the snippet that must precede the first component.
      const parts = new Page(model.page).programParts().filter((part) => !part.includes("install("));
      const stack = await servers.stackOf(`${model.name}/greenfield`);
      stack.write(afterExample(`${model.name}/greenfield`, parts));
      await stack.succeed([
        "config",
        "set",
        "--secret",
        "--path",
        "storeKeys.AccessKeyId",
        "AK-of-the-store",
      ]);
      const preview = await stack.succeed(
        ["preview"],
        await servers.cluster.unreachable(stack.environment.folder),
      );
      assert.deepEqual(tracedRpcs(preview), []);
      assert.match(preview, model.snippet);
    });

    for (const name of ["greenfield", "brownfield"] as const) {
      describe(name, () => {
        const example = model[name];
        const isNew = name === "greenfield";
        const inputs = [
          `Secret ${example.secret}`,
          ...(model.hasConfigMap ? [`ConfigMap ${example.secret}`] : []),
        ];
        let stack: Stack;
        let bucket: string;
        let deployment: string;
        let web: ExampleWorkload;

        it(`binds ${isNew ? "a new" : "an existing"} bucket with one account, before it creates the workload ${model.ids.up}`, async () => {
          const { admin, cluster, store } = servers;
          const existing = isNew ? undefined : await servers.existingBucket();
          const config =
            existing === undefined
              ? {}
              : { bucket: existing, region: store.region, endpoint: store.endpoint };
          stack = await servers.stackOf(`${model.name}/${name}`, config);
          const timeline = await startTimeline();
          const up = await stack.up();
          const events = await timeline.texts();
          assert.deepEqual(
            // The search reads records only if earlier examples have left buckets, or if the name is fixed.
            tracedRpcs(up).filter((rpc) => rpc !== "DriverGetInfo" && rpc !== "ListReleasedBuckets"),
            example.up,
          );
          const warnings = diagnostics(up).match(/^ *(warning|error): (?!.*LoopbackEndpoint).*$/gm) ?? [];
          assert.deepEqual(
            warnings.map((text) => text.includes('Policy is "Delete"')),
            isNew && model.warnsOfDelete ? [true] : [],
          );

          const uid = (model.claim && (await cluster.get(model.claim, "photos", "shop")).metadata.uid) ?? "";
          const phases = example.bound.map((object) => [object.replace("<uid>", uid), "Bound"]);
          assert.deepEqual(await objects.phases(), Object.fromEntries(phases));
          if (example.bindings !== undefined) {
            const [object, binding] = example.bindings;
            assert.deepEqual((await new ExampleObjects202007(cluster).bucket(object))?.bindings, [binding]);
          }
          bucket = existing ?? String((await stack.outputs())["bucket"]);
          if (isNew && model.claim !== undefined) assert.equal(bucket, `photos-${uid}`);
          assert.equal(await admin.bucketsNamed(bucket), 1);
          assert.equal((await servers.createdUsers()).length, 1);
          deployment = `Deployment ${(await workloadObject()).metadata.name}`;
          for (const input of inputs) assertInOrder(events, `${input} added`, `${deployment} added`);
        });

        async function workloadObject() {
          const [found] = await servers.cluster.client.list(deploymentKind, { namespace: "shop" });
          return found ?? assert.fail("there is no Deployment");
        }

        it(`gives the workload a valid Pod, with everything it needs for this bucket and no other ${model.ids.workload}`, async () => {
          const { cluster, store, other } = servers;
          const { template } = (await workloadObject())["spec"] as { template: { spec: unknown } };
          const pod = { metadata: { namespace: "shop", name: "web" }, spec: template.spec };
          const accepted = JSON.stringify(
            (await cluster.client.create(podKind, pod, { dryRun: true }))["spec"],
          );
          const references = [...accepted.matchAll(/"(secret|configMap)(?:Name":|Ref":\{"name":)"([^"]+)"/g)];
          const used = references.map(
            ([, kind, object = ""]) => `${kind === "secret" ? "Secret" : "ConfigMap"} ${object}`,
          );
          assert.deepEqual(used.sort(), inputs.toSorted());

          const secret = await objects.secret("shop", example.secret);
          const configMap =
            model.hasConfigMap && (await cluster.get(configMapKind, example.secret, "shop"))["data"];
          const values = { ...(configMap as Values | undefined), ...secret };
          const location = { endpoint: store.endpoint, region: store.region, bucketName: bucket };
          assert.deepEqual(model.location(values), location);
          for (const key of Object.keys(values)) assert.match(key, /^[A-Za-z_][A-Za-z0-9_]*$/);
          if (isNew && model.otherKeys !== undefined) {
            const keys = [...Object.values(model.keys), ...Object.keys({ ...location, ...model.otherKeys })];
            assert.deepEqual(Object.keys(secret).sort(), keys.sort());
            for (const [key, value] of Object.entries(model.otherKeys))
              assert.match(secret[key] ?? "", value);
          }

          web = new ExampleWorkload(store, { ...values, ...location }, model.keys);
          if (!isNew) assert.equal(await web.read(bucket, "2019"), "old");
          if (example.isReadOnly) await web.assertCannotWrite(bucket);
          else await web.writeListAndDelete(bucket, "cat");
          await web.assertDenied(other, "plan");
        });

        it("makes no change and no RPC in a second up", async () => {
          assert.deepEqual(tracedRpcs(await stack.succeed(["up", "--yes", "--expect-no-changes"])), []);
        });

        it(`deletes the workload first, revokes the account, and ${isNew ? "deletes" : "retains"} the bucket ${model.ids.destroy}`, async () => {
          const { admin, cluster, other } = servers;
          const timeline = await startTimeline(...(model.claim ? [model.claim] : []));
          assert.deepEqual(tracedRpcs(await stack.destroy()), example.destroy);
          const events = await timeline.texts();
          const released = model.claim ? [`${model.claim.kind} photos status`] : [];
          for (const input of inputs)
            assertInOrder(events, `${deployment} deleted`, ...released, `${input} deleted`);
          await web.assertKeysRevoked(isNew ? other : bucket, isNew ? "plan" : "2019");
          if (isNew) assert.equal(await admin.bucketsNamed(bucket), 0);
          else assert.equal(await admin.get(bucket, "2019"), "old");
          await servers.assertNothingLeft(stack, objects);
          assert.deepEqual(await objects.namespaces("shop", "stores", "cosi-system"), []);
          assert.deepEqual(await cluster.client.list(storageClassKind), []);
          assert.equal((await objects.definitions()).length, model.definitions);
        });
      });
    }
  });
}
