import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import {
  customResourceDefinitionKind,
  secretKind,
  type KubernetesKind,
} from "../../../../provider/kubernetes/object";
import { usageOfData } from "../../../../provider/kubernetes/object-users";
import { objectBucketClaimKind } from "../../../../provider/models/objectbucket/kinds";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
  group,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { until } from "../../../../tools/load/traffic";
import { reviewOf } from "../../../support/cli/review";
import { accessesIn, runStatus, useLongLivedStatusDrivers } from "../../../support/cli/status";
import { withEnvironment } from "../../../support/environment";
import { errorWith } from "../../../support/errors";
import { serveOnly } from "../../../support/kubernetes/served-versions";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../../../support/models/controller-mode/environment";
import { advised } from "../../../support/recovery/advice/script-stack";
import { bucket, minioServer, type Secret, type Server } from "../../../support/recovery/advice/servers";
import type { Executor, Invocation, StackExecutor } from "../../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../../support/sequences/executors/simulated";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";

const unserved = /\[UnusableCrd\].* needs \S+\/v1alpha1, but the cluster serves only \S+\/v1alpha2\./;
const ofCosi = 'bucketClassName: "gold", bucketAccessClassName: "keys"';
const app = (args: string, name = "shop") => `new cosi.AppBucket("${name}", { namespace, ${args} })`;

type Options = Partial<Invocation> & { readonly driver?: object };

describe("an API version that the cluster no longer serves, with a simulated engine and MinIO", function () {
  const stops: (() => Promise<void>)[] = [];
  let env: ControllerEnvironment, executor: Executor, store: Server;
  useLongLivedStatusDrivers();

  before(async function () {
    env = await skipIfUnavailable(this, "minio", startControllerEnvironment({ storeName: "minio" }));
    stops.unshift(() => env.stop());
    store = minioServer(env.store);
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const shell = () => ({ ...store.variables, ...env.cluster.variables });

  /** A stack in a namespace of its name. */
  class Team {
    private constructor(
      readonly namespace: string,
      readonly engine: StackExecutor,
      public source: string,
      private readonly driver: object,
    ) {}

    static async deploy(namespace: string, source: string, driver = {}): Promise<Team> {
      await env.cluster.createNamespace(namespace);
      const team = new Team(namespace, await executor.createStack(namespace), source, driver);
      await team.run("up", "succeeded", { skipPreview: true });
      return team;
    }

    async run(command: Invocation["command"], expected: "succeeded" | "failed", options: Options = {}) {
      const source = `
        const cosi = require("pulumi-cosi");
        const namespace = "${this.namespace}";
        const driver = new cosi.Driver("store", ${JSON.stringify({ ...bucket.driver, ...this.driver })});
        ${this.source}`;
      const { status, output } = await this.engine.run({
        command,
        program: [{ type: "Script", name: "program", args: { source } }],
        ...options,
        variables: { ...shell(), ...options.variables },
      });
      assert.equal(status, expected, output);
      return output;
    }

    /** Runs a command that must stop, and returns its error with the options that follow the advice. */
    async stop(command: Invocation["command"]): Promise<[string, Options]> {
      const output = await this.run(command, "failed");
      assert.match(output, unserved);
      const value = advised(output, /run the command again with PULUMI_COSI_VERSION_GONE=(\S+)\. /);
      return [output, { variables: { PULUMI_COSI_VERSION_GONE: value } }];
    }

    async secret(name = "shop"): Promise<Secret> {
      return decoded(secretFormat, await env.cluster.get(secretKind, name, this.namespace));
    }

    async entries(): Promise<string[]> {
      return (await this.engine.state()).map(({ urn }) => urn).filter((urn) => urn.includes("dynamic/cosi"));
    }

    async status() {
      const result = await withEnvironment(shell(), async () =>
        runStatus(await this.engine.state(), "--json"),
      );
      const [access = assert.fail(result.err)] = accessesIn(result);
      return { ...access, code: result.code };
    }
  }

  /** Deploys an AppBucket, and writes an object with its key. */
  async function withData(namespace: string, source: string): Promise<[Team, Secret]> {
    const team = await Team.deploy(namespace, source);
    const secret = await team.secret();
    await bucket.write(secret);
    return [team, secret];
  }
  const adopting = ({ BUCKET_NAME = "" }: Secret) => app(`driver, existingBucketId: "${BUCKET_NAME}"`);
  const count = async (kind: KubernetesKind, { namespace }: Team) =>
    (await env.client.list(kind, { namespace })).length;
  const upgraded = (kind: KubernetesKind) => ({ ...kind, apiVersion: kind.apiVersion.replace(/1$/, "2") });
  async function serve(version: "v1alpha1" | "v1alpha2"): Promise<void> {
    await Promise.all([group, "objectbucket.io"].map((each) => serveOnly(env.client, each, version)));
  }

  describe("before the upgrade, an AppBucket that changes from a class to a driver", () => {
    it("needs its own bucket and a claim that retains it, and then gets a new key", async () => {
      const [team, old] = await withData("served", app(ofCosi));
      const [name, accounts] = [old["BUCKET_NAME"] ?? "", await store.accounts()];
      for (const [source, error] of [
        [app("driver"), /SourceChanged.*also set existingBucketId/],
        [adopting({ BUCKET_NAME: "other" }), new RegExp(`SourceChanged.*set existingBucketId: "${name}"`)],
        [adopting(old), /DataProtected.*would delete its bucket.*Its policy is Delete.*pulumi up --refresh/],
      ] as const) {
        team.source = source;
        assert.match(await team.run("up", "failed", { skipPreview: true }), error);
        assert.deepEqual([await store.accounts(), await team.secret()], [accounts, old]);
      }
      await env.client.patch(bucketKind, { name }, { spec: { deletionPolicy: "Retain" } });
      await team.run("up", "succeeded", { refresh: true });
      assert.ok(await bucket.hasData(await team.secret()));
      await assert.rejects(bucket.hasData(old), /InvalidAccessKeyId/);
      assert.deepEqual([await count(bucketClaimKind, team), await count(bucketAccessKind, team)], [0, 0]);
    });
  });

  describe("in controller mode", () => {
    const rotating = (trigger: number) =>
      app(`${ofCosi}, rotation: { trigger: ${trigger}, overlapHours: 24 }`);
    const withReader = (shop: string) => `new cosi.AppBucketAccess("reader", { bucket: ${shop} })`;
    const programs = {
      kept: app(ofCosi),
      removed: `${app(ofCosi)}; ${app(ofCosi, "logs")}`,
      destroyed: app(`${ofCosi}, rotation: { everyDays: 1, overlapHours: 24 }`),
      replaced: app(`${ofCosi}, protectData: false`),
      rook: app('storageClassName: "gold"'),
      changed: withReader(app(ofCosi)),
      "changed-rook": app('storageClassName: "gold"'),
      "rolled-back": app(ofCosi),
    };
    const teams = {} as Record<keyof typeof programs, [Team, Secret]>;

    before(async () => {
      for (const name of Object.keys(programs) as (keyof typeof programs)[])
        teams[name] = await withData(name, programs[name]);
      const [team] = teams.destroyed;
      for (const trigger of [1, 2]) {
        team.source = rotating(trigger);
        await team.run("up", "succeeded", { skipPreview: true });
        if (trigger === 1) teams.destroyed[1] = await team.secret();
      }
      await serve("v1alpha2");
    });
    after(() => serve("v1alpha1"));

    it("tells an unserved kind from a missing one", async () => {
      const { client } = env;
      const reference = { namespace: "kept", name: "shop" };
      for (const request of [
        () => client.get(bucketClaimKind, reference),
        () => client.list(bucketClaimKind),
        () => client.delete(bucketClaimKind, reference),
        () => client.patch(bucketClaimKind, reference, {}),
        () => client.create(bucketClaimKind, { metadata: reference }),
      ])
        await assert.rejects(request(), errorWith("UnusableCrd", `only ${group}/v1alpha2`));
      assert.equal(await client.get(upgraded(bucketClaimKind), { ...reference, name: "none" }), undefined);
      // The group has other kinds in another version.
      const deleted = { ...bucketClaimKind, plural: "deletedclaims" };
      assert.deepEqual([await client.get(deleted, reference), await client.list(deleted)], [undefined, []]);
    });

    it("finds no user of a Secret among the kinds of other models", async () => {
      const secret = await env.client.create(secretKind, { metadata: { namespace: "kept", name: "unused" } });
      const claimant = { apiVersion: "cosi.io/v1alpha1", kind: "Bucket", name: "photos" };
      assert.deepEqual(await usageOfData(env.client, secretKind, secret, claimant), { is: "unused" });
    });

    for (const name of ["kept", "rook"] as const) {
      it(`keeps the ${name === "rook" ? "ObjectBucketClaim" : "claim and the access"} in a refresh, and status names the version`, async () => {
        const [team, secret] = teams[name];
        const entries = await team.entries();
        const { code, keys, findings, unchecked } = await team.status();
        assert.deepEqual([code, keys[0]?.atStore, findings], [3, "works", []]);
        assert.match(unchecked.find(({ failed }) => failed)?.reason ?? "", /serves only \S+\/v1alpha2/);
        assert.match(await team.run("up", "succeeded", { refresh: true }), unserved);
        assert.equal(await team.run("up", "succeeded"), "");
        assert.deepEqual([await team.entries(), await team.secret()], [entries, secret]);
        assert.ok(await bucket.hasData(secret));
      });
    }

    it("stops the removal of one AppBucket, and its way through names the key that stays valid", async () => {
      const [team, secret] = teams.removed;
      const state = await team.engine.state();
      const account = state.find(({ urn }) => urn.endsWith(":BucketAccess::shop"))?.outputs["accountId"];
      const named = new RegExp(
        `stay valid until you delete them in the store: account ${String(account)}\\.`,
      );
      team.source = app(ofCosi, "logs");
      const [error, confirmed] = await team.stop("up");
      assert.match(error, named);
      await team.run("up", "failed", { variables: { PULUMI_COSI_VERSION_GONE: "objectbucket.io/v1alpha1" } });
      assert.match(await team.run("up", "succeeded", confirmed), named);
      assert.ok((await team.entries()).every((urn) => !urn.endsWith("::shop")));
      assert.ok(await bucket.hasData(secret));
      await bucket.write(await team.secret("logs"));
      assert.equal(await count(upgraded(bucketClaimKind), team), 2);
      await store.deleteAccount(String(account));
      await assert.rejects(bucket.hasData(secret), /InvalidAccessKeyId/);
    });

    it("names the waiting keys too in a destroy, and retains the bucket", async () => {
      const [team, waiting] = teams.destroyed;
      const current = await team.secret();
      const [, confirmed] = await team.stop("destroy");
      const output = await team.run("destroy", "succeeded", confirmed);
      assert.deepEqual(await team.entries(), []);
      assert.ok(output.includes(`Bucket ${current["BUCKET_NAME"] ?? ""} is retained`), output);
      for (const secret of [current, waiting]) assert.ok(await bucket.hasData(secret));
      for (const account of advised(output, /in the store: (.+?)\. /).split(", "))
        await store.deleteAccount(account.replace("account ", ""));
      for (const secret of [current, waiting])
        await assert.rejects(bucket.hasData(secret), /InvalidAccessKeyId/);
    });

    it("names the key of an ObjectBucketClaim in a destroy", async () => {
      const [team, secret] = teams.rook;
      const [, confirmed] = await team.stop("destroy");
      const output = await team.run("destroy", "succeeded", confirmed);
      assert.match(output, /stay valid.*the user that owns bucket shop-.*Secret rook\/shop-obc/);
      assert.deepEqual([await team.entries(), await count(upgraded(objectBucketClaimKind), team)], [[], 1]);
      assert.ok(await bucket.hasData(secret));
    });

    it("lets no replacement through", async () => {
      const [team, secret] = teams.replaced;
      const variables = { PULUMI_COSI_VERSION_GONE: bucketClaimKind.apiVersion };
      const isComplete = async () => (await team.engine.state()).every((entry) => entry.isComplete);
      const forced = await team.run("up", "failed", { variables, replace: ":BucketAccess::shop" });
      assert.match(forced, unserved);
      team.source = programs.replaced.replace("gold", "safe");
      assert.match(await team.run("up", "failed", { variables }), /UnusableCrd.*cannot be replaced/);
      assert.deepEqual([await isComplete(), await team.secret()], [true, secret]);
      assert.ok(await bucket.hasData(secret));
    });

    for (const name of ["changed", "changed-rook"] as const) {
      it(`changes an AppBucket from its ${name === "changed" ? "BucketClass" : "StorageClass"} to a driver`, async () => {
        const [team, old] = teams[name];
        team.source = name === "changed" ? withReader(adopting(old)) : adopting(old);
        let preview = "";
        await team.run("up", "succeeded", { previewOnly: true, onPreview: (json) => (preview = json) });
        const review = await reviewOf(["-"], preview);
        assert.match(review.out, /New credentials/);
        assert.doesNotMatch(review.out, /data/i);
        const [, confirmed] = await team.stop("up");
        assert.ok(await bucket.hasData(await team.secret()));
        assert.equal((await team.status()).keys[0]?.atStore, "works");
        assert.match(await team.run("up", "succeeded", confirmed), /These keys stay valid/);
        const secret = await team.secret();
        assert.notEqual(secret["AWS_ACCESS_KEY_ID"], old["AWS_ACCESS_KEY_ID"]);
        assert.ok((await team.entries()).every((urn) => !urn.includes("/controller:")));
        assert.equal(await team.run("up", "succeeded", { refresh: true }), "");
        assert.equal((await team.status()).code, 0);
        assert.ok(await bucket.hasData(await team.secret(name === "changed" ? "reader" : "shop")));
        await team.run("destroy", "succeeded");
        await assert.rejects(bucket.hasData(secret), /InvalidAccessKeyId/);
        assert.ok(await bucket.hasData(old));
      });
    }

    it("keeps the claim from deleting that bucket if the version returns before the change is complete", async () => {
      const [team, old] = teams["rolled-back"];
      const name = old["BUCKET_NAME"] ?? "";
      team.source = adopting(old);
      const [, confirmed] = await team.stop("up");
      await serve("v1alpha1");
      await env.controller.start(env.cluster.plane.kubeconfig);
      const rejected =
        /DataProtected.*now uses through a driver\. Ask your platform team to run `kubectl patch/;
      assert.match(await team.run("up", "failed", { ...confirmed, exportFails: true }), rejected);
      assert.match(await team.run("destroy", "failed"), rejected);
      const { metadata } = await env.cluster.get(bucketClaimKind, "shop", team.namespace);
      assert.equal(metadata.deletionTimestamp, undefined);
      await env.client.patch(bucketKind, { name }, { spec: { deletionPolicy: "Retain" } });
      await team.run("up", "succeeded");
      assert.equal(await count(bucketClaimKind, team), 0);
      assert.ok(await bucket.hasData(await team.secret()));
    });
  });

  describe("in direct mode", () => {
    const cosiProgram = (name: string, claims = true, more = "") => `
      const { BucketClass, BucketAccessClass, BucketClaim, BucketAccess } = cosi.objectstorage;
      const bucketClass = new BucketClass("${name}", { driver, deletionPolicy: "Delete" });
      const bucketAccessClass = new BucketAccessClass("${name}", { driver, authenticationType: "Key" });
      if (${claims}) {
        const bucketClaim = new BucketClaim("shop", { namespace, bucketClass, protocols: ["S3"], protectData: false });
        new BucketAccess("shop", { namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "shop", ${more} });
      }`;
    const models = {
      objectstorage: { group, source: cosiProgram("direct"), driver: {} },
      objectbucket: {
        group: "objectbucket.io",
        source: `
          const storageClass = new cosi.objectbucket.StorageClass("direct", { driver, reclaimPolicy: "Delete" });
          new cosi.objectbucket.ObjectBucketClaim("shop", { namespace, storageClass, generateBucketName: "shop" });`,
        driver: {},
      },
      july: {
        group: "july.cosi.io",
        source: `
          const [july, protocol] = [cosi.cosi20200708, "s3"];
          july.install({ group: "july.cosi.io", removeCrds: true });
          const bucketClass = new july.BucketClass("july", { driver, protocol, releasePolicy: "Delete" });
          const policyActions = { allow: ["read", "write"] };
          const bucketAccessClass = new july.BucketAccessClass("july", { driver, protocol, policyActions });
          const bucketRequest = new july.BucketRequest("shop", { namespace, protocol, bucketClass });
          new july.BucketAccessRequest("shop", { namespace, bucketRequest, bucketAccessClass, accessSecretName: "shop" });`,
        driver: { contract: "cosi-2020-07", driverName: "default/s3.pulumi-cosi.dev" },
      },
      february: {
        group: "february.cosi.io",
        source: `
          const february = cosi.cosi20200227;
          february.install({ group: "february.cosi.io", sourceSecretNamespace: "default" });
          const bucketClass = new february.BucketClass("february", { driver, supportedProtocols: ["s3"], releasePolicy: "Delete" });
          new february.Bucket("shop", { namespace, requestProtocol: "s3", bucketClass, secretName: "shop" });`,
        driver: { contract: "cosi-2020-02", driverName: "s3.pulumi-cosi.dev" },
      },
    };

    before(() => env.controller.setBehavior("stuck"));

    /** Deploys a claim whose empty bucket the driver would delete. @returns What the store has gained. */
    async function deploy(namespace: string, source: string, driver = {}) {
      const [ids, accounts] = [await store.ids(), await store.accounts()];
      const team = await Team.deploy(namespace, source, driver);
      const id = (await store.ids()).find((one) => !ids.includes(one)) ?? assert.fail();
      const account = (await store.accounts()).find((one) => !accounts.includes(one)) ?? assert.fail();
      const inStore = async () => ({
        bucket: (await store.ids()).includes(id),
        key: (await store.accounts()).includes(account),
      });
      return { team, inStore };
    }

    for (const [name, model] of Object.entries(models)) {
      it(`keeps the state in a refresh, then revokes the key and retains the data, with ${model.group}`, async () => {
        const { team, inStore } = await deploy(name, model.source, model.driver);
        const entries = await team.entries();
        await serveOnly(env.client, model.group, "v1alpha2");
        const { code, findings, unchecked } = await team.status();
        assert.deepEqual([code, findings], [3, []]);
        assert.match(unchecked.find(({ check }) => check === "objects")?.reason ?? "", /only \S+\/v1alpha2/);
        assert.match(await team.run("refresh", "succeeded", { skipPreview: true }), unserved);
        assert.deepEqual(await team.entries(), entries);
        const [, confirmed] = await team.stop("destroy");
        assert.deepEqual(await inStore(), { bucket: true, key: true });
        assert.match(await team.run("destroy", "succeeded", confirmed), /Retained bucket/);
        assert.deepEqual(await inStore(), { bucket: true, key: false });
        assert.deepEqual([await team.entries(), await count(secretKind, team)], [[], 0]);
        assert.ok(
          await env.client.get(customResourceDefinitionKind, {
            name: `${name === "objectbucket" ? "object" : ""}buckets.${model.group}`,
          }),
        );
      });
    }

    it("removes a claim whose classes stay, but replaces and rotates nothing", async () => {
      await serveOnly(env.client, group, "v1alpha1");
      const { team, inStore } = await deploy("removal", cosiProgram("removal"));
      const variables = { PULUMI_COSI_VERSION_GONE: bucketClaimKind.apiVersion };
      await serveOnly(env.client, group, "v1alpha2");
      const secret = await team.secret();
      for (const source of [
        cosiProgram("removal").replace('["S3"]', '["S3", "GCP"]'),
        cosiProgram("removal", true, "rotation: { trigger: 1 }"),
      ]) {
        team.source = source;
        assert.match(await team.run("up", "failed", { variables }), unserved);
        assert.deepEqual([await inStore(), await team.secret()], [{ bucket: true, key: true }, secret]);
      }
      team.source = cosiProgram("removal", false);
      await team.stop("up");
      await team.run("up", "succeeded", { variables });
      assert.deepEqual(await inStore(), { bucket: true, key: false });
    });

    it("counts the objects of a deleted CRD as gone, although its group has another version", async () => {
      const { source, driver } = models.february;
      const [renamed, other] = ["deleted.cosi.io", "others.deleted.cosi.io"];
      const { team, inStore } = await deploy("deleted", source.replace("february.cosi.io", renamed), driver);
      const crds = (await env.client.list(customResourceDefinitionKind)).filter(({ metadata }) =>
        metadata.name.endsWith(renamed),
      );
      const schema = { openAPIV3Schema: { type: "object" } };
      await env.client.create(customResourceDefinitionKind, {
        metadata: { name: other },
        spec: {
          group: renamed,
          scope: "Cluster",
          names: { kind: "Other", plural: "others" },
          versions: [{ name: "v1alpha2", served: true, storage: true, schema }],
        },
      });
      for (const { metadata } of crds) {
        await env.client.delete(customResourceDefinitionKind, metadata);
        await env.client
          .patch(customResourceDefinitionKind, metadata, { metadata: { finalizers: [] } })
          .catch(() => undefined);
      }
      const kind = { ...bucketKind, apiVersion: `${renamed}/v1alpha1` };
      await until(
        "the deletion",
        async () => (await env.client.servedVersions(kind)).join() === `${renamed}/v1alpha2`,
      );
      assert.doesNotMatch(await team.run("destroy", "succeeded"), /UnusableCrd/);
      assert.equal((await inStore()).key, false);
    });
  });
});
