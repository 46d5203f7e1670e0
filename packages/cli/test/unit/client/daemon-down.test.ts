import { describe, expect, test } from "vitest";
import { whyDaemonIsDown } from "../../../src/client/daemon-down.ts";

const missing = "Id=k8sd.service\nLoadState=not-found\nActiveState=inactive\n";

function why(unit: Readonly<Record<string, string>> | undefined, freeBytes = 2 ** 30) {
  const facts = { Id: "snap.k8s.k8sd.service", LoadState: "loaded", Result: "success", NRestarts: "0", ...unit };
  const shown = Object.entries(facts).map((pair) => pair.join("="));
  const units = unit === undefined ? "" : `${missing}\n${shown.join("\n")}\n`;
  return whyDaemonIsDown("/state/control.socket", {
    output: async (program) => (program === "systemctl" ? units : "Starting\ncannot listen on :6400: in use.\n"),
    diskSpace: async (path) => ({ path, device: 1, freeBytes, usedPart: 0.9, inodes: undefined }),
  });
}

describe("whyDaemonIsDown", () => {
  test.each([
    [{ ActiveState: "inactive" }, /^k8sd is stopped\. Run 'systemctl start snap.k8s.k8sd.service'\.$/],
    [{ ActiveState: "inactive", LoadState: "masked" }, /systemctl unmask/],
    [{ ActiveState: "active" }, /^k8sd is starting/],
    [
      { ActiveState: "active", NRestarts: "9" },
      /^k8sd is in a crash loop \(9 restarts\); its log says: .* in use\. See/,
    ],
    [{ ActiveState: "failed", Result: "exit-code" }, /^k8sd has failed; its log says: .*, then run 'systemctl start/],
    [{ ActiveState: "activating", Result: "oom-kill", NRestarts: "4" }, /\(4 restarts\): memory ran out\./],
  ])("explains the unit %j", async (unit, expected) => {
    expect(await why(unit)).toMatch(expected);
  });

  test("names a full disk instead of the crashes that it causes", async () => {
    expect(await why({ ActiveState: "activating", NRestarts: "9" }, 0)).toMatch(/disk of \/state is full \(0 B free\)/);
  });

  test("adds nothing without systemd", async () => {
    expect(await why(undefined)).toBeUndefined();
  });
});
