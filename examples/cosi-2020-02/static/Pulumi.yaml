name: cosi-2020-02-static
runtime: nodejs
description: An existing bucket and Secret without a driver, and a workload, using the COSI proposal of 2020-02-27
