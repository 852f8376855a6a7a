name: shop
runtime: yaml
description: Buckets for photos and thumbnails, and a key that reads the one and writes the other
plugins:
  providers:
    - name: cosi
      path: node_modules/.bin
config:
  endpoint:
    type: string
  bucketName:
    type: string
    default: shop-photos
  keyVersion:
    type: string
    default: v1
resources:
  # Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
  store:
    type: cosi:Driver
    properties:
      s3:
        endpoint: ${endpoint}
        credentialsFromEnv: STORE
  photos:
    type: cosi:AppBucket
    properties:
      namespace: default
      driver: ${store.reference}
      bucketName: ${bucketName}
      deletionPolicy: Delete
      rotation:
        trigger: ${keyVersion}
  thumbnails:
    type: cosi:AppBucket
    properties:
      namespace: default
      driver: ${store.reference}
      deletionPolicy: Delete
  thumbnailer:
    type: cosi:AppBucketAccess
    properties:
      bucket: ${photos}
      accessMode: ro
      additionalBuckets:
        - bucket: ${thumbnails}
          accessMode: rw
outputs:
  bucket: ${photos.bucketName}
  secretName: ${photos.secretName}
  thumbnailerSecretName: ${thumbnailer.secretName}
  secretAccessKey: ${photos.secretAccessKey}
