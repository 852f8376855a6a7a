import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { borrowCluster } from "../../support/kubernetes/borrowed-cluster";
import { printedMove } from "../../support/leave-data";
import { printedEntries, withoutPrintedEntry } from "../../support/resume-data";
import { AppStack } from "../../support/recovery/advice/app-stack";
import {
  bucketClaim,
  deploymentRequest,
  describeMoves,
  objectBucketClaim,
} from "../../support/recovery/advice/claim-moves";
import { advised, ScriptStack } from "../../support/recovery/advice/script-stack";
import { bucket, database, request, type Kind, type Server } from "../../support/recovery/advice/servers";
import type { Executor } from "../../support/sequences/executors/executor";
import { simulatedExecutor } from "../../support/sequences/executors/simulated";
import type { TestCluster } from "../../support/sequences/stores/test-cluster";
import { runInventory } from "../../support/stores/inventory";
import { skipIfUnavailable } from "../../support/stores/start-or-skip";

const destroy = { command: "destroy" } as const;

describe("the way back to retained data after destroy or a move [DATA-020]", function () {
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

    /** A stack whose destroy has retained data, with the entry that the destroy has printed. */
    async function destroyed(args: object = {}, name = "staging") {
      const app = await appStack(name);
      const id = await app.deploy(args);
      return { app, id, resumeData: printedEntries(await app.up(null, destroy)) };
    }
    const stopOf = (app: AppStack, args: object, options = {}) =>
      app.fails(args, "DataLeftBehind", /(.*DataLeftBehind.*)/, options);

    it(`stops a rebuilt ${kind.type}, and the entry returns it to its data through a rotation and --replace`, async () => {
      const { app, id, resumeData } = await destroyed();
      assert.deepEqual(printedEntries(await stopOf(app, {})), resumeData);
      await app.assertRemoved(id);
      // An entry wins over startEmpty.
      await app.up({}, { resumeData, startEmpty: "true" });
      const rotated = { rotation: { trigger: "1" } };
      await app.up(rotated, { resumeData });
      await app.up(rotated, { resumeData, replace: kind.dataUrn });
      await app.assertApplication("has its data");
      const secret = await app.secret();
      await app.up(rotated);
      assert.deepEqual([await app.secret(), await server.ids()], [secret, [id]]);
    });

    it(`lets an ${kind.type} start empty once, or in every rebuild, and passes retained data that is empty`, async () => {
      const { app, id } = await destroyed();
      const error = await stopOf(app, {});
      assert.match(error, /`pulumi config set cosi:startEmpty true --stack organization\/program\/staging`/);
      const leaveData = printedMove(error);
      await app.up({}, { leaveData });
      await app.up(null, destroy);
      const second = await app.deploy({}, { leaveData });
      assert.notEqual(second, id);
      await app.up(null, destroy);
      assert.deepEqual(Object.values(printedEntries(await stopOf(app, {}, { leaveData }))), [second]);
      await app.up({}, { startEmpty: "true" });
      await app.assertApplication("is empty");
    });

    it(`returns an ${kind.type} to its data if the result of the create is lost`, async () => {
      const { app, id, resumeData } = await destroyed();
      const { engine } = app;
      await app.fails({}, "DriverCallFailed", /stays in the state/, {
        resumeData,
        outage: { at: 1, losesReply: true },
      });
      await app.up({}, { resumeData });
      await app.assertApplication("has its data");
      assert.ok((await engine.state()).every(({ isComplete }) => isComplete));
      assert.deepEqual(await server.ids(), [id]);
    });

    it(`returns an ${kind.type} that now has another name to its data once that name is removed`, async () => {
      const { app, resumeData } = await destroyed();
      const error = await stopOf(app, { [kind.nameInput]: "invoices" });
      assert.match(error, new RegExp(`generated name instead of ${kind.nameInput} in this stack, and run`));
      assert.deepEqual(printedEntries(error), resumeData);
      await app.up({}, { resumeData });
      await app.assertApplication("has its data");
    });

    it(`needs the entry for the fixed name of an ${kind.type} even if it is empty, and for no other stack`, async () => {
      const named = { [kind.nameInput]: "orders" };
      const { app, resumeData } = await destroyed(named);
      // The last update of this test follows both commands.
      const left = await stopOf(app, named, { leaveData: { orders: "shop" } });
      assert.match(
        left,
        /first run `pulumi config rm --path 'cosi:leaveData\["orders"\]' [^`]+`, and then run/,
      );
      assert.doesNotMatch(left, /To leave the data/);
      assert.deepEqual(printedEntries(left), resumeData);
      await server.empty("orders");
      const other = await appStack("production");
      await other.fails(named, "BucketAlreadyExists", /another owner.* stack "\S+\/staging" released it/, {
        resumeData,
      });
      const error = await stopOf(app, named, { startEmpty: "true" });
      assert.match(error, new RegExp(`choose another ${kind.nameInput}`));
      assert.doesNotMatch(error, /startEmpty|leaveData/);
      assert.deepEqual(printedEntries(error), resumeData);
      await app.fails({ [kind.nameInput]: "invoices" }, "DataNotResumable", /requests the name invoices/, {
        resumeData,
        previewOnly: true,
      });
      await app.up(named, { resumeData });
      assert.equal(await app.id(), "orders");
    });

    it(`rejects an entry for data that is gone, adopted or another stack's, and an ${kind.type} goes on without it`, async () => {
      const { app, id, resumeData } = await destroyed();
      const [urn = ""] = Object.keys(resumeData);
      const production = await appStack("production");
      const other = await production.deploy({});
      const rejects = (entry: string, cause: string, args = {}) =>
        app.fails(args, "DataNotResumable", new RegExp(`(${cause}.*)`), { resumeData: { [urn]: entry } });
      const live = await rejects(other, 'its owner is "\\w+" .*stack=production.* it was not released');
      assert.doesNotMatch(live, /takeOwnershipFrom/);
      assert.match(live, /then starts empty/);
      await production.up(null, destroy);
      await rejects(other, "stack=production.* another resource has released it");
      await rejects(id, `adopts ${id}`, { [kind.existingId]: id });
      await server.delete(id);
      const error = await rejects(id, `the store has no such ${kind.noun}`);
      assert.deepEqual(await server.ids(), [other]);
      await app.up({}, { resumeData: withoutPrintedEntry(resumeData, error) });
      await app.assertApplication("is empty");
    });

    it(`keeps the resumed data of an ${kind.type} under Delete, and the entry serves the next rebuild`, async () => {
      const { app, resumeData } = await destroyed();
      await app.up(kind.purged, { resumeData });
      assert.deepEqual(printedEntries(await app.up(null, destroy)), resumeData);
      await app.up({ ...kind.purged, protectData: false }, { resumeData });
      await app.assertApplication("has its data");
      await app.up(null, destroy);
      await app.assertRemoved();
    });

    /** A second stack with the name of the first, as after `stack rename` or `state move`, or in another backend. */
    const sameName = async () =>
      new AppStack(kind, await executor.createStack("staging"), "production", server, cluster);

    it(`only warns an ${kind.type} under Retain of live data with its origin, and leaves that data to its stack`, async () => {
      const first = await appStack("staging");
      await first.up({});
      const id = await first.id();
      async function warningsOfSecond(args: object) {
        const second = await sameName();
        const output = await second.up(args);
        assert.notEqual(await second.id(), id);
        await second.assertApplication("is empty");
        await second.up(null, destroy);
        return output.match(/warning: .*/g) ?? [];
      }
      assert.deepEqual(await warningsOfSecond({}), []);
      await kind.write(await first.secret());
      assert.deepEqual(await warningsOfSecond(kind.purged), []);
      const [warning = "", ...more] = await warningsOfSecond({});
      assert.match(
        warning,
        new RegExp(`although ${id} in the store has contents .* another stack may use it`),
      );
      assert.doesNotMatch(warning, /pulumi |takeOwnershipFrom/);
      assert.deepEqual(more, []);
      await first.up({ rotation: { trigger: "1" } });
      await first.assertApplication("has its data");
    });

    it(`does not warn an ${kind.type} of a renamed resource's data, a replaced one's, or its own after a kill`, async () => {
      const app = await appStack("staging");
      const variables = { ...server.variables, ...cluster.variables };
      const stack = new ScriptStack(app.engine, kind.driver, variables);
      const declare = (name: string, args = {}, options = "") =>
        `new cosi.${kind.type}("${name}", { namespace, driver, ...${JSON.stringify(args)} }, { ${options} });`;
      const killed = await app.engine.run({
        command: "up",
        program: stack.declare(declare("shop")),
        variables,
        killAfter: 1,
      });
      assert.equal(killed.status, "killed");
      const outputs = [await stack.up(declare("shop"))];
      const id = await app.id();
      assert.deepEqual(await server.ids(), [id]);
      await kind.write(await app.secret());
      outputs.push(await stack.up(declare("shop", kind.replacing), { leaveData: { [id]: "shop" } }));
      await kind.write(await app.secret());
      await stack.up(declare("store", kind.replacing, 'aliases: [{ name: "shop" }]'));
      const second = declare("shop", { secretName: "second", [kind.nameInput]: "second" });
      outputs.push(
        await stack.up(declare("store", kind.replacing) + second, { leaveData: { [id]: "shop" } }),
      );
      assert.doesNotMatch(outputs.join("\n"), /never released/);
      assert.equal((await server.ids()).length, 3);
      assert.ok(await kind.hasData((await cluster.secrets()).get("staging/shop") ?? {}));
    });

    it(`gives an ${kind.type} the data that a killed resume has left unreleased, as the error first says`, async () => {
      const { app, id, resumeData } = await destroyed();
      await app.killed({}, { resumeData, killAfter: 1 });
      await app.up(null, destroy);
      const error = await app.fails({}, "DataNotResumable", /(not released\. .*)/, { resumeData });
      const advice = new RegExp(
        `^not released\\. .*no other stack uses this data, also under a new stack name, set ${kind.existingId}: "${id}" and ` +
          'takeOwnershipFrom: "(\\w+)"\\. .*To remove the entry, .*then starts empty',
      );
      const args = { [kind.existingId]: id, takeOwnershipFrom: advised(error, advice) };
      await app.up(args, { resumeData: withoutPrintedEntry(resumeData, error) });
      await app.assertApplication("has its data");
    });

    it(`stops an ${kind.type} whose entry names data that the stack has left, and either correction works`, async () => {
      const { app, id, resumeData } = await destroyed();
      const leaveData = { [id]: "shop" };
      const second = await app.deploy({}, { leaveData });
      const corrected = printedEntries(await app.up(null, { ...destroy, resumeData }));
      const error = await app.fails({}, "DataNotResumable", /(has left that data.*)/, {
        resumeData,
        leaveData,
      });
      assert.match(error, /config set --path \S+ <ID> --plaintext --stack organization\/program\/staging`/);
      assert.ok(
        error.includes(`returned to ${id}, run \`pulumi config rm --path 'cosi:leaveData["${id}"]' --stack`),
      );
      await app.up({}, { resumeData: corrected, leaveData });
      assert.equal(await app.id(), second);
      assert.doesNotMatch(await app.up(null, { ...destroy, resumeData: corrected }), /pulumi config/);
      await app.up({}, { resumeData });
      assert.equal(await app.id(), id);
      await app.assertApplication("has its data");
    });

    it(`lets a stack that only reads a ${kind.noun} follow its producer with startEmpty, but no writer or owner`, async () => {
      const [first, second] = [await (await appStack("production")).deploy({}), (await destroyed()).id];
      const reader = await scriptStack("staging", kind);
      const [type, mode, reads, writes] =
        kind === bucket
          ? ["Bucket", "accessMode", "ro", "rw"]
          : ["Deployment", "mode", "readonly", "readwrite"];
      const adopting = (id: string, rights = reads, more = "") => `
        const data = new cosi.${type}("feed", { driver, ${kind.existingId}: "${id}", ${more} });
        new cosi.${type}Access("feed", { ${type.toLowerCase()}: data, parameters: { ${mode}: "${rights}" } });`;
      const options = { startEmpty: "true" };
      const stops = async (program: string, given: object = options) => {
        assert.match(await reader.fails(program, given), /\[DataLeftBehind\] .* to the existing/);
      };
      await reader.up(adopting(first), options);
      await stops(adopting(second), {});
      await reader.up(adopting(second), options);
      assert.deepEqual([await reader.ids(), (await server.accounts()).length], [[second], 2]);
      await reader.destroy();

      await reader.up(adopting(second, writes), options);
      await stops(adopting(first));
      await reader.destroy();
      const taking = (owner: string) => adopting(second, reads, `takeOwnershipFrom: "${owner}"`);
      await reader.up(taking(advised(await reader.fails(taking("none")), /its owner is "(\w+)"/i)));
      await stops(adopting(first));
      assert.deepEqual(await server.ids(), [first, second].sort());
    });

    it(`finds the data of a renamed ${kind.type} by its last name, and accepts an entry for an alias`, async () => {
      const app = await appStack("staging");
      await app.deploy({}, { name: "first" });
      await app.up({}, { name: "second", aliases: ["first"] });
      await app.up(null, destroy);
      const resumeData = printedEntries(await stopOf(app, {}, { name: "second" }));
      await app.up({ secretName: "third" }, { name: "third", aliases: ["second"], resumeData });
      await app.assertApplication("has its data");
    });

    it(`finds the data of an ${kind.type} by its origin if the release could not read the state`, async () => {
      const app = await appStack("staging");
      const id = await app.deploy({});
      assert.match(await app.up(null, { ...destroy, exportFails: true }), /apply to this stack only/);
      const error = await stopOf(app, {}, { name: "store", aliases: ["shop"] });
      assert.match(error, new RegExp(`${id} \\(created as project=program/stack=staging/\\S*name=shop\\)`));
      await app.up(
        { secretName: "shop" },
        { name: "store", aliases: ["shop"], resumeData: printedEntries(error) },
      );
      await app.assertApplication("has its data");
    });

    it(`adopts the retained data of an ${kind.type} without an entry, and offers no way back to data that it adopts`, async () => {
      const app = await appStack("staging");
      const id = await app.deploy({});
      assert.doesNotMatch(await app.up({ [kind.existingId]: id }), /To use it again/);
      assert.match(
        await app.up(null, destroy),
        new RegExp(`To use it again, set ${kind.existingId}: "${id}"\\. .*this stack only`),
      );
      await app.up({ [kind.existingId]: id });
      await app.assertApplication("has its data");
    });
  }

  function ofClaim(model: typeof bucketClaim): void {
    const { kind } = model;
    const login = async () => model.login((await cluster.secrets()).get("staging/shop") ?? {});

    it(`returns a ${model.title} that is declared again to its data, also after a wrong entry`, async () => {
      const program = (policy: string) => model.program("staging", `${model.policyInput}: "${policy}"`);
      const stack = await scriptStack("staging", kind);
      await stack.up(program("Retain"));
      await kind.write(await login());
      const ids = await server.ids();
      const resumeData = printedEntries(await stack.up(""));
      assert.deepEqual(printedEntries(await stack.fails(program("Retain"))), resumeData);
      const wrong = Object.fromEntries(Object.keys(resumeData).map((urn) => [urn, "mistyped"]));
      const error = await stack.fails(program("Retain"), { resumeData: wrong });
      assert.match(
        await stack.fails(program("Retain"), { resumeData: withoutPrintedEntry(wrong, error) }),
        /DataLeftBehind/,
      );
      await stack.up(program("Retain"), { resumeData });
      const resumed = await login();
      await stack.up(program("Retain"), { refresh: true });
      assert.deepEqual(await login(), resumed);
      await stack.destroy();
      await stack.up(program("Delete"), { resumeData });
      assert.ok(await kind.hasData(await login()));
      await stack.destroy();
      assert.deepEqual(await server.ids(), ids);
    });
  }

  describe("on MinIO", () => {
    ofApp(bucket);
    ofClaim(bucketClaim);
    ofClaim(objectBucketClaim);
    describeMoves(bucketClaim, moves);
    describeMoves(objectBucketClaim, moves);

    it("returns an ObjectBucketClaim to its generated bucket once a new bucketName is removed again", async () => {
      const generated = objectBucketClaim.program("staging", 'reclaimPolicy: "Retain"');
      const login = async () => objectBucketClaim.login((await cluster.secrets()).get("staging/shop") ?? {});
      const stack = await scriptStack("staging", bucket);
      await stack.up(generated);
      await bucket.write(await login());
      await stack.destroy();
      const error = await stack.fails(generated.replace("generateBucketName", "bucketName"));
      assert.match(error, /\[DataLeftBehind\] .* generated name instead of bucketName in this stack/);
      await stack.up(generated, { resumeData: printedEntries(error) });
      assert.ok(await bucket.hasData(await login()));
      await stack.destroy();
    });

    /** The requests that reach the store through a proxy, which can reject some of them. */
    const requests: string[] = [];
    const isListing = (request: string) => /^GET \/(\?|$)/.test(request);
    let rejection: { applies: (request: string) => boolean; status: number; code: string } | undefined;
    before(async () => {
      const { S3_DRIVER_S3_ENDPOINT: store = "" } = server.variables;
      const proxy = createServer({ keepAliveTimeout: 0 }, (incoming, response) => {
        const { method = "", url = "", headers } = incoming;
        requests.push(`${method} ${url}`);
        if (rejection?.applies(`${method} ${url}`)) {
          response.writeHead(rejection.status).end(`<Error><Code>${rejection.code}</Code></Error>`);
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
      rejection = undefined;
    });

    const buckets = (...names: string[]) =>
      names.map((name) => `new cosi.Bucket("${name}", { driver });`).join("\n");

    async function seedAll(): Promise<string[]> {
      const ids = await server.ids();
      const { S3_DRIVER_S3_ENDPOINT: endpoint = "" } = server.variables;
      for (const id of ids)
        await bucket.write({ ...server.variables, S3_ENDPOINT_URL: endpoint, BUCKET_NAME: id });
      return ids;
    }
    async function destroyedStack(program: string, name = "staging") {
      const stack = await scriptStack(name);
      await stack.up(program);
      await seedAll();
      return { stack, resumeData: printedEntries(await stack.destroy()) };
    }

    it("lists the store once, reads each record once, and looks only into the resource's own data", async () => {
      const { resumeData: others } = await destroyedStack(buckets("photos"), "production");
      const { stack, resumeData } = await destroyedStack(buckets("photos", "logs"));
      const own = Object.values(resumeData).find((id) => id.startsWith("photos")) ?? "";
      const leaveData = printedMove(await stack.fails(buckets("photos")));
      await server.empty(own);
      requests.length = 0;
      await stack.up(buckets("photos", "films", "books"));
      assert.equal(requests.filter(isListing).length, 1);
      for (const id of [...Object.values(others), ...Object.values(resumeData)]) {
        const queries = requests.filter((request) => request.includes(id));
        assert.equal(queries.filter((query) => query.includes("tagging")).length, 1);
        assert.equal(queries.length > 1, id === own, queries.join());
      }

      requests.length = 0;
      const onExport = () => assert.fail("the state was read");
      await stack.up(buckets("photos", "films", "books"), { leaveData, resumeData, onExport });
      assert.deepEqual(requests, []);
    });

    it("passes a removal's revert and --replace although the resource has older data", async () => {
      const { stack } = await destroyedStack(buckets("photos"));
      await stack.up(buckets("photos"), { startEmpty: "true" });
      const ids = await stack.ids();
      await stack.up("");
      await stack.up(buckets("photos"));
      await stack.up(buckets("photos"), { replace: "Bucket::photos" });
      assert.deepEqual(await stack.ids(), ids);
    });

    it("rebuilds a stack that has entries for a late resource and for a removed one", async () => {
      const program = `new cosi.Bucket("cache", { driver, deletionPolicy: "Delete" }).bucketId.apply(() => {
        ${buckets("photos")}
      });`;
      const stack = await scriptStack("staging");
      await stack.up(program + buckets("logs"));
      const retained = (await seedAll()).filter((id) => !id.startsWith("cache"));
      await server.empty((await server.ids()).find((id) => id.startsWith("cache")) ?? "");
      const resumeData = printedEntries(await stack.destroy());
      assert.deepEqual(Object.values(resumeData).sort(), retained);
      assert.doesNotMatch(await stack.up(program, { resumeData }), /warning/);
      const [cache, photos] = (await stack.ids()).map(String).sort();
      assert.deepEqual(await server.ids(), [cache, ...retained]);
      assert.equal(photos, retained[1]);
    });

    it("gives a replacement with other parameters a new bucket, although the resource has an entry", async () => {
      const { stack, resumeData } = await destroyedStack(buckets("photos"));
      await stack.up(buckets("photos"), { resumeData });
      const changed = 'new cosi.Bucket("photos", { driver, parameters: { versioning: "true" } });';
      const leaveData = printedMove(await stack.fails(changed, { resumeData }));
      assert.doesNotMatch(await stack.up(changed, { resumeData, leaveData }), /resumeData/);
      assert.notDeepEqual(await stack.ids(), Object.values(resumeData));
    });

    it("gives a child of another type of component, and a stack with a similar name, their own data", async () => {
      const child = (type: string) => `
        const { ComponentResource } = require("@pulumi/pulumi");
        new cosi.Bucket("data", { driver }, { parent: new ComponentResource("acme:index:${type}", "shop") });`;
      const long = "review-of-the-branch-that-has-a-very-long-name-";
      const { stack, resumeData } = await destroyedStack(child("Shop"), `${long}1`);
      const similar = await scriptStack(`${long}2`);
      await similar.up(child("Shop"), { resumeData });
      await stack.up(child("Blog"), { resumeData });
      assert.equal(
        new Set([...(await similar.ids()), ...(await stack.ids()), ...Object.values(resumeData)]).size,
        3,
      );
    });

    it("resumes a bucket that another stack has adopted, but not one that it has taken over", async () => {
      const { stack, resumeData } = await destroyedStack(buckets("photos"));
      const [id] = Object.values(resumeData);
      const other = await scriptStack("production");
      const adopter = (more = "") =>
        `new cosi.Bucket("reader", { driver, existingBucketId: "${id}", ${more} });`;
      await other.up(adopter());
      await stack.up(buckets("photos"), { resumeData });
      await stack.destroy();
      const owner = advised(await other.fails(adopter('takeOwnershipFrom: "none"')), /its owner is ("\w+")/i);
      await other.up(adopter(`takeOwnershipFrom: ${owner}`));
      assert.match(
        await stack.fails(buckets("photos"), { resumeData }),
        /\[DataNotResumable\] .* its owner is "\w+" .*stack=production(?!.*takeOwnershipFrom)/,
      );
      assert.doesNotMatch(await stack.up(buckets("photos")), /warning/);
      assert.deepEqual((await server.ids()).toSorted(), [id, ...(await stack.ids())].sort());
    });

    it("rejects an entry for a bucket without a record or of another resource, and a value that it does not understand", async () => {
      const { stack, resumeData } = await destroyedStack(buckets("photos"));
      const [urn = ""] = Object.keys(resumeData);
      await stack.up(buckets("logs"));
      const [logs] = await stack.ids();
      const program = buckets("logs", "photos");
      assert.match(
        await stack.fails(program, { resumeData: { [urn]: String(logs) }, previewOnly: true }),
        /\[DataNotResumable\] .* Bucket logs of this stack has that data/,
      );
      const { S3_DRIVER_S3_ENDPOINT: endpoint = "" } = server.variables;
      await request({ ...server.variables, S3_ENDPOINT_URL: endpoint, BUCKET_NAME: "foreign" }, "PUT", "");
      assert.match(
        await stack.fails(program, { resumeData: { [urn]: "foreign" } }),
        /\[DataNotResumable\] .* no ownership record/,
      );
      assert.match(
        await stack.fails(program, { startEmpty: "yes", previewOnly: true }),
        /\[InvalidArgument\] .*cosi:startEmpty is not true or false/,
      );
    });

    for (const [status, code] of [
      [403, "AccessDenied"],
      [501, "NotImplemented"],
    ] as const) {
      it(`warns once and goes on if the store answers the listing with ${code}, and still follows an entry`, async () => {
        const { stack, resumeData } = await destroyedStack(buckets("photos"));
        rejection = { applies: isListing, status, code };
        const output = await stack.up(buckets("photos", "films", "books"), { resumeData });
        assert.equal(output.match(/warning: .*\[DataLeftBehind\] The store does not list/g)?.length, 1);
        assert.equal((await server.ids()).length, 3);
      });
    }

    it("stops if the contents of retained data cannot be read", async () => {
      const { stack, resumeData } = await destroyedStack(buckets("photos"));
      const [id = ""] = Object.values(resumeData);
      await server.empty(id);
      rejection = {
        applies: (sent) => sent.includes(`${id}/?`) && !sent.includes("tagging"),
        status: 403,
        code: "AccessDenied",
      };
      assert.deepEqual(printedEntries(await stack.fails(buckets("photos"))), resumeData);
      assert.deepEqual(await server.ids(), [id]);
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
      const program = (claim: string) => `
        const { BucketAccess, BucketAccessClass, BucketClaim, BucketClass } = cosi.objectstorage;
        const protocols = ["S3"];
        const bucketClass = new BucketClass("gold", { driver });
        const bucketAccessClass = new BucketAccessClass("keys", { driver, authenticationType: "Key" });
        const bucketClaim = new BucketClaim("shop", { namespace, protocols, ${claim} });
        new BucketAccess("shop", {
          namespace, bucketClaim, bucketAccessClass, credentialsSecretName: "shop", extraKeys: ["aws-environment"]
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
        await stack.up(named, { resumeData: printedEntries(await stack.fails(named)) });
        assert.ok(await bucket.hasData(await bucketInfo()));
      });

      it("works with another stack's class", async () => {
        await (await scriptStack("platform")).up('new cosi.objectstorage.BucketClass("shared", { driver });');
        const source = program('driver, bucketClassName: "shared"');
        const stack = await destroyedWithData(source);
        await stack.up(source, { resumeData: printedEntries(await stack.fails(source)) });
        assert.ok(await bucket.hasData(await bucketInfo()));
      });

      it("starts empty as the error says, with a generated name or with another bucketName", async () => {
        const stack = await destroyedWithData(program('bucketClass, bucketName: "orders"'));
        const leaveData = printedMove(await stack.fails(program('bucketClass, bucketName: "orders"')));
        await stack.up(program('bucketClass, bucketName: "invoices"'), { leaveData });
        await bucket.write(await bucketInfo());
        await stack.destroy();
        const more = printedMove(await stack.fails(program("bucketClass"), { leaveData }));
        await stack.up(program("bucketClass"), { leaveData: { ...leaveData, ...more } });
        assert.equal(await bucket.hasData(await bucketInfo()), false);
      });
    });
  });

  describe("on PostgreSQL", () => {
    ofApp(database);
    ofClaim(deploymentRequest);
    describeMoves(deploymentRequest, moves);

    it("recognizes the driver under another name and command", async () => {
      const driver = {
        ...database.driver,
        command: [process.execPath, require.resolve("../../../dist/drivers/postgres/main.js")],
        environment: { POSTGRES_DRIVER_NAME: "db.example.com" },
      };
      const app = new AppStack(
        { ...database, driver },
        await executor.createStack("staging"),
        "staging",
        server,
        cluster,
      );
      await app.deploy({});
      await app.up(null, destroy);
      await app.up(
        {},
        { resumeData: printedEntries(await app.fails({}, "DataLeftBehind", /(To return .*)/)) },
      );
      await app.assertApplication("has its data");
    });
  });
});
