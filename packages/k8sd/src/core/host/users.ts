import { readFile } from "node:fs/promises";
import { AppError } from "@k8sd/lib/app-error.ts";

export interface Ids {
  readonly uid: number | undefined;
  readonly gid: number | undefined;
}

/** Looks up a user and a group by name or number. Without a group, the user's primary group applies. */
export async function resolveIdentity({
  user,
  group,
}: {
  readonly user: string | number | undefined;
  readonly group: string | number | undefined;
}): Promise<Ids> {
  const account = user === undefined ? undefined : await findEntry("/etc/passwd", user, "user");
  const gid = group === undefined ? account?.[3] : (await findEntry("/etc/group", group, "group"))[2];
  return {
    uid: account === undefined ? undefined : Number(account[2]),
    gid: gid === undefined ? undefined : Number(gid),
  };
}

/** The group that may use the control socket, by name or number. */
export async function socketGroupId(group: string): Promise<number> {
  if (/^\d+$/.test(group)) return Number(group);
  const id = Number((await entries("/etc/group")).find(([name]) => name === group)?.[2]);
  if (Number.isInteger(id)) return id;
  throw new AppError("invalid", `cannot give the control socket to the group ${group}: there is no such group`, {
    field: "SOCKET_GROUP",
    remedy: "Name a group that exists, or leave SOCKET_GROUP out.",
  });
}

/** Both tables have the name first and the number third. A number needs no entry. */
async function findEntry(table: string, wanted: string | number, what: string): Promise<readonly string[]> {
  const entry = (await entries(table)).find((fields) =>
    typeof wanted === "number" ? fields[2] === String(wanted) : fields[0] === wanted,
  );
  if (entry !== undefined) return entry;
  if (typeof wanted === "number") return ["", "", String(wanted), String(wanted)];
  throw new AppError("not-found", `cannot find the ${what} ${wanted} in ${table}`, {
    remedy: "Create it or correct the layers.",
  });
}

async function entries(table: string): Promise<readonly (readonly string[])[]> {
  return (await readFile(table, "utf8")).split("\n").map((line) => line.split(":"));
}
