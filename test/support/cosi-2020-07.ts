import type { ConnectionSettings } from "../../provider/driver/settings";
import type { DriverReference } from "../../provider/driver/reference";
import { FakeDriver } from "./fake-driver";
import { message } from "./protobuf";
import { quickSettings } from "./settings";

export const paths = {
  create: "/cosi.v1.CosiController/CreateBucket",
  delete: "/cosi.v1.CosiController/DeleteBucket",
  grant: "/cosi.v1.CosiController/GrantBucketAccess",
  revoke: "/cosi.v1.CosiController/RevokeBucketAccess",
} as const;

export const provisioner = "rgw-provisioning/rgw.example.com";

/** Sample account keys. */
export const keys = {
  accessKeyID: "AKJULY",
  accessSecretKey: "july-s3cr3t/key",
  endpoint: "http://127.0.0.1:9",
  region: "eu-1",
};

/** Responses encoded without the generated code. */
export const replies = {
  created: (name: string): Buffer =>
    message([1, message([1, name], [2, message([1, message([1, "eu-1"])])], [3, provisioner])]),
  /** One GenericCredentials. */
  granted: (values: Readonly<Record<string, string>> = keys): Buffer =>
    message([1, message([4, message([1, values])])]),
  empty: (): Buffer => Buffer.alloc(0),
};

/** Reads the bucket name, the first field of every request. */
export function bucketNameIn(body: Buffer): string {
  return body.subarray(2, 2 + (body[1] ?? 0)).toString();
}

/** A fake driver that always returns OK and issues keys. */
export function alwaysOkController(): FakeDriver {
  return new FakeDriver()
    .on(paths.create, (body) => replies.created(bucketNameIn(body)))
    .on(paths.delete, () => replies.empty())
    .on(paths.grant, () => replies.granted())
    .on(paths.revoke, () => replies.empty());
}

/** Connection settings for this contract, with short timeouts. */
export function controllerSettings(endpoint: string): ConnectionSettings {
  return { ...quickSettings(endpoint), contract: "cosi-2020-07" };
}

export function controllerReference(
  endpoint: string,
  changes: Partial<DriverReference> = {},
): DriverReference {
  return {
    ...controllerSettings(endpoint),
    driverName: provisioner,
    seed: "00112233445566778899aabbccddeeff",
    ...changes,
  };
}
