import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import { AppStack } from "../../support/recovery/advice/app-stack";
import {
  bucketClaim,
  deploymentRequest,
  describeMoves,
  objectBucketClaim,
} from "../../support/recovery/advice/claim-moves";
import { advised, ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket, database, type Kind, type Server } from "../../support/recovery/advice/servers";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import type { TestCluster } from "../../support/sequences/stores/test-cluster";
import { runInventory } from "../../support/stores/inventory";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const destroy = { command: "destroy" } as const;

describe("the way back to retained data after destroy or a move", function () {
  this.timeout(180_000);
  const stops: (() => unknown)[] = [];
  let executor: Executor, cluster: TestCluster, server: Server;

  before(async () => {
    const loan = await borrowCluster();
    ({ cluster } = loan);
    stops.unshift(loan.release);
    executor = await simulatedExecutor();
    stops.unshift(() => executor.stop());
  });
  after(async () => {
    for (const stop of stops) await stop();
  });

  const scriptStack = async (name: string, { driver }: Kind = bucket) =>
    new ScriptStack(await executor.createStack(name), driver, { ...server.variables, ...cluster.variables });

  const moves = { stack: (kind: Kind) => scriptStack("staging", kind), cluster: () => cluster };

  function ofApp(kind: Kind): void {
    const appStack = async (name: string) =>
      new AppStack(kind, await executor.createStack(name), name, server, cluster);
    before(async function () {
      const started = await skipIfUnavailable(this, kind.type, kind.start());
      stops.push(() => started.stop());
      server = started;
    });
    beforeEach(async () => {
      await cluster.clear();
      for (const id of await server.ids()) await server.delete(id);
      for (const account of await server.accounts()) await server.deleteAccount(account);
    });

    it(`names the input that returns an ${kind.type} with a generated name, and adopts nothing`, async () => {
      const app = await appStack("staging");
      await app.deploy({});
      await app.up(null, destroy);
      const [, input = "", id] =
        /\[RetainedData\] It is new and empty.* set (\w+): "(.+)"/.exec(await app.up({})) ?? [];
      await app.assertApplication("is empty");
      await app.up({ [input]: id });
      await app.assertApplication("has its data");
    });

    it(`finds the data of an ${kind.type} and of a core resource under the names in their aliases`, async () => {
      const stack = await scriptStack("staging", kind);
      const program = (app: string, core: string) => `
        new cosi.${kind.type}("${app}", { namespace, driver }, { aliases: [{ name: "shop.1" }] });
        new cosi.${kind === bucket ? "Bucket" : "Deployment"}("${core}", { driver }, { aliases: [{ name: "logs" }] });`;
      await stack.up(program("shop.1", "logs"));
      const ids = await server.ids();
      await stack.up(program("storefront", "events"));
      await stack.destroy();
      const output = await stack.up(program("storefront", "events"));
      assert.deepEqual(output.match(/(?<=\[RetainedData\].* retained the \w+ )[^.]+/g)?.sort(), ids.sort());
    });

    it(`says that this stack retained the explicit name of an ${kind.type}`, async () => {
      const [app, other] = [await appStack("staging"), await appStack("production")];
      const named = { [kind.nameInput]: "orders" };
      await app.deploy(named);
      await app.up(null, destroy);
      await other.fails(named, "BucketAlreadyExists", /another owner.* stack "\S+\/staging" released it/);
      const advice =
        /because an earlier deployment of this stack retained it\. .* with (existing\w+) instead/;
      await app.up({ [await app.fails(named, "BucketAlreadyExists", advice)]: "orders" });
      await app.assertApplication("has its data");
    });
  }

  describe("on MinIO", () => {
    ofApp(bucket);
    describeMoves(bucketClaim, moves);
    describeMoves(objectBucketClaim, moves);

    /** The requests that reach the store through a proxy, which can deny the listing. */
    const requests: string[] = [];
    const isListing = (request: string) => /^GET \/(\?|$)/.test(request);
    let deniesListing = false;
    before(async () => {
      const { S3_DRIVER_S3_ENDPOINT: store = "" } = server.variables;
      const proxy = createServer({ keepAliveTimeout: 0 }, (incoming, response) => {
        const { method = "", url = "", headers } = incoming;
        requests.push(`${method} ${url}`);
        if (deniesListing && isListing(`${method} ${url}`)) {
          response.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>");
          return;
        }
        const sent = forward(store + url, { method, headers, agent: false }, (reply) =>
          reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
        );
        incoming.pipe(sent.on("error", () => response.destroy()));
      });
      await once(proxy.listen(0, "127.0.0.1"), "listening");
      stops.push(() => {
        proxy.close().closeAllConnections();
      });
      const endpoint = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
      server = { ...server, variables: { ...server.variables, S3_DRIVER_S3_ENDPOINT: endpoint } };
    });
    afterEach(() => {
      deniesListing = false;
    });

    const buckets = (...names: string[]) =>
      names.map((name) => `new cosi.Bucket("${name}", { driver });`).join("\n");

    it("lists the store once, reads only likely names, and ignores other stacks and resources", async () => {
      const [stack, other] = [await scriptStack("staging"), await scriptStack("production")];
      await stack.up(buckets("photos", "Films", "logs"));
      const ids = (await stack.ids()).map(String);
      const [photos = "", logs = ""] = ["photos", "logs"].map((name) =>
        ids.find((id) => id.startsWith(name)),
      );
      await other.up(buckets("photos"));
      await stack.destroy();
      await other.destroy();

      requests.length = 0;
      const output = await stack.up(buckets("photos", "films"));
      assert.deepEqual(output.match(/(?<=\[RetainedData\].* retained the )[^.]+/g), [`bucket ${photos}`]);
      assert.equal(requests.filter(isListing).length, 1);
      assert.ok(!requests.some((request) => request.includes(logs)));

      requests.length = 0;
      await stack.up(buckets("photos", "films", "logs"));
      assert.deepEqual(requests.filter(isListing), [], "the Driver is not new");

      await stack.destroy();
      assert.match(
        await stack.up(buckets("photos")),
        /retained the buckets photos-\w+, photos-\w+\. .*<one of them>/,
      );
    });

    it("creates the buckets if the store cannot be listed", async () => {
      const stack = await scriptStack("staging");
      requests.length = 0;
      deniesListing = true;
      assert.equal(await stack.up(buckets("photos", "films")), "");
      assert.equal(requests.filter(isListing).length, 1);
      assert.equal((await server.ids()).length, 2);
    });

    it("is listed by inventory, with the variables that its error asks for", async () => {
      const stack = await scriptStack("staging");
      await stack.up(buckets("photos"));
      await stack.destroy();
      const names = (await runInventory([])).err.match(/\b(S3_DRIVER|AWS)_\w+/g) ?? [];
      const environment = Object.fromEntries(names.map((name) => [name, server.variables[name]]));
      const { code, out, err } = await runInventory([], { environment });
      assert.equal(code, 0, err);
      assert.match(out, /^photos-\w+ .*other-stack/m);
    });

    describe("for a BucketClaim", () => {
      const program = (claim: string, { staticBucket = "", access = "", ofClass = "bucketClass" } = {}) => `
        const { Bucket, BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
        const protocols = ["S3"];
        const bucketClass = new BucketClass("gold", { driver });
        const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
        ${staticBucket && `const existingBucket = new Bucket("old", { ${ofClass}, protocols, ${staticBucket} });`}
        const bucketClaim = new BucketClaim("shop", { namespace, protocols, ${claim} });
        new BucketAccess("shop", {
          namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "shop", extraKeys: ["aws-environment"], ${access}
        });`;

      /** What an application knows that reads only `BucketInfo`. */
      const bucketInfo = async () => bucketClaim.login((await cluster.secrets()).get("staging/shop") ?? {});

      async function destroyedWithData(source: string): Promise<ScriptStack> {
        const stack = await scriptStack("staging");
        await stack.up(source);
        await bucket.write(await bucketInfo());
        await stack.destroy();
        return stack;
      }

      it("works with a bucketName, and BucketInfo names the real bucket", async () => {
        const named = program('bucketClass, bucketName: "orders"');
        const stack = await destroyedWithData(named);
        const access = advised(
          await stack.fails(named),
          /this stack retained it\..* static Bucket with existingBucketId, whose own name must differ from the bucket's\. .* as existingBucket, without the class and bucketName, and set (.+) on the claim's accesses/,
        );
        const existing = (name: string) =>
          program("existingBucket", { staticBucket: `name: "${name}", existingBucketId: "orders"`, access });
        const conflict = await stack.fails(existing("orders"));
        assert.match(
          conflict,
          /\[ForeignObject\].* Choose another name for "cosi:objectstorage:Bucket::old"/,
        );
        assert.doesNotMatch(await stack.up(existing("kept")), /warning/);
        assert.ok(await bucket.hasData(await bucketInfo()));
      });

      it("works with another stack's class", async () => {
        await (await scriptStack("platform")).up('new cosi.objectstorage.BucketClass("shared", { driver });');
        const ofClass = 'driver, bucketClassName: "shared"';
        const stack = await destroyedWithData(program(ofClass));
        const staticBucket = advised(
          await stack.up(program(ofClass)),
          /static Bucket with (.+), and pass it .* class name, and any driver, to the static Bucket, and repeat its protocols/,
        ).replace(" and ", ", ");
        await stack.up(program("existingBucket", { staticBucket, ofClass }));
        assert.ok(await bucket.hasData(await bucketInfo()));
      });

      it("works with a generated name", async () => {
        const stack = await destroyedWithData(program("bucketClass"));
        const staticBucket = advised(
          await stack.up(program("bucketClass")),
          /\[RetainedData\].* static Bucket with (.+), and pass it to the BucketClaim as existingBucket, without the class/,
        ).replace(" and ", ", ");
        await stack.up(program("existingBucket", { staticBucket }));
        assert.ok(await bucket.hasData(await bucketInfo()));
      });
    });
  });

  describe("on PostgreSQL", () => {
    ofApp(database);
    describeMoves(deploymentRequest, moves);

    it("works for a renamed DeploymentRequest with another stack's class", async () => {
      await (
        await scriptStack("platform", database)
      ).up('new cosi.deployment.DeploymentClass("shared", { driver });');
      const ofClass = 'driver, deploymentClassName: "shared"';
      const program = (name: string, request: string) =>
        `new cosi.deployment.DeploymentRequest("${name}", { namespace, ${request} }, { aliases: [{ name: "a" }] });`;
      const stack = await scriptStack("staging", database);
      await stack.up(program("a", ofClass));
      const ids = await stack.ids();
      await stack.destroy();
      const inputs = advised(
        await stack.up(program("b", ofClass)),
        /static Deployment with (.+), and pass it .* class name, and any driver, to the static Deployment/,
      ).replace(" and ", ", ");
      await stack.up(
        program("b", `existingDeployment: new cosi.deployment.Deployment("old", { ${ofClass}, ${inputs} })`),
      );
      assert.deepEqual(await stack.ids(), ids);
    });

    it("works for a DeploymentRequest", async () => {
      const program = (request: string) => `
        const { Deployment, DeploymentClass, DeploymentRequest } = cosi.deployment;
        const deploymentClass = new DeploymentClass("databases", { driver });
        new DeploymentRequest("shop", { namespace, ${request} });`;
      const stack = await scriptStack("staging", database);
      await stack.up(program("deploymentClass"));
      const ids = await stack.ids();
      await stack.destroy();
      const inputs = advised(
        await stack.up(program("deploymentClass")),
        /\[RetainedData\].* static Deployment with (.+), and pass it to the DeploymentRequest as existingDeployment/,
      ).replace(" and ", ", ");
      await stack.up(program(`existingDeployment: new Deployment("old", { deploymentClass, ${inputs} })`));
      assert.deepEqual(await stack.ids(), ids);
      // Clearing the cluster leaves DeploymentRequests, and the tests of a move use the same name.
      await stack.destroy();
    });
  });
});
