name: storage-platform
runtime: nodejs
description: The bundled S3 driver beside COSI's sidecar, two classes, and a namespace for each team
