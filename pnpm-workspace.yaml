packages: ["packages/*", "packaging", "test"]
nodeVersion: 24.21.0 # engines are checked against the Node this repository brings, not the one that started the install
engineStrict: true
allowBuilds: # nothing here needs an install script
  "@bufbuild/buf": false
  esbuild: false
  protobufjs: false
patchedDependencies:
  "@libp2p/yamux": patches/@libp2p__yamux.patch # a window update for every small message doubles what it costs
