/** The values of a Driver's `s3.backend` and of `S3_DRIVER_BACKEND`. */
export const s3Backends = ["iam", "minio", "garage", "ceph", "s3"] as const;

/** The admin API through which `cosi-driver-s3` manages accounts. `s3` is none: it manages only buckets. */
export type S3Backend = (typeof s3Backends)[number];
