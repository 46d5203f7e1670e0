/** Image of the Pod sandbox, unless `extra-node-containerd-config` names another. */
export const defaultPauseImage = "ghcr.io/canonical/k8s-snap/pause:3.10";
