/** Has the addresses of a single node while the machine is offline. */
export const holdingLink = "k8sd-offline";
