import assert from "node:assert/strict";
import { secretKind } from "../../../../provider/kubernetes/object";
import { setEndpoint, storeCredentials } from "../../../../tools/local/example-store";
import { startStore } from "../../../../tools/local/store";
import type { Store } from "../../../../tools/local/store-access";
import { StoreAdmin } from "../../../drivers/s3/support/store-admin";
import { Cluster } from "../../kubernetes/cluster";
import { diagnostics, hasStackTrace } from "../output";
import { Stack } from "../../stack";
import { addSdk, languageVariables, type Language } from "./project";

const bucket = "shop-photos";

/**
 * Runs the application in examples/other-languages through its lifecycle, on a real store and API server.
 *
 * @param describeSdk Declares further tests, which get the project with its generated SDK.
 */
export function describeExample(language: Language, describeSdk?: (stack: () => Stack) => void): void {
  describe(`the example in ${language}`, function () {
    this.timeout(300_000);
    let store: Store;
    let admin: StoreAdmin;
    let cluster: Cluster;
    let stack: Stack;
    let thumbnails: string;
    let outputs: Readonly<Record<string, unknown>>;

    /** A client with the variables of the Secret that a stack output names. */
    const workload = async (output: string) => {
      const secret = await cluster.get(secretKind, String(outputs[output]), "default");
      const data = secret["data"] as Record<string, string>;
      const variable = (name: string) => Buffer.from(data[name] ?? "", "base64").toString();
      assert.equal(variable("BUCKET_NAME"), bucket);
      const access = {
        endpoint: variable("AWS_ENDPOINT_URL_S3"),
        region: variable("AWS_REGION"),
        accessKeyId: variable("AWS_ACCESS_KEY_ID"),
        secretAccessKey: variable("AWS_SECRET_ACCESS_KEY"),
      };
      return Object.assign(new StoreAdmin({ ...store, ...access }), { variable });
    };
    const up = (config: string) => ["up", "--yes", "--skip-preview", "--config", config];

    before(async () => {
      [store, cluster] = await Promise.all([startStore(), Cluster.start({ controllerManager: false })]);
      admin = new StoreAdmin(store);
      stack = await Stack.create(
        { example: `other-languages/${language}` },
        { ...storeCredentials(store), ...cluster.variables, ...(await languageVariables(language)) },
      );
      await setEndpoint(stack, store);
      await addSdk(stack, language);
    });
    after(async () => {
      await Promise.all([store.stop(), cluster.stop()]);
      await stack.remove();
    });

    // The stack searches the output of every command, and the state, for the keys.
    it("creates the buckets, and keys with the declared rights", async () => {
      assert.doesNotMatch(
        diagnostics(await stack.up()),
        /warning: (?!using pulumi-language-|.*LoopbackEndpoint)/,
      );
      outputs = await stack.outputs();
      const [application, thumbnailer] = [
        await workload("secretName"),
        await workload("thumbnailerSecretName"),
      ];
      assert.deepEqual(
        [outputs["bucket"], outputs["secretAccessKey"]],
        [bucket, application.variable("AWS_SECRET_ACCESS_KEY")],
      );
      await application.put(bucket, "cat", "meow");
      assert.equal(await thumbnailer.get(bucket, "cat"), "meow");
      await assert.rejects(thumbnailer.put(bucket, "dog"), { name: "AccessDenied" });
      thumbnails = thumbnailer.variable("BUCKET_NAME_THUMBNAILS");
      await thumbnailer.put(thumbnails, "cat");
      await assert.rejects(application.get(thumbnails, "cat"), { name: "AccessDenied" });
    });

    it("has an empty preview", async () => {
      await stack.succeed(["preview", "--diff", "--expect-no-changes"]);
    });

    it("rotates the application's key and revokes the old one", async () => {
      const old = await workload("secretName");
      await stack.succeed(up("keyVersion=v2"));
      assert.equal(await (await workload("secretName")).get(bucket, "cat"), "meow");
      await assert.rejects(old.get(bucket, "cat"), { name: "InvalidAccessKeyId" });
    });

    it("rejects a replacement that would delete the data", async () => {
      const printed = await stack.fail(up("bucketName=shop-pictures"));
      assert.match(printed, /DataProtected/);
      assert.ok(!hasStackTrace(printed), printed);
      assert.doesNotMatch(printed, /Traceback|^\s*goroutine \d/m);
      assert.equal(await (await workload("secretName")).get(bucket, "cat"), "meow");
      assert.equal(await admin.bucketsNamed("shop-pictures"), 0);
    });

    it("destroys the buckets, the accounts and the Secrets", async () => {
      const accounts = async () => (await admin.users()).filter((name) => name.startsWith("cosi-"));
      const before = await accounts();
      for (const name of [bucket, thumbnails]) await admin.remove(name, "cat");
      await stack.destroy();
      for (const name of [bucket, thumbnails]) assert.equal(await admin.bucketsNamed(name), 0);
      assert.equal((await accounts()).length, before.length - 3);
      assert.deepEqual(await cluster.client.list(secretKind, { namespace: "default" }), []);
    });

    describeSdk?.(() => stack);
  });
}
