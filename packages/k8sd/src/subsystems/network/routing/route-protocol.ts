/** Protocol number of k8sd's routes in the kernel. k8sd reads, changes and deletes only routes with this number. */
export const routeProtocol = "107";
