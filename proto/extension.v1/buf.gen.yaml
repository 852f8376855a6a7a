version: v2
clean: true
plugins:
  - local: protoc-gen-ts_proto
    out: gen/extension.v1
    opt:
      - outputServices=grpc-js
      - esModuleInterop=true
      - emitImportedFiles=false
      - exportCommonSymbols=false
      - useExactTypes=false
      - env=node
      - outputJsonMethods=false
      - unrecognizedEnum=false
inputs:
  - directory: proto/extension.v1
