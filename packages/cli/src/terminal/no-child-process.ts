/** Replaces node:child_process in the bundle. Only commander imports it, for subcommands in separate programs. */
// biome-ignore lint/style/noDefaultExport: the default is what commander imports
export default {};
