name: cosi-2020-02-brownfield
runtime: nodejs
description: New credentials for an existing bucket, and a workload, using the COSI proposal of 2020-02-27
