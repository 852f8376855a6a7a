name: app-bucket
runtime: nodejs
description: A Deployment with its own bucket
