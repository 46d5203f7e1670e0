/** Features that have another name among MicroK8s' add-ons. */
export const renamedAddons = {
  metallb: "load-balancer",
  storage: "local-storage",
  "hostpath-storage": "local-storage",
} as const;
