name: in-cluster
runtime: nodejs
description: MinIO and PostgreSQL without outside addresses, a bucket, a database and an application, in one update
