import { z } from "zod";
import { addonSource } from "./addons.ts";
import { anyMap, bounds, document, flagMap, mapOf, text, textList } from "./bounds.ts";
import { userFacingClusterConfig } from "./cluster-config.ts";
import { suppliedPem } from "./pem.ts";

const port = z.int().optional();
const secret = suppliedPem.optional();
const flags = flagMap.optional();

/** `k8s bootstrap --file` and the `config` of the bootstrap request. */
export const bootstrapConfig = z.strictObject({
  "cluster-config": userFacingClusterConfig.optional(),
  "control-plane-taints": textList.optional(),
  "pod-cidr": text.optional(),
  "service-cidr": text.optional(),
  "disable-rbac": z.boolean().optional(),
  "disable-system-tuning": z.boolean().optional(),
  "secure-port": port,
  "datastore-type": text.optional(),
  "datastore-servers": textList.optional(),
  "datastore-ca-crt": secret,
  "datastore-client-crt": secret,
  "datastore-client-key": secret,
  "etcd-port": port,
  "etcd-peer-port": port,
  "etcd-ca-crt": secret,
  "etcd-ca-key": secret,
  "etcd-server-crt": secret,
  "etcd-server-key": secret,
  "etcd-peer-crt": secret,
  "etcd-peer-key": secret,
  "etcd-apiserver-client-crt": secret,
  "etcd-apiserver-client-key": secret,
  "public-address": text.optional(),
  "extra-sans": textList.optional(),
  "ca-crt": secret,
  "ca-key": secret,
  "client-ca-crt": secret,
  "client-ca-key": secret,
  "front-proxy-ca-crt": secret,
  "front-proxy-ca-key": secret,
  "front-proxy-client-crt": secret,
  "front-proxy-client-key": secret,
  "apiserver-kubelet-client-crt": secret,
  "apiserver-kubelet-client-key": secret,
  "admin-client-crt": secret,
  "admin-client-key": secret,
  "kube-proxy-client-crt": secret,
  "kube-proxy-client-key": secret,
  "kube-scheduler-client-crt": secret,
  "kube-scheduler-client-key": secret,
  "kube-controller-manager-client-crt": secret,
  "kube-controller-manager-client-key": secret,
  "service-account-key": secret,
  "apiserver-crt": secret,
  "apiserver-key": secret,
  "kubelet-crt": secret,
  "kubelet-key": secret,
  "kubelet-client-crt": secret,
  "kubelet-client-key": secret,
  "extra-node-config-files": mapOf(document).optional(),
  "extra-node-kube-apiserver-args": flags,
  "extra-node-kube-controller-manager-args": flags,
  "extra-node-kube-scheduler-args": flags,
  "extra-node-kube-proxy-args": flags,
  "extra-node-kubelet-args": flags,
  "extra-node-containerd-args": flags,
  "extra-node-etcd-args": flags,
  "extra-node-containerd-config": anyMap.optional(),
  "containerd-base-dir": text.optional(),
  addons: z.array(addonSource).max(bounds.list).optional(),
});
export type BootstrapConfig = z.infer<typeof bootstrapConfig>;
