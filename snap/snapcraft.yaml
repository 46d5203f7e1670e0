name: k8s
title: Kubernetes
summary: Kubernetes, its datastore and its network in one package
description: |
  A node of a Kubernetes cluster: the agent k8sd, the command line k8s, and the upstream programs they run.
  Start with `sudo k8s bootstrap`.
license: Apache-2.0
adopt-info: k8sd
base: core22
grade: stable
confinement: classic
compression: lzo # starts three times faster than the default, and is a tenth larger

architectures:
  - build-on: [amd64]
  - build-on: [arm64]

# The machine's values, because snapd replaces both variables in a snap.
environment:
  REAL_PATH: $PATH
  REAL_LD_LIBRARY_PATH: $LD_LIBRARY_PATH

# Only k8sd runs after the installation. It starts, stops and enables the others according to the node's role. The delay
# prevents more than five starts in ten seconds, after which systemd would not restart a service.
apps:
  k8s:
    command: bin/k8s
  kubectl: # also for 'snap alias k8s.kubectl kubectl'
    command: bin/k8s kubectl
  k8sd:
    command: bin/run-service k8sd
    daemon: simple
    install-mode: enable
    restart-condition: always
    restart-delay: 3s
  k8s-datastore:
    command: bin/run-service k8s-datastore
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    before: [kube-apiserver]
    stop-timeout: 30s
  etcd:
    command: bin/run-service etcd
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    before: [kube-apiserver]
    stop-timeout: 60s
  containerd:
    command: bin/run-service containerd
    daemon: notify
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    start-timeout: 5m
    stop-mode: sigterm # keeps the shims and containers running
    before: [kubelet]
  kube-apiserver:
    command: bin/run-service kube-apiserver
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    stop-timeout: 5s
    before: [kube-controller-manager, kube-scheduler, kubelet, kube-proxy, k8s-virtual-ip]
  k8s-apiserver-proxy:
    command: bin/run-service k8s-apiserver-proxy
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    before: [kubelet, kube-proxy]
  k8s-virtual-ip:
    command: bin/run-service k8s-virtual-ip
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    stop-timeout: 5s
  kube-controller-manager:
    command: bin/run-service kube-controller-manager
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
  kube-scheduler:
    command: bin/run-service kube-scheduler
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
  k8s-fence:
    command: bin/run-service k8s-fence
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    after: [kube-apiserver, k8s-apiserver-proxy]
  kubelet:
    command: bin/run-service kubelet
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s
    stop-mode: sigterm
  kube-proxy:
    command: bin/run-service kube-proxy
    daemon: simple
    install-mode: disable
    restart-condition: always
    restart-delay: 3s

parts:
  # Builds the programs of this repository and gets the upstream programs of packaging/upstream/components.yaml.
  # Test hosts use the same tree.
  k8sd:
    plugin: nil
    source: .
    build-snaps: [node/24/stable, go/1.26/stable]
    build-packages: [ca-certificates, git]
    override-build: |
      craftctl set version="$(sed -n 's/^  *"version": "\(.*\)",$/\1/p' packages/k8sd/package.json)"
      npx -y pnpm@12.21.0 install --frozen-lockfile
      node_modules/.bin/rolldown -c rolldown.config.ts
      components="$(node_modules/.bin/node -C source packaging/upstream/main.ts | tail -n 1)"
      node_modules/.bin/node -C source packaging/stage/stage.ts --components "$components" --out "$CRAFT_PART_BUILD/tree"
      cp -a "$CRAFT_PART_BUILD/tree/." "$CRAFT_PART_INSTALL/"
      cp packaging/archive/install.sh snap/install-snap.sh "$CRAFT_PART_INSTALL/"
      version="$(craftctl get version)"
      printf 'version=%s\nrevision=%s\nmachine=%s\n' "$version" "$version-$(date +%s)" "$(uname -m)" >"$CRAFT_PART_INSTALL/release"

  # Programs for kubelet, kube-proxy and the network plugins, which may be missing on a minimal machine.
  host-tools:
    plugin: nil
    stage-packages: [conntrack, ethtool, iptables, ipset, kmod, libseccomp2, nftables, socat, util-linux]
    prime: [-usr/share/doc, -usr/share/man]
