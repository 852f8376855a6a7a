name: object-bucket-claims-brownfield
runtime: nodejs
description: An object bucket claim for an existing bucket, and a workload
