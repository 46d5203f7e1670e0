/** Cloud images of several distributions leave out modules of the network. */
export const installKernelModules =
  "Install all modules of the running kernel: the package is kernel-modules-extra on RHEL and its relatives, and linux-modules-extra on Ubuntu. Reboot if the kernel was upgraded since the last boot.";

export const installNftables = "Install the package nftables.";
