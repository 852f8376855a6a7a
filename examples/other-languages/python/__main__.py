import pulumi
import pulumi_cosi as cosi

config = pulumi.Config()

# Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
store = cosi.Driver(
    "store",
    s3={"endpoint": config.require("endpoint"), "credentials_from_env": "STORE"},
)

photos = cosi.AppBucket(
    "photos",
    namespace="default",
    driver=store.reference,
    bucket_name=config.require("bucketName"),
    deletion_policy=cosi.DeletionPolicy.DELETE,
    rotation={"trigger": config.require("keyVersion")},
)

thumbnails = cosi.AppBucket(
    "thumbnails",
    namespace="default",
    driver=store.reference,
    deletion_policy=cosi.DeletionPolicy.DELETE,
)

thumbnailer = cosi.AppBucketAccess(
    "thumbnailer",
    bucket=photos,
    access_mode=cosi.AccessMode.RO,
    additional_buckets=[{"bucket": thumbnails, "access_mode": cosi.AccessMode.RW}],
)

pulumi.export("bucket", photos.bucket_name)
pulumi.export("secretName", photos.secret_name)
pulumi.export("thumbnailerSecretName", thumbnailer.secret_name)
pulumi.export("secretAccessKey", photos.secret_access_key)
