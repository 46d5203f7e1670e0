import { dirname } from "node:path";
import { diskShortage, readDiskSpace } from "@k8sd/lib/disk-space.ts";
import { reasonIn } from "@k8sd/lib/reason-in-log.ts";

/** Without and with snapd. */
const units = ["k8sd.service", "snap.k8s.k8sd.service"];
const properties = ["Id", "LoadState", "ActiveState", "Result", "NRestarts"];
const queryMs = 5_000;
const searchedLines = 60;

export interface Machine {
  /** The output of a command; empty when the command is missing or fails. */
  readonly output: (program: string, args: readonly string[]) => Promise<string>;
  readonly diskSpace: typeof readDiskSpace;
}

// The bundle replaces imports of this module, to start faster.
const { execFile } = process.getBuiltinModule("node:child_process");

const thisMachine: Machine = {
  output: (program, args) =>
    new Promise((resolve) =>
      execFile(program, args, { timeout: queryMs }, (error, text) => resolve(error ? "" : text)),
    ),
  diskSpace: readDiskSpace,
};

/** Says why nothing listens on k8sd's socket. @returns undefined when the machine does not show it */
export async function whyDaemonIsDown(socketPath: string, machine = thisMachine): Promise<string | undefined> {
  const shortage = await machine.diskSpace(dirname(socketPath)).then(diskShortage, () => undefined);
  if (shortage?.isFull) return `k8sd cannot run, because ${shortage.message}.`;
  const unit = await readUnit(machine);
  if (unit === undefined) return undefined;
  const { Id: id = "", LoadState: load, ActiveState: state, Result: result, NRestarts: restarts = "0" } = unit;
  if (load === "masked") return `The unit of k8sd is masked. Run 'systemctl unmask ${id} && systemctl start ${id}'.`;
  if (state === "inactive") return `k8sd is stopped. Run 'systemctl start ${id}'.`;
  if (state === "deactivating") return "k8sd is stopping.";
  if (state !== "failed" && Number(restarts) < 3 && result === "success") {
    return `k8sd is starting. If this lasts, see 'journalctl -u ${id}'.`;
  }
  const log = await machine.output("journalctl", [
    `_SYSTEMD_UNIT=${id}`,
    "-n",
    String(searchedLines),
    "-o",
    "cat",
    "-q",
  ]);
  const line = result === "oom-kill" ? undefined : reasonIn(log.split("\n"));
  const what = state === "failed" ? "has failed" : `is in a crash loop (${restarts} restarts)`;
  const why = result === "oom-kill" ? ": memory ran out" : line === undefined ? "" : `; its log says: ${line}`;
  const start = state === "failed" ? `, then run 'systemctl start ${id}'` : "";
  return `k8sd ${what}${why.replace(/\.$/, "")}. See 'journalctl -u ${id}'${start}.`;
}

async function readUnit({ output }: Machine): Promise<Readonly<Record<string, string | undefined>> | undefined> {
  const text = await output("systemctl", ["show", `--property=${properties.join(",")}`, ...units]);
  return text
    .split("\n\n")
    .map((unit): Record<string, string> => Object.fromEntries(unit.split("\n").map((line) => line.split("="))))
    .find(({ LoadState: state = "not-found" }) => state !== "not-found");
}
