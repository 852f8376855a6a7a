import { warnCaller } from "../../../common/calls/call-warnings";
import { DriverError, type ErrorKind } from "../../../common/driver-error";
import { type Backend, SUPPORTED } from "../../core/backend";
import type { Accessors, OpenBucket, StoreSettings } from "../../core/settings/accessors";
import { notifications } from "../../core/settings/notifications";
import { reasonOf, asKind } from "../../core/store-error";
import type { AdminApi } from "../admin-api";
import type { BackendContext } from "../context";
import { MinioApi } from "./api";
import { minioBackend } from "./backend";

/** RustFS reports these permanent conditions as InternalError, with status 500. */
const KIND_BY_MESSAGE: readonly (readonly [RegExp, ErrorKind])[] = [
  [/\b(policy|user \S+) does not exist$/, "not-found"],
  [/\bpolicy in use$/, "failed-precondition"],
];

/** RustFS, which serves MinIO's admin API v3 with other errors. */
export function rustfsBackend(context: BackendContext, admin: AdminApi): Backend {
  const api = new MinioApi(admin, (error) => {
    if (!(error instanceof Error)) return error;
    const [, byMessage] = KIND_BY_MESSAGE.find(([pattern]) => pattern.test(error.message)) ?? [];
    const kind = error.name === "NoSuchResource" ? "not-found" : byMessage;
    return kind === undefined ? error : asKind(kind, error);
  });
  const { roles: _roles, ...minio } = minioBackend(context, api, "RustFS");
  return {
    ...minio,
    accessors: { notifications: rustfsNotifications },
    unsupported: {
      versioning: SUPPORTED,
      objectLock: SUPPORTED,
      encryption: SUPPORTED,
      lifecycleRules: SUPPORTED,
      corsRules: SUPPORTED,
      notifications: SUPPORTED,
      maxSize: SUPPORTED,
      tags: SUPPORTED,
      emptyOnDelete: SUPPORTED,
      policy: SUPPORTED,
      owner: "bucket owners are not supported on RustFS",
      maxObjects: "RustFS has no object quota",
      website: "websites are supported only on Amazon S3 and Garage",
    },
    // Unlike MinIO's `kms/key/status`, this needs no key ID.
    probeUnsupported: () =>
      api.call("GET", "kms/status").then(
        () => ({}),
        (error: unknown) =>
          reasonOf(error).includes("KMS service not initialized")
            ? { encryption: "RustFS has no KMS configured" }
            : {},
      ),
  };
}

/** The permanent failures that follow the write. The first two have status 500. */
const NOT_ACTIVATED =
  /^Failed to add rules: (Configuration|Bucket notification) error|^Invalid ARN in notification/;

/** RustFS stores notifications before it validates their targets, so a rejected write must be undone. */
const rustfsNotifications: Accessors["notifications"] = {
  ...notifications,
  async write(bucket, settings) {
    const earlier = await notifications.read(bucket);
    const rejection = await store(bucket, settings);
    // A server without targets also rejects an empty list, after it has removed the notifications.
    if (settings.notifications.length === 0) return;
    if (rejection !== undefined) {
      await store(bucket, { ...settings, notifications: earlier });
      throw new DriverError(
        "invalid-argument",
        `setting "notifications": ${reasonOf(rejection)}; create the target in RustFS and use its ARN`,
        { cause: rejection },
      );
    }
    warnCaller("RustFS may accept a notification target that does not exist. Check that the events arrive.");
  },
};

/** @returns the error if RustFS has stored the notifications but cannot activate them. */
async function store(bucket: OpenBucket, settings: StoreSettings): Promise<Error | undefined> {
  try {
    await notifications.write(bucket, settings);
    return undefined;
  } catch (error) {
    if (error instanceof Error && NOT_ACTIVATED.test(error.message)) return error;
    throw error;
  }
}
