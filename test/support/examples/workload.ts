import assert from "node:assert/strict";
import { ListObjectsV2Command } from "@aws-sdk/client-s3";
import type { Store } from "../../../tools/local/store-access";
import { StoreAdmin } from "../../drivers/s3/support/store-admin";

/** An API model's names for the credential fields. */
export interface LoginFields {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** A workload that accesses a store using only its Secret. */
export class ExampleWorkload {
  readonly #client: StoreAdmin;

  /** @param secret The Secret's data, with `endpoint` and `region`. */
  constructor(
    store: Store,
    readonly secret: Readonly<Record<string, string>>,
    fields: LoginFields,
  ) {
    const { endpoint = "", region = "" } = secret;
    const accessKeyId = secret[fields.accessKeyId] ?? "";
    const secretAccessKey = secret[fields.secretAccessKey] ?? "";
    this.#client = new StoreAdmin({ ...store, accessKeyId, secretAccessKey, endpoint, region });
  }

  write(bucket: string, key: string, text: string): Promise<void> {
    return this.#client.put(bucket, key, text);
  }

  read(bucket: string, key: string): Promise<string | undefined> {
    return this.#client.get(bucket, key);
  }

  /** Asserts that the workload can use and then delete an object. */
  async writeListAndDelete(bucket: string, key: string): Promise<void> {
    const isListed = async () => {
      const { Contents = [] } = await this.#client.s3.send(new ListObjectsV2Command({ Bucket: bucket }));
      return Contents.some(({ Key }) => Key === key);
    };
    await this.write(bucket, key, "meow");
    assert.deepEqual([await this.read(bucket, key), await isListed()], ["meow", true]);
    await this.#client.remove(bucket, key);
    assert.equal(await isListed(), false);
  }

  /** Asserts that reads and writes are denied. */
  async assertDenied(bucket: string, key: string): Promise<void> {
    await assert.rejects(this.#client.get(bucket, key), { name: "AccessDenied" });
    await this.assertCannotWrite(bucket);
  }

  async assertCannotWrite(bucket: string): Promise<void> {
    await assert.rejects(this.#client.put(bucket, "intruder"), { name: "AccessDenied" });
  }

  /** Asserts that the keys are no longer valid. */
  async assertKeysRevoked(bucket: string, key: string): Promise<void> {
    await assert.rejects(this.#client.get(bucket, key), { name: "InvalidAccessKeyId" });
  }
}
