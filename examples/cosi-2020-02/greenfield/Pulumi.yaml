name: cosi-2020-02-greenfield
runtime: nodejs
description: A new bucket with its credentials, and a workload, using the COSI proposal of 2020-02-27
