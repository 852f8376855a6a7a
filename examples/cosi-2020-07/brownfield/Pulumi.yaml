name: cosi-2020-07-brownfield
runtime: nodejs
description: Access to an existing bucket, using the COSI proposal of 2020-07-08
