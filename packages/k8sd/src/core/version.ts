/** Version of k8sd. A test compares it with `package.json`. */
export const version = "0.1.0";
