name: in-cluster
runtime: nodejs
description: A store without an outside address, a bucket and an application, in one update
