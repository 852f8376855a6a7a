name: shop
runtime: yaml
description: A bucket with a key for the application and a read-only key for its thumbnailer
plugins:
  providers:
    - name: cosi
      path: node_modules/.bin
config:
  bucketName:
    type: string
    default: shop-photos
  keyVersion:
    type: string
    default: v1
resources:
  store:
    type: cosi:Driver
    properties:
      command: [cosi-driver-s3]
  photos:
    type: cosi:AppBucket
    properties:
      namespace: default
      driver: ${store.reference}
      bucketName: ${bucketName}
      deletionPolicy: Delete
      rotation:
        trigger: ${keyVersion}
  thumbnailer:
    type: cosi:AppBucketAccess
    properties:
      bucket: ${photos}
      accessMode: ro
outputs:
  bucket: ${photos.bucketName}
  secretName: ${photos.secretName}
  thumbnailerSecretName: ${thumbnailer.secretName}
  secretAccessKey: ${photos.secretAccessKey}
