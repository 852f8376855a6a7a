import assert from "node:assert/strict";
import {
  secretKind,
  type KubernetesKind,
  type KubernetesObject,
} from "../../../../provider/kubernetes/object";
import { Workflow202007 } from "../../../support/models/cosi-2020-07/workflow";
import { errors } from "../../../support/programs/output";
import type { Stack } from "../../../support/stack";
import { forceDelete } from "../../../support/kubernetes/manual-changes";
import { kinds, specOf } from "../../../support/models/cosi-2020-07/crds";

const podKind: KubernetesKind = { apiVersion: "v1", kind: "Pod", plural: "pods" };
const up = ["up", "--yes", "--skip-preview"];
const destroy = ["destroy", "--yes", "--skip-preview"];

interface Choice {
  readonly secret: string;
  readonly gold: string;
  readonly keys: string;
  readonly prefix: string;
  readonly protectData: boolean;
}

const first: Choice = {
  secret: "photos-creds",
  gold: 'releasePolicy: "Delete", parameters: { tier: "one" }',
  keys: 'policyActions: { allow: ["read"] }',
  prefix: "photos-",
  protectData: true,
};

/** Other parameters, no policy actions, and another Secret. */
const edited: Choice = {
  ...first,
  secret: "other-creds",
  gold: 'releasePolicy: "Delete", parameters: { tier: "two" }',
  keys: "",
};

describe("a program for the COSI proposal of 2020-07-08, with the real CLI and only an API server", function () {
  this.timeout(600_000);
  let workflow: Workflow202007;
  let stack: Stack;
  let firstPreview: string;
  /** Recorded after the first `up`. */
  let bucketId: string;
  let granted: ReadonlyMap<string, string> | undefined;

  const program = ({ secret, gold, keys, prefix, protectData }: Choice): string =>
    `${workflow.programHead(gold, keys)}
import * as k8s from "@pulumi/kubernetes";
const photos = new july.BucketRequest("photos", {
  namespace, protocol: "s3", bucketClass: gold, bucketPrefix: ${JSON.stringify(prefix)}, protectData: ${String(protectData)},
});
const web = new july.BucketAccessRequest("web", {
  namespace, bucketRequest: photos, bucketAccessClass: keys, accessSecretName: ${JSON.stringify(secret)}, connectionKeys: true,
});
const archive = new july.BucketClass("archive", { driver, name: "archive-" + namespace, protocol: "s3" });
new july.BucketRequest("kept", {
  namespace, protocol: "s3", bucketClass: archive, bucketPrefix: process.env["JULY_RETAINED"] ?? "kept-",
});
new k8s.core.v1.Pod("web", {
  metadata: { namespace, name: "web", annotations: {
    "pulumi.com/skipAwait": "true", "pulumi.com/deletionPropagationPolicy": "background",
  } },
  spec: { terminationGracePeriodSeconds: 0, automountServiceAccountToken: false, containers: [{ name: "web", image: "web" }],
    volumes: [{ name: "keys", secret: { secretName: web.secretName } }] },
});
export const bucketId = photos.bucketId;
export const secretName = web.secretName;
`;

  const find = (kind: KubernetesKind, name: string): Promise<KubernetesObject | undefined> => {
    const clusterWide = kind === kinds.bucket || kind === kinds.bucketAccess;
    return workflow.cluster.client.get(
      kind,
      clusterWide ? { name } : { name, namespace: workflow.namespace },
    );
  };
  const phaseOf = async (kind: KubernetesKind, name: string): Promise<unknown> =>
    ((await find(kind, name))?.["status"] as { phase?: string } | undefined)?.phase;
  const bucketName = (): string => `bucket-photos-${workflow.namespace}`;
  const accessName = (): string => `bucketaccess-web-${workflow.namespace}`;
  const written = (secret = first.secret): Promise<(KubernetesObject | undefined)[]> =>
    Promise.all([
      find(kinds.bucketRequest, "photos"),
      find(kinds.bucketAccessRequest, "web"),
      find(kinds.bucket, bucketName()),
      find(kinds.bucketAccess, accessName()),
      find(secretKind, secret),
    ]);

  before(async () => {
    workflow = await Workflow202007.start();
    const account = { apiVersion: "v1", kind: "ServiceAccount", plural: "serviceaccounts" };
    const metadata = { namespace: workflow.namespace, name: "default" };
    await workflow.cluster.client.create(account, { metadata });
    stack = await workflow.stack(program(first));
    ({ text: firstPreview } = await stack.run(["preview", "--diff"]));
    assert.deepEqual(workflow.driver.rpcs(), []);
    await stack.succeed(up);
    [granted] = workflow.driver.requests().grant.map(({ permissions }) => permissions);
    ({ bucketId } = (await stack.outputs()) as { bucketId: string });
  });

  after(() => workflow.stop());

  it("shows no placeholder name in its first preview", () => {
    assert.match(firstPreview, /cosi:cosi20200708:BucketRequest/);
    assert.doesNotMatch(firstPreview, /photos-[0-9a-f]{8}-/);
  });

  it("deploys in one up, with Bucket and BucketAccess as children of their requests [K07-003] [K07-001] [K07-010]", async () => {
    assert.deepEqual(workflow.driver.rpcs().sort(), ["create", "create", "grant"]);
    const { resources } = await stack.state();
    const childrenOf = (parent: string): string[] =>
      resources
        .filter((resource) => resource.parent?.endsWith(parent) === true)
        .map(({ type }) => type.replace(/^.*:/, ""))
        .sort();
    assert.deepEqual(childrenOf("cosi20200708:BucketRequest::photos"), [
      "Bucket",
      "BucketRequest",
      "NameGuard",
      "RequestBinding",
    ]);
    assert.deepEqual(childrenOf("cosi20200708:BucketAccessRequest::web"), [
      "AccessRequestBinding",
      "BucketAccess",
      "BucketAccessRequest",
      "BucketBinding",
      "NameGuard",
      "Secret",
      "Secret",
      "WorkloadAnchor",
    ]);
    const { client } = workflow.cluster;
    const own = (objects: readonly KubernetesObject[]) =>
      objects.filter(({ metadata }) => metadata.name.endsWith(workflow.namespace)).length;
    assert.equal(own(await client.list(kinds.bucket)), 2);
    assert.equal(own(await client.list(kinds.bucketAccess)), 1);
  });

  it("applies the defaults: Retain, private, its own namespace, no prefix, no parameters [K07-112] [K07-054]", async () => {
    const { client } = workflow.cluster;
    const { namespace, provisioner } = workflow;
    const bucketClass = await client.get(kinds.bucketClass, { name: `archive-${namespace}` });
    const named = { apiVersion: "cosi.io/v1alpha1", kind: "BucketClass", metadata: null };
    assert.deepEqual(
      { ...bucketClass, metadata: null },
      {
        ...named,
        provisioner,
        protocol: "s3",
        releasePolicy: "Retain",
        isDefaultBucketClass: false,
        anonymousAccessMode: "private",
      },
    );
    const { protocol, ...spec } = specOf(await find(kinds.bucket, `bucket-kept-${namespace}`));
    assert.ok(protocol !== undefined);
    assert.deepEqual(spec, {
      provisioner,
      bucketClassName: `archive-${namespace}`,
      releasePolicy: "Retain",
      anonymousAccessMode: "private",
      permittedNamespaces: [{ name: namespace, uid: await workflow.uidOfNamespace(namespace) }],
      parameters: {},
    });
  });

  it("writes the same credentials to both Secrets, sets their owners, and adds connection details for the workload [K07-073] [K07-074] [K07-075]", async () => {
    const [provisionerNamespace = ""] = workflow.provisioner.split("/");
    const source = await workflow.cluster.client.get(secretKind, {
      namespace: provisionerNamespace,
      name: accessName(),
    });
    const copy = await find(secretKind, first.secret);
    const decode = (object: KubernetesObject | undefined): Record<string, string> =>
      Object.fromEntries(
        Object.entries((object?.["data"] ?? {}) as Record<string, string>).map(([key, value]) => [
          key,
          Buffer.from(value, "base64").toString(),
        ]),
      );
    const keys = {
      accessKeyID: `AK-${accessName()}`,
      accessSecretKey: `s3cr3t/of+${accessName()}`,
      endpoint: "http://127.0.0.1:9",
      region: "eu-1",
    };
    assert.deepEqual(decode(source), keys);
    assert.deepEqual(decode(copy), { ...keys, protocol: "s3", bucketName: bucketId });
    assert.equal(copy?.["type"], "Opaque");
    const owners = async (kind: KubernetesKind, name: string) => {
      const { uid } = (await find(kind, name))?.metadata ?? {};
      return [{ apiVersion: "cosi.io/v1alpha1", kind: kind.kind, name, uid, controller: true }];
    };
    assert.deepEqual(source?.metadata.ownerReferences, await owners(kinds.bucketAccess, accessName()));
    assert.deepEqual(copy.metadata.ownerReferences, await owners(kinds.bucketAccessRequest, "web"));
  });

  it("has an empty second preview and up, with no RPC or write, even after a refresh [K07-142] [K07-030] [K07-056]", async () => {
    const before = await written();
    workflow.driver.forget();
    for (const args of [
      [...up, "--expect-no-changes"],
      ["preview", "--refresh", "--expect-no-changes"],
    ]) {
      const { code, text } = await stack.run(args);
      assert.equal(code, 0, text);
      assert.doesNotMatch(text, /warning: /);
    }
    assert.match(firstPreview, /warning: BucketClass gold-.*: releasePolicy is "Delete": .* data/);
    assert.deepEqual(await written(), before);
    assert.deepEqual(workflow.driver.rpcs(), []);
    assert.equal(specOf(before[0])["bucketInstanceName"], bucketName());
  });

  it("updates only the class when its mutable fields are edited [K07-059] [K07-050]", async () => {
    const gold = 'releasePolicy: "Retain", anonymousAccessMode: "ro", parameters: { tier: "one" }';
    stack.write(program({ ...first, gold }));
    const steps = await stack.plannedSteps();
    const changed = steps.filter(({ op }) => op !== "same");
    assert.deepEqual(
      changed.map(({ op, urn }) => [op, urn.replace(/^.*::/, "")]),
      [["update", "gold"]],
      JSON.stringify(changed.map(({ op, urn }) => [op, urn])),
    );
  });

  it("moves the credentials to another Secret, written first, and replaces a class, without a call [K07-069] [K07-050]", async () => {
    const spec = specOf(await find(kinds.bucket, bucketName()));
    workflow.driver.forget();
    await workflow.timeline.restart();
    stack.write(program(edited));
    await stack.succeed(up);
    const texts = await workflow.timeline.texts();
    const [createdCount, gone] = ["Secret other-creds added", `Secret ${first.secret} deleted`].map((text) =>
      texts.indexOf(text),
    );
    assert.ok(
      createdCount !== undefined && gone !== undefined && createdCount >= 0 && gone > createdCount,
      texts.join("\n"),
    );
    assert.deepEqual(workflow.driver.rpcs(), []);
    assert.equal(specOf(await find(kinds.bucketAccessRequest, "web"))["accessSecretName"], "other-creds");
    assert.deepEqual(specOf(await find(kinds.bucket, bucketName())), spec);
  });

  it("restores deleted objects after a refresh: a Secret without an RPC, a Bucket by repeating its create [K07-143]", async () => {
    workflow.driver.forget();
    const { client } = workflow.cluster;
    await client.delete(secretKind, { namespace: workflow.namespace, name: edited.secret });
    await forceDelete(client, kinds.bucket, { name: bucketName() });
    const { text } = await stack.run(["refresh", "--yes", "--skip-preview"]);
    assert.match(text, /Secret|deleted/);
    assert.deepEqual(workflow.driver.rpcs(), []);
    await stack.succeed(up);
    assert.ok((await find(secretKind, edited.secret)) !== undefined);
    for (const { bucketName: sent } of workflow.driver.requests().create) assert.equal(sent, bucketId);
    assert.equal(await phaseOf(kinds.bucket, bucketName()), "Bound");
    const bucket = await find(kinds.bucket, bucketName());
    assert.deepEqual(specOf(bucket)["bindings"], [`${accessName()}:${workflow.namespace}/photos`]);
    assert.deepEqual(bucket?.metadata.finalizers, ["cosi.io/finalizer"]);
    const again = await stack.run(["preview", "--refresh", "--expect-no-changes"]);
    assert.equal(again.code, 0, again.text);
  });

  it("rejects a replacement that would delete data or conflict with a retained Bucket [K07-032] [K07-078]", async () => {
    stack.write(program({ ...edited, prefix: "films-" }));
    const refused = await stack.run(["preview"]);
    assert.notEqual(refused.code, 0);
    assert.match(errors(refused.text).join("\n"), /\[DataProtected\]/);
    stack.write(program({ ...edited, protectData: false }));
    await stack.succeed(up);
    // The values copied from the class when the bucket was created apply.
    const retained = await stack.run(["preview"], { JULY_RETAINED: "films-" });
    assert.notEqual(retained.code, 0);
    assert.match(errors(retained.text).join("\n"), /\[RequestNotReplaceable\].*releasePolicy Retain/s);
    workflow.driver.forget();
    stack.write(program({ ...edited, prefix: "films-", protectData: false }));
    await stack.succeed(up);
    assert.deepEqual(workflow.driver.rpcs(), ["revoke", "delete", "create", "grant"]);
    const { create, revoke } = workflow.driver.requests();
    assert.match(create[0]?.bucketName ?? "", /^films-/);
    // The policy actions have since been removed from the class.
    assert.equal(granted?.get("allow"), "read");
    assert.deepEqual(revoke[0]?.permissions, granted);
  });

  it("destroys the workload and both Secrets before the revoke [K07-093] [K07-009]", async () => {
    workflow.driver.forget();
    let podAtRevoke: KubernetesObject | undefined;
    let secretAtRevoke: KubernetesObject | undefined;
    const [provisionerNamespace = ""] = workflow.provisioner.split("/");
    const stop = workflow.driver.on("received", async ({ rpc }) => {
      if (rpc !== "revoke") return undefined;
      podAtRevoke = await find(podKind, "web");
      const source = { namespace: provisionerNamespace, name: accessName() };
      secretAtRevoke =
        (await find(secretKind, edited.secret)) ?? (await workflow.cluster.client.get(secretKind, source));
      return undefined;
    });
    await stack.succeed(destroy);
    stop();
    assert.deepEqual(workflow.driver.rpcs(), ["revoke", "delete"]);
    assert.deepEqual([podAtRevoke, secretAtRevoke], [undefined, undefined]);
    assert.deepEqual(await written(edited.secret), [undefined, undefined, undefined, undefined, undefined]);
    // The retained bucket.
    assert.deepEqual([workflow.driver.buckets.size, workflow.driver.accounts.size], [1, 0]);
    assert.equal(await phaseOf(kinds.bucket, `bucket-kept-${workflow.namespace}`), "Released");
  });
});
