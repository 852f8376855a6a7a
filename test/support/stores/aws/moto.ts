import assert from "node:assert/strict";
import { join } from "node:path";
import { provideMoto } from "../../../../tools/languages/provide-packages";
import { directFetch } from "../../../../tools/local/direct-fetch";
import { withFreePorts } from "../../../../tools/local/free-ports";
import { startProcess } from "../../../../tools/local/managed-process";
import { createRunFolder } from "../../../../tools/local/run-folder";
import type { LocalStore } from "../../../../tools/local/store-access";
import type { AccessKey } from "../../../../tools/local/stores/administrator";
import { iamClient } from "../../../../tools/local/stores/clients";

export interface Moto extends LocalStore {
  /** moto allows it everything, because it ignores the resources of IAM calls. `FakeAws` enforces its policy. */
  readonly driverKey: AccessKey;
}

const everything = JSON.stringify({
  Version: "2012-10-17",
  Statement: [{ Effect: "Allow", Action: "*", Resource: "*" }],
});

/** Starts moto on loopback. It verifies signatures and enforces the policies of users and roles. */
export async function startMoto(region: string): Promise<Moto> {
  const python = join(await provideMoto(), "bin", "python");
  return withFreePorts(1, async ([port]) => {
    const folder = await createRunFolder("store");
    const endpoint = `http://127.0.0.1:${port}`;
    const server = await startProcess({
      name: "moto",
      command: python,
      args: ["-m", "moto.server", "-H", "127.0.0.1", "-p", String(port)],
      env: { HOME: folder.path, AWS_EC2_METADATA_DISABLED: "true" },
      folder: folder.path,
      stopSignal: "SIGKILL",
      ready: async () => (await directFetch(`${endpoint}/moto-api/data.json`)).ok,
    }).catch(async (error: unknown) => {
      await folder.remove();
      throw error;
    });
    const iam = iamClient({ endpoint, region, accessKeyId: "dummy", secretAccessKey: "dummy" });
    async function createUser(UserName: string): Promise<AccessKey> {
      await iam.createUser({ UserName });
      await iam.putUserPolicy({ UserName, PolicyName: "all", PolicyDocument: everything });
      const { AccessKey: key } = await iam.createAccessKey({ UserName });
      return { accessKeyId: key?.AccessKeyId ?? "", secretAccessKey: key?.SecretAccessKey ?? "" };
    }
    const [administrator, driverKey] = [await createUser("administrator"), await createUser("driver")];
    assert.ok((await directFetch(`${endpoint}/moto-api/reset-auth`, { method: "POST", body: "0" })).ok);
    return {
      ...administrator,
      driverKey,
      endpoint,
      region,
      product: "moto",
      version: "5",
      backend: "iam",
      folder: folder.path,
      local: true,
      restart: () => Promise.reject(new Error("moto keeps no data.")),
      stop: () => server.stop().then(folder.remove),
    };
  });
}
