apiVersion: v2
name: web
version: 1.0.0
description: Like many public charts, it takes the name of a Secret and has no Pod annotations
