name: storage-team
runtime: nodejs
description: A Deployment with a bucket of the platform's classes
