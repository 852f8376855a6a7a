name: shop
runtime: go
description: Buckets for photos and thumbnails, and a key that reads the one and writes the other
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
