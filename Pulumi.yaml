name: pulumi-cosi-quickstart
runtime: nodejs
description: Runs the program of examples/quickstart
main: examples/quickstart/index.ts
config:
  endpoint:
    type: string
    description: The URL of the S3 store
    default: http://127.0.0.1:9000
