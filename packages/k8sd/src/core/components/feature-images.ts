/**
 * Every image that the features start. A cluster pulls them from their public registries, or has them from archives in
 * `$SNAP_COMMON/images`. The versions are those of `packaging/upstream/components.yaml`, from which the images for tests are built.
 */
export const featureImages = {
  coredns: "docker.io/coredns/coredns:1.15.0",
  "metrics-server": "registry.k8s.io/metrics-server/metrics-server:v0.9.0",
  "local-path-provisioner": "docker.io/rancher/local-path-provisioner:v0.0.37",
  /** Creates and deletes the directories of volumes. */
  busybox: "docker.io/library/busybox:1.37.0",
  "metallb-controller": "quay.io/metallb/controller:v0.16.2",
  "metallb-speaker": "quay.io/metallb/speaker:v0.16.2",
  traefik: "docker.io/library/traefik:v3.7.13",
  "cert-manager-controller": "quay.io/jetstack/cert-manager-controller:v1.21.3",
  /** Responds to one challenge of the certificate authority. */
  "cert-manager-acmesolver": "quay.io/jetstack/cert-manager-acmesolver:v1.21.3",
} as const;
export type FeatureImage = keyof typeof featureImages;

/** The version of a feature's program: `0.9.0` of `…/metrics-server:v0.9.0`. */
export function imageVersion(image: FeatureImage): string {
  return featureImages[image].replace(/^.*:v?/, "");
}
