name: storage-platform
runtime: nodejs
description: The bundled S3 driver beside COSI's sidecar, the classes, and a namespace for each team
