/** Has the addresses of a single node while the machine is offline. An empty bridge, because not every kernel has `dummy`. */
export const holdingLink = "k8sd-offline";
