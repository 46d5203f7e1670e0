import { cp } from "node:fs/promises";
import { join } from "node:path";
import { obtainPackages } from "../../packaging/upstream/obtain-packages.ts";

const libraries =
  "libnl-3-200 libnl-genl-3-200 libnftnl11 libmnl0 libsnmp40 libsensors5 libwrap0 libpci3 libglib2.0-0 libperl5.36";
const wish = { suites: ["bookworm"], minimum: "1:2.2", packages: ["keepalived", ...libraries.split(" ")] };

/** A layer for /usr with `keepalived`, from Debian's packages. */
export async function keepalivedLayer(): Promise<string> {
  const unpacked = await obtainPackages("keepalived", wish, async ({ debian, directory }) => {
    const { version } = await debian.unpack(wish, directory);
    // In a host, /lib is a link to /usr/lib.
    await cp(join(directory, "lib"), join(directory, "usr/lib"), { recursive: true, verbatimSymlinks: true });
    return version;
  });
  return join(unpacked, "usr");
}
