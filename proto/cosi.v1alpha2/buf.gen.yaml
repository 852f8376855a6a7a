version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: gen/cosi.v1alpha2
    opt:
      - outputServices=grpc-js
      - oneof=unions-value
      - useMapType=true
      - esModuleInterop=true
      - emitImportedFiles=false
      - exportCommonSymbols=false
      - useExactTypes=false
      - env=node
      - outputJsonMethods=false
      - unrecognizedEnum=false
inputs:
  - directory: proto/cosi.v1alpha2
