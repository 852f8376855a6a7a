name: cosi-2020-07-greenfield
runtime: nodejs
description: A new bucket, an access and a workload, using the COSI proposal of 2020-07-08
