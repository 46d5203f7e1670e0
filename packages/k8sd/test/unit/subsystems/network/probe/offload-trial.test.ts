import { AppError } from "@k8sd/lib/app-error.ts";
import { pino } from "pino";
import { describe, expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { createOffloadTrial } from "../../../../../src/subsystems/network/probe/offload-trial.ts";
import { targetsOn } from "../../../../../src/subsystems/network/probe/targets.ts";

const signal = AbortSignal.timeout(10_000);
const log = pino({ level: "silent" });
const targets = targetsOn([{ node: "n2", addresses: ["10.1.2.2"] }]);
const failure = { reached: [], lost: targets };

describe("the trial of offloads", () => {
  test.each([
    ["leaves them off when the probe fails only with them", "on", true, "off"],
    ["switches them on again after a fault with another cause", "on", false, "on"],
    ["does not switch on what was off before", "off", false, "off"],
  ])("%s", async (_, before, damages, after) => {
    let state = before;
    const run: Host["run"] = async ([, option, , feature, value]) => {
      if (option === "-K" && feature === "tx-checksum-ip-generic") state = value ?? "";
      return { exitCode: 0, stdout: `\ttx-checksum-ip-generic: ${state}\n`, stderr: "" };
    };
    const ask = async () => (damages && state === "on" ? targets : []);
    const trial = createOffloadTrial("k8sd-vxlan4", { run }, log);
    await trial.follow(failure, ask, signal);
    await trial.follow(failure, ask, signal);
    expect(state).toBe("off");
    await trial.follow({ reached: targets, lost: [] }, ask, signal);
    expect(state).toBe(after);
  });

  test("continues after a restart of k8sd", async () => {
    const link = { state: "on", alias: "" };
    const run: Host["run"] = async (argv) => {
      if (argv.includes("-K")) link.state = argv.at(-1) ?? "";
      if (argv.includes("alias")) link.alias = argv.at(-1) ?? "";
      return { exitCode: 0, stdout: `alias ${link.alias}\ntx-checksum-ip-generic: ${link.state}\n`, stderr: "" };
    };
    const start = () => createOffloadTrial("k8sd-vxlan4", { run }, log);
    await start().follow(failure, async () => [], signal);
    expect(link.state).toBe("off");
    await start().follow({ reached: targets, lost: [] }, async () => [], signal);
    expect(link).toEqual({ state: "on", alias: "" });
  });

  test("asks for ethtool when it is missing", async () => {
    const run: Host["run"] = async ([program]) => {
      if (program === "ethtool") throw new AppError("not-found", "cannot run ethtool");
      return { exitCode: 0, stdout: "", stderr: "" };
    };
    const trial = createOffloadTrial("k8sd-vxlan4", { run }, log);
    await trial.follow(failure, async () => [], signal);
    expect(trial.advice()).toContain("install ethtool");
  });
});
