# Every upstream program that k8sd runs, and the versions of them. This is the only place where such versions stand:
# the snap build and the development clusters (packaging/upstream) read this file.
#
# In templates, {version} is the program's version, {arch} is amd64 or arm64, and {file} is the program's name.
# A program comes by the first of its `sources` that works; a folder given by the user and the cache come before them.
#
#   files      what the program puts into bin/ (the tests of a source's result look for exactly these)
#   probe      arguments of a call that must succeed: it proves that a binary runs on this machine's C library
#   replaces   the program whose place it takes when somebody asks for it by name
#   release    the official download; `checksum` is where its SHA-256 is published, alone or as `<hex>  <file name>` lines
#   debian     packages, taken from the first suite that has the first package at `minimum` or newer and below `below`; `into`
#              takes all that they hold into that folder of bin/, for a program that needs more files than itself
#   go         pinned modules: a directory with go.mod and go.sum; either one `multiCall` binary that is all of the files,
#              chosen by the name it is called by, or one package per file; `variables` are set by the linker, `prepare` is a script
#              that adds sources to a copy of the directory, and `libraries` are Debian packages with C libraries of the program
#   optional   only for those who ask for it by name
#
# The container images of the development clusters are made locally: see packaging/upstream/images. The programs of features are
# in the images of packages/k8sd/src/core/components/feature-images.ts, which tests build too: see packaging/upstream/feature-images.ts.

programs:
  kubernetes:
    version: &kubernetesVersion 1.37.3
    files: &kubernetesFiles [kube-apiserver, kube-controller-manager, kube-proxy, kube-scheduler, kubelet]
    probe: [--version]
    sources: [release, go]
    release: &kubernetesRelease
      url: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/{file}
      checksum: https://dl.k8s.io/release/v{version}/bin/linux/{arch}/{file}.sha256
    go:
      directory: packaging/upstream/modules/go
      multiCall: kubernetes
      variables: &kubernetesVariables
        k8s.io/component-base/version.gitVersion: v{version}
        k8s.io/component-base/version.gitMajor: "1"
        k8s.io/component-base/version.gitMinor: "37"
        k8s.io/component-base/version.gitTreeState: clean
        k8s.io/client-go/pkg/version.gitVersion: v{version}
        k8s.io/client-go/pkg/version.gitMajor: "1"
        k8s.io/client-go/pkg/version.gitMinor: "37"
        k8s.io/client-go/pkg/version.gitTreeState: clean

  # Entries that replace others are the versions of earlier releases. Tests upgrade from them, and k8sd runs them too.
  kubernetes-1.36:
    version: 1.36.3
    files: *kubernetesFiles
    optional: true
    replaces: kubernetes
    probe: [--version]
    sources: [release, go]
    release: *kubernetesRelease
    go:
      directory: packaging/upstream/modules/go-1.36
      multiCall: kubernetes
      variables:
        k8s.io/component-base/version.gitVersion: v{version}
        k8s.io/component-base/version.gitMajor: "1"
        k8s.io/component-base/version.gitMinor: "36"
        k8s.io/component-base/version.gitTreeState: clean
        k8s.io/client-go/pkg/version.gitVersion: v{version}
        k8s.io/client-go/pkg/version.gitMajor: "1"
        k8s.io/client-go/pkg/version.gitMinor: "36"
        k8s.io/client-go/pkg/version.gitTreeState: clean

  kubectl:
    version: *kubernetesVersion
    files: [kubectl]
    probe: [version, --client]
    sources: [release, go]
    release: *kubernetesRelease
    go:
      directory: packaging/upstream/modules/go
      packages:
        kubectl: k8s.io/kubernetes/cmd/kubectl
      variables: *kubernetesVariables

  containerd:
    version: 2.3.8
    files: &containerdFiles [containerd, containerd-shim-runc-v2, ctr]
    probe: [--version]
    sources: [release, go]
    release: &containerdRelease
      url: https://github.com/containerd/containerd/releases/download/v{version}/containerd-{version}-linux-{arch}.tar.gz
      checksum: https://github.com/containerd/containerd/releases/download/v{version}/containerd-{version}-linux-{arch}.tar.gz.sha256sum
      archivePath: bin/{file}
    go:
      directory: packaging/upstream/modules/go-containerd
      packages:
        containerd: github.com/containerd/containerd/v2/cmd/containerd
        containerd-shim-runc-v2: github.com/containerd/containerd/v2/cmd/containerd-shim-runc-v2
        ctr: github.com/containerd/containerd/v2/cmd/ctr
      variables:
        github.com/containerd/containerd/v2/version.Version: v{version}

  containerd-2.1:
    version: 2.1.9
    files: *containerdFiles
    optional: true
    replaces: containerd
    probe: [--version]
    sources: [release, debian]
    release: *containerdRelease
    debian:
      suites: [forky, sid]
      packages: [containerd]
      minimum: 2.1~
      below: 2.2~
      path: usr/bin/{file}

  runc:
    version: 1.5.3
    files: [runc]
    probe: [--version]
    sources: [release, go]
    release:
      url: https://github.com/opencontainers/runc/releases/download/v{version}/runc.{arch}
      checksum: https://github.com/opencontainers/runc/releases/download/v{version}/runc.sha256sum
    go:
      directory: packaging/upstream/modules/go-runc
      packages:
        runc: github.com/opencontainers/runc
      tags: [seccomp, netgo, osusergo]
      libraries:
        suites: [bookworm]
        packages: [libseccomp-dev]
        minimum: 2.5~

  cni-plugins:
    version: 1.10.0
    files: [cni/bridge, cni/host-local, cni/loopback, cni/portmap, cni/firewall, cni/bandwidth, cni/ptp, cni/tuning]
    probe: [--version]
    sources: [release, go]
    release:
      url: https://github.com/containernetworking/plugins/releases/download/v{version}/cni-plugins-linux-{arch}-v{version}.tgz
      checksum: https://github.com/containernetworking/plugins/releases/download/v{version}/cni-plugins-linux-{arch}-v{version}.tgz.sha256
      archivePath: ./{file}
    go:
      directory: packaging/upstream/modules/go-cni
      packages:
        bridge: github.com/containernetworking/plugins/plugins/main/bridge
        host-local: github.com/containernetworking/plugins/plugins/ipam/host-local
        loopback: github.com/containernetworking/plugins/plugins/main/loopback
        portmap: github.com/containernetworking/plugins/plugins/meta/portmap
        firewall: github.com/containernetworking/plugins/plugins/meta/firewall
        bandwidth: github.com/containernetworking/plugins/plugins/meta/bandwidth
        ptp: github.com/containernetworking/plugins/plugins/main/ptp
        tuning: github.com/containernetworking/plugins/plugins/meta/tuning
      variables:
        github.com/containernetworking/plugins/pkg/utils/buildversion.BuildVersion: v{version}

  # Since 3.6 it is etcdutl, and not etcdctl any more, that restores a snapshot: recovery, restore and migration need it.
  etcd:
    version: 3.6.16
    files: &etcdFiles [etcd, etcdctl, etcdutl]
    probe: [--version]
    sources: [release, go]
    release: &etcdRelease
      url: https://github.com/etcd-io/etcd/releases/download/v{version}/etcd-v{version}-linux-{arch}.tar.gz
      checksum: https://github.com/etcd-io/etcd/releases/download/v{version}/SHA256SUMS
      archivePath: etcd-v{version}-linux-{arch}/{file}
    go:
      directory: packaging/upstream/modules/go-etcd
      packages:
        etcd: go.etcd.io/etcd/server/v3
        etcdctl: go.etcd.io/etcd/etcdctl/v3
        etcdutl: go.etcd.io/etcd/etcdutl/v3

  etcd-3.5:
    version: 3.5.30
    files: *etcdFiles
    optional: true
    replaces: etcd
    probe: [--version]
    sources: [release, debian]
    release: *etcdRelease
    debian:
      suites: [forky, sid]
      packages: [etcd-server, etcd-client]
      minimum: 3.5.26~
      below: 3.6~
      path: usr/bin/{file}

  # For tests of a datastore in PostgreSQL; users bring their own.
  postgresql:
    version: "15"
    files: [postgresql/usr/lib/postgresql/15/bin/postgres, postgresql/usr/lib/postgresql/15/bin/initdb]
    optional: true
    probe: [--version]
    sources: [debian]
    debian:
      suites: [bookworm]
      # With the libraries that not every Debian has.
      packages:
        - postgresql-15
        - libpq5
        - libicu72
        - libxml2
        - libssl3
        - libldap-2.5-0
        - libsasl2-2
        - libgssapi-krb5-2
        - libkrb5-3
        - libk5crypto3
        - libkrb5support0
        - libkeyutils1
      minimum: 15~
      below: 16~
      path: usr/lib/postgresql/15/bin/{file}
      into: postgresql

  # The programs of features. Nodes run them from images, so only tests that deploy features build them.
  coredns:
    version: 1.15.0
    files: [features/coredns]
    optional: true
    probe: [-version]
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-features
      packages:
        coredns: .

  metrics-server:
    version: 0.9.0
    files: [features/metrics-server]
    optional: true
    probe: [--version]
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-metrics-server
      packages:
        metrics-server: sigs.k8s.io/metrics-server/cmd/metrics-server

  local-path-provisioner:
    version: 0.0.37
    files: [features/local-path-provisioner]
    optional: true
    probe: [--version]
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-features
      packages:
        local-path-provisioner: github.com/rancher/local-path-provisioner

  metallb:
    version: &metallb 0.16.2
    files: [features/metallb-controller, features/metallb-speaker]
    optional: true
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-features
      packages:
        metallb-controller: go.universe.tf/metallb/controller
        metallb-speaker: go.universe.tf/metallb/speaker

  cert-manager:
    version: &certManager 1.21.3
    files: [features/cert-manager-controller, features/cert-manager-acmesolver]
    optional: true
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-cert-manager
      prepare: prepare.sh
      packages:
        cert-manager-controller: ./controller
        cert-manager-acmesolver: ./acmesolver

  # The ACME server of tests. It is unrelated to the service manager of the same name.
  acme-pebble:
    version: 2.10.3
    files: [acme/pebble]
    optional: true
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-acme-pebble
      packages:
        pebble: github.com/letsencrypt/pebble/v2/cmd/pebble

  traefik:
    version: &traefik 3.7.13
    files: [features/traefik]
    optional: true
    probe: [version]
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-traefik
      prepare: prepare.sh
      packages:
        traefik: github.com/traefik/traefik/v3/cmd/traefik
      variables:
        github.com/traefik/traefik/v3/pkg/version.Version: "{version}"

  # Kubernetes' own end-to-end tests, and what is in the image of their Pods.
  conformance-tests:
    version: *kubernetesVersion
    files: [conformance/agnhost, conformance/e2e.test, conformance/ginkgo]
    optional: true
    probe: [--version]
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-conformance
      packages:
        agnhost: k8s.io/kubernetes/test/images/agnhost
        e2e.test: .
        ginkgo: github.com/onsi/ginkgo/v2/ginkgo
      variables: *kubernetesVariables

  # The Gateway API's conformance suite, and the server of its Pods.
  gateway-conformance:
    version: &gatewayApi 1.6.1
    files: [gateway-conformance/suite, gateway-conformance/echo-basic]
    optional: true
    sources: [go]
    go:
      directory: packaging/upstream/modules/go-gateway-conformance
      packages:
        suite: .
        echo-basic: sigs.k8s.io/gateway-api/conformance/echo-basic

  conformance-tools:
    version: "12"
    files: [conformance/root/bin/bash, conformance/root/usr/bin/curl, conformance/root/usr/bin/dig]
    optional: true
    sources: [debian]
    debian:
      suites: [bookworm]
      # The tools, with all libraries that they are linked with.
      packages:
        - libc6
        - libc-bin
        - bash
        - busybox-static
        - bind9-dnsutils
        - curl
        - netcat-openbsd
        - bind9-libs
        - libbrotli1
        - libbsd0
        - libcom-err2
        - libcurl4
        - libedit2
        - libffi8
        - libfstrm0
        - libgcc-s1
        - libgmp10
        - libgnutls30
        - libgssapi-krb5-2
        - libhogweed6
        - libicu72
        - libidn2-0
        - libjemalloc2
        - libjson-c5
        - libk5crypto3
        - libkeyutils1
        - libkrb5-3
        - libkrb5support0
        - libldap-2.5-0
        - liblmdb0
        - liblzma5
        - libmaxminddb0
        - libmd0
        - libnettle8
        - libnghttp2-14
        - libp11-kit0
        - libprotobuf-c1
        - libpsl5
        - librtmp1
        - libsasl2-2
        - libssh2-1
        - libssl3
        - libstdc++6
        - libtasn1-6
        - libtinfo6
        - libunistring2
        - libuv1
        - libxml2
        - libzstd1
        - zlib1g
      minimum: 2.36~
      path: usr/bin/{file}
      into: conformance/root

# CustomResourceDefinitions of features, from the files of pinned Go modules. Each entry becomes manifests/NAME.json.
typeDefinitions:
  directory: packaging/upstream/modules/go-manifests
  modules:
    metallb:
      version: *metallb
      module: go.universe.tf/metallb
      path: config/crd/bases
    gateway-api:
      version: *gatewayApi
      module: sigs.k8s.io/gateway-api
      path: config/crd/standard
      # Traefik reads TCPRoutes only in this version.
      serve: [tcproutes.gateway.networking.k8s.io/v1alpha2]
    traefik:
      version: *traefik
      module: github.com/traefik/traefik/v3
      path: docs/content/reference/dynamic-configuration
    cert-manager:
      version: *certManager
      module: github.com/cert-manager/cert-manager
      path: deploy/crds

# Programs that a test host needs beside the machine's own /usr, with their libraries; a read-only layer over /usr.
hostLayer:
  suites: [bookworm]
  packages:
    - iptables
    - libip4tc2
    - libip6tc2
    - libxtables12
    - nftables
    - libnftables1
    - libnftnl11
    - libjansson4
    - libgmp10
    - libedit2
    - libbsd0
    - libmd0
    - libmnl0
    - libnfnetlink0
    - conntrack
    - libnetfilter-conntrack3
    - ipset
    - libipset13
    - libseccomp2
    - busybox-static
    - iputils-ping
    - ethtool
    - strace
    - libunwind8
    - libfaketime
  minimum: 1.8.9~
  # What must be there afterwards, below usr/.
  files: [sbin/iptables, sbin/ip6tables, sbin/nft, sbin/conntrack, sbin/ipset, bin/busybox, bin/ping, bin/strace]

debian:
  mirror: http://deb.debian.org/debian
  securityMirror: http://deb.debian.org/debian-security
  keyring: /usr/share/keyrings/debian-archive-keyring.gpg
  # Only suites named here also get their updates and security updates.
  stable: [bookworm, trixie]
