name: shop
runtime: go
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
