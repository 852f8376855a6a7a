import type { ConnectionSettings } from "../../provider/driver/settings";
import type { DriverReference } from "../../provider/driver/reference";
import { FakeDriver } from "./fake-driver";
import { message } from "./protobuf";
import { quickSettings } from "./settings";

export const paths = {
  create: "/cosi.v1.DynamicBucketHandler/CreateBucket",
  delete: "/cosi.v1.DynamicBucketHandler/DeleteBucket",
  grant: "/cosi.v1.StaticBucketHandler/GrantBucketAccess",
  revoke: "/cosi.v1.StaticBucketHandler/RevokeBucketAccess",
} as const;

export const provisioner = "rgw.example.com";

/** A sample S3 account. Its secrets are unique strings. */
export const account = {
  accessKeyId: "AKFEBRUARY",
  secretKey: "february-s3cr3t/key",
  stsToken: "february-t0ken",
  userName: "february-user",
  signatureVersion: "V4",
};

/** A sample bucket location. */
export const place = { region: "eu-1", endpoint: "https://s3.eu-1.example.com" };

/** The S3 `AuthenticationData`, which a grant also returns. */
const authentication = (): Buffer =>
  message(
    [1, account.accessKeyId],
    [2, account.secretKey],
    [3, account.stsToken],
    [4, account.userName],
    [5, 2],
  );

/** Responses encoded without the generated code. */
export const replies = {
  created: (bucketName: string): Buffer =>
    message([3, message([1, bucketName], [2, place.region], [3, place.endpoint], [4, authentication()])]),
  granted: (): Buffer => message([3, authentication()]),
  empty: (): Buffer => Buffer.alloc(0),
};

/** Reads the bucket name, the first field of a create request. */
export function bucketNameIn(body: Buffer): string {
  return body.subarray(2, 2 + (body[1] ?? 0)).toString();
}

/** A fake driver that always returns OK and issues the sample account. */
export function alwaysOkHandlers(): FakeDriver {
  return new FakeDriver()
    .on(paths.create, (body) => replies.created(bucketNameIn(body)))
    .on(paths.delete, () => replies.empty())
    .on(paths.grant, () => replies.granted())
    .on(paths.revoke, () => replies.empty());
}

/** Connection settings for this contract, with short timeouts. */
export function handlerSettings(endpoint: string): ConnectionSettings {
  return { ...quickSettings(endpoint), contract: "cosi-2020-02" };
}

export function handlerReference(endpoint: string, changes: Partial<DriverReference> = {}): DriverReference {
  return {
    ...handlerSettings(endpoint),
    driverName: provisioner,
    seed: "00112233445566778899aabbccddeeff",
    ...changes,
  };
}
