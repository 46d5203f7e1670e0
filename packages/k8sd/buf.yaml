version: v2
modules:
  - path: proto
  # @grpc/reflection reads these files from its package at run time, which a bundle cannot do.
  - path: node_modules/@grpc/reflection/build/proto
    includes: [node_modules/@grpc/reflection/build/proto/grpc]
