import assert from "node:assert/strict";
import * as fs from "node:fs";
import { startLocalPostgres, type LocalPostgres } from "../../../tools/local/postgres";
import { PostgresContents, queryAs } from "../../support/drivers/postgres-query";
import { assertCode } from "../../support/errors";
import type { Invocation } from "../../support/sequences/executors/executor";
import { useSimulatedStack } from "../../support/simulated-stack";
import { TunnelProxy } from "../../support/tunnel-proxy";

type Secret = Readonly<Record<string, string>>;

describe("a Driver that reaches its server on loopback, with a simulated engine [DATA-014]", function () {
  this.timeout(180_000);
  const stack = useSimulatedStack("minio");
  let postgres: LocalPostgres, contents: PostgresContents, proxy: TunnelProxy;
  /** The same API server under another machine's name, through a proxy. */
  let remote: Record<string, string>;

  before(async () => {
    postgres = await startLocalPostgres();
    contents = await PostgresContents.of(postgres);
    const { kubeconfig, server } = stack.cluster().issuer.plane;
    proxy = await TunnelProxy.start(() => Number(new URL(server).port));
    const config = JSON.parse(fs.readFileSync(kubeconfig, "utf8")) as { clusters: [{ cluster: object }] };
    const address = {
      server: "https://cluster.test",
      "tls-server-name": "kubernetes",
      "proxy-url": proxy.url,
    };
    Object.assign(config.clusters[0].cluster, address);
    const file = `${kubeconfig}-remote`;
    fs.writeFileSync(file, JSON.stringify(config), { mode: 0o600 });
    remote = { KUBECONFIG: file };
  });
  after(async () => {
    proxy.stop();
    await postgres.stop();
  });

  const secret = async () => (await stack.secrets()).get("staging/shop") ?? {};
  const bucket = {
    type: "AppBucket",
    accounts: () => stack.store().accounts(),
    host: (data: Secret) => new URL(data["AWS_ENDPOINT_URL_S3"] ?? "").hostname,
    works: async ({
      AWS_ACCESS_KEY_ID: accessKeyId = "",
      AWS_SECRET_ACCESS_KEY: secretAccessKey = "",
      ...data
    }: Secret) => {
      const name = data["BUCKET_NAME"] ?? "";
      await stack.store().seed(name);
      return (await stack.store().rights({ accessKeyId, secretAccessKey }, name)).length > 0;
    },
  };
  const database = {
    type: "AppDatabase",
    accounts: () => contents.logins(),
    host: (data: Secret) => data["PGHOST"],
    works: (data: Secret) =>
      queryAs({ ...data, PGHOST: postgres.host }, "SELECT 1").then(
        () => true,
        () => false,
      ),
  };
  const endpointAt = (host?: string) => host && `http://${host}:9000`;
  /** Each returns a Driver and the shell's variables for the host that workloads are to use. */
  const forms = {
    "s3.clientEndpoint": {
      ...bucket,
      settings: (host?: string) => {
        const { endpoint, accessKeyId, secretAccessKey } = stack.store().server;
        const s3 = {
          backend: "minio",
          endpoint,
          accessKeyId,
          secretAccessKey,
          clientEndpoint: endpointAt(host),
        };
        return { driver: { s3 }, shell: {} };
      },
    },
    S3_DRIVER_CLIENT_ENDPOINT: {
      ...bucket,
      settings: (host?: string) => ({
        driver: { command: ["cosi-driver-s3"] },
        shell: {
          ...stack.store().variables,
          ...(host && { S3_DRIVER_CLIENT_ENDPOINT: `http://${host}:9000` }),
        },
      }),
    },
    "postgres.clientHost": {
      ...database,
      settings: (clientHost?: string) => {
        const { host, port, user, password } = postgres;
        return {
          driver: { postgres: { host, port, user, password, sslMode: "disable", clientHost } },
          shell: {},
        };
      },
    },
  };

  for (const [input, { type, settings, accounts, host: hostIn, works }] of Object.entries(forms)) {
    interface Options extends Partial<Invocation> {
      readonly host?: string;
      readonly trigger?: number;
      readonly name?: string;
    }
    const run = (update: typeof stack.up, { host, trigger = 0, name = "shop", ...options }: Options) => {
      const { driver, shell } = settings(host);
      const args = { namespace: "staging", driver: stack.driver, secretName: "shop", rotation: { trigger } };
      const program = [
        { type: "Driver", name: "driver", args: driver },
        { type, name, args },
      ];
      return update([], { program, ...options, variables: { ...shell, ...remote, ...options.variables } });
    };
    const assertStops = async (options: Options) => {
      const observe = async () => [await stack.secrets(), await accounts()];
      const before = await observe();
      const output = await run(stack.failingUp, options);
      assertCode(output.slice(output.indexOf("error: ")), "LoopbackEndpoint", input);
      assert.deepEqual(await observe(), before);
    };
    const assertRotates = async (options: Options) => {
      const old = await secret();
      await run(stack.up, options);
      const current = await secret();
      assert.deepEqual([hostIn(current), await works(old), await works(current)], [hostIn(old), false, true]);
    };

    it(`stops a new Secret in a remote cluster without ${input}, and keeps a Secret's loopback address`, async () => {
      await assertStops({});
      await run(stack.up, { host: "127.0.0.1" });
      assert.equal(hostIn(await secret()), "127.0.0.1");
      await assertRotates({ trigger: 1 });
    });

    it(`replaces no other address without ${input}, even in a cluster on loopback`, async () => {
      const { variables } = stack.cluster();
      await run(stack.up, { host: "server.test", variables });
      await assertStops({ trigger: 1, variables, previewOnly: true });
      await assertStops({ trigger: 1, variables, skipPreview: true });
      await assertStops({
        replace: type === "AppBucket" ? "cosi:BucketAccess::shop" : "cosi:DeploymentAccess::shop",
        variables,
      });
      if (input.includes(".")) await assertStops({ variables });
      await assertRotates({ host: "server.test", trigger: 1, variables });
      const last = await secret();
      await run(stack.up, { command: "destroy", runProgram: true, variables });
      assert.equal(await works(last), false);
    });
  }
});
