import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { S3 } from "@aws-sdk/client-s3";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../../provider/kubernetes/object";
import type { Application, Inputs } from "../../../../tools/applications/application";
import { createRunFolder } from "../../../../tools/local/run-folder";
import type { StoreName } from "../../../../tools/local/store";
import { driverEnvironment, type LocalStore } from "../../../../tools/local/store-access";
import { s3Client } from "../../../../tools/local/stores/clients";
import { cluster, newNamespace } from "../../kubernetes/shared-cluster";
import type { Executor } from "../../sequences/executors/executor";
import { simulatedExecutor } from "../../sequences/executors/simulated";
import { allowed } from "../../stores/probes";
import { skipIfUnavailable, startStoreOrSkip } from "../../stores/start-or-skip";
import { FakeContainer, providePrograms, type Programs } from "./container";
import { startStoreProxy, type StoreProxy } from "./store-proxy";

const prefix = "team-a/";

type Secret = Record<string, string>;

/** Whether `test:integration` runs the client. */
export function isBasic({ name }: Application): boolean {
  return name === "restic" || name === "boto3";
}

/** Runs real clients with the Secrets that the real program and providers write, under the simulated engine. */
export function describeApplications(storeName: StoreName, applications: readonly Application[]): void {
  describe(`applications on ${storeName}`, function () {
    this.timeout(300_000);
    const cleanups: (() => unknown)[] = [];
    let store: LocalStore;
    let admin: S3;
    let proxy: StoreProxy;
    let executor: Executor;
    let folder: string;

    before(async function () {
      store = await startStoreOrSkip(this, storeName);
      cleanups.unshift(store.stop);
      admin = s3Client(store);
      proxy = await startStoreProxy(store.endpoint);
      cleanups.unshift(proxy.stop);
      executor = await simulatedExecutor();
      cleanups.unshift(() => executor.stop());
      const runFolder = await createRunFolder("applications");
      cleanups.unshift(() => runFolder.remove());
      folder = runFolder.path;
    });
    after(async () => {
      for (const cleanup of cleanups) await cleanup();
    });

    /** Deploys an `AppBucket` with the first inputs and an `AppBucketAccess` for each other, and reads their Secrets. */
    async function deploy(name: string, ...keys: Inputs[]): Promise<Secret[]> {
      const shared = await cluster();
      const namespace = await newNamespace(shared);
      const common = { namespace, kubeconfig: shared.target.kubeconfig, endpointOverride: proxy.endpoint };
      const components = keys.map((inputs, index) =>
        index === 0
          ? { type: "AppBucket", name, args: { ...common, ...inputs, driver: { $resource: "store" } } }
          : {
              type: "AppBucketAccess",
              name: `${name}-${index}`,
              args: { ...common, ...inputs, bucket: { $resource: name } },
            },
      );
      const stack = await executor.createStack(namespace);
      const { status, output } = await stack.run({
        command: "up",
        program: [{ type: "Driver", name: "store", args: { command: ["cosi-driver-s3"] } }, ...components],
        variables: driverEnvironment(store),
        skipPreview: true,
      });
      assert.equal(status, "succeeded", output);
      return Promise.all(
        components.map(async (component) => {
          const secret = await shared.client.get(secretKind, { name: component.name, namespace });
          return decoded(secretFormat, secret ?? assert.fail(`There is no Secret ${component.name}.`));
        }),
      );
    }

    async function objectKeys(secret: Secret): Promise<string[]> {
      const { Contents = [] } = await admin.listObjectsV2({ Bucket: secret["BUCKET_NAME"] });
      return Contents.map(({ Key = "" }) => Key);
    }

    for (const application of applications) {
      const { name, inputs, withPrefix, withoutDelete } = application;

      describe(application.title, () => {
        let programs: Programs;
        before(async function () {
          programs = await skipIfUnavailable(this, name, providePrograms(application));
        });

        const start = (secret: Secret) => new FakeContainer(folder, application, programs, secret, proxy);
        const newWord = () => `w${randomBytes(6).toString("hex")}`;

        /** A client with locks writes twice, so that a lock that the first run leaves fails the second. */
        async function writeAndRead(writer: Secret, reader = writer): Promise<void> {
          const [container, word] = [start(writer), newWord()];
          for (const each of withoutDelete === undefined ? [word] : [newWord(), word]) {
            const { succeeded, output } = await container.write(each);
            assert.ok(succeeded, output);
          }
          assert.notDeepEqual(await objectKeys(writer), []);
          await assertReads(reader, word);
          if (reader !== writer) await assertReads(writer, word);
        }

        async function assertReads(secret: Secret, word: string): Promise<void> {
          const { succeeded, output } = await start(secret).read();
          assert.ok(succeeded && output.includes(word), output);
        }

        async function assertCannotWrite(container: FakeContainer): Promise<void> {
          const { succeeded, output } = await container.write(newWord());
          assert.ok(!succeeded, output);
          assert.match(output, /denied|forbidden|\b403\b|locked|state lock/i);
        }

        async function assertCannotDelete(secret: Secret): Promise<void> {
          const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } = secret;
          const s3 = s3Client({ ...store, accessKeyId, secretAccessKey });
          const deletions = (await objectKeys(secret)).map(
            (Key) => [Key, () => s3.deleteObject({ Bucket: secret["BUCKET_NAME"], Key })] as const,
          );
          assert.deepEqual(await allowed(Object.fromEntries(deletions)), []);
        }

        it("writes and reads with a whole-bucket key, and only reads with an ro key", async () => {
          const [whole = {}, readOnly = {}] = await deploy(
            name,
            { ...inputs },
            { ...inputs, accessMode: "ro" },
          );
          await assertCannotWrite(start(readOnly));
          assert.deepEqual(await objectKeys(whole), []);
          await writeAndRead(whole, readOnly);
        });

        it("writes and reads below a prefix, with a key that cannot delete what it wrote", async () => {
          const narrow = { prefix, ...withPrefix, allowDelete: false, ...withoutDelete };
          const [secret = {}] = await deploy(name, { ...inputs, ...narrow });

          await writeAndRead(secret);

          const outside = (await objectKeys(secret)).filter((key) => !key.startsWith(prefix));
          assert.deepEqual(outside, []);
          await assertCannotDelete(secret);
        });

        // The manual must not recommend a right that the client does not need.
        if (withPrefix !== undefined) {
          it(`needs ${Object.keys(withPrefix).join()} with a prefix`, async () => {
            const [secret = {}] = await deploy(name, { ...inputs, prefix });
            await assertCannotWrite(start(secret));
          });
        }

        if (withoutDelete !== undefined) {
          it(`needs ${Object.keys(withoutDelete).join()} with a key that cannot delete`, async () => {
            const [secret = {}] = await deploy(name, { ...inputs, allowDelete: false });
            const container = start(secret);
            // Some clients ignore a lock that they cannot remove, and fail in the next run.
            await container.write(newWord());
            await assertCannotWrite(container);
          });
        }
      });
    }
  });
}
