name: driver-in-pod
runtime: nodejs
description: Ceph's COSI driver in a Pod, reached through the API server
