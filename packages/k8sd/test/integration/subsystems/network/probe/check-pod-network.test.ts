import { AppError } from "@k8sd/lib/app-error.ts";
import { pino } from "pino";
import { expect, test } from "vitest";
import type { Host } from "../../../../../src/core/host/host.ts";
import { createNotices } from "../../../../../src/core/node/notices.ts";
import { checkPodNetwork } from "../../../../../src/subsystems/network/probe/check-pod-network.ts";
import { temporaryNode } from "../../../core/components/support.ts";

const signal = AbortSignal.timeout(60_000);
const ways = { takeUrgent: () => [], take: async () => {}, advice: () => [] };

test("the check of the Pod network continues after its namespace was deleted", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  let created = 0;
  let failure: AppError | undefined;
  const run: Host["run"] = async (argv, { env }) => {
    const reply = (stdout: string) => ({ exitCode: 0, stdout, stderr: "" });
    if (argv[0] === "unshare") failure = undefined;
    if (env?.CNI_COMMAND === "ADD") {
      created += 1;
      const interfaces = [{ name: `veth${created}` }, { name: "eth0", sandbox: env.CNI_NETNS }];
      return reply(JSON.stringify({ interfaces, ips: [{ address: `10.1.0.${created + 1}/24` }] }));
    }
    if (argv[0] !== "nsenter") return reply("");
    if (failure !== undefined) throw failure;
    return reply(argv.map((_, at) => `${at} open`).join("\n"));
  };
  const check = checkPodNetwork(() => spec, {
    host: { run, paths: spec.paths },
    isBusy: () => false,
    notices: createNotices(),
    others: { next: async () => [], again: async () => [] },
    ways,
    publish: () => {},
    log: pino({ level: "silent" }),
    now: Date.now,
  });
  await check.reconcile(signal);
  expect(created).toBe(2);

  failure = new AppError("timeout", "cannot ask the network: this machine is too busy");
  await expect(check.reconcile(signal)).rejects.toThrow("too busy");
  await expect(check.reconcile(signal)).rejects.toThrow("too busy");
  expect(created).toBe(2);

  failure = new AppError("internal", "cannot run nsenter: exit code 1: No such file or directory");
  await expect(check.reconcile(signal)).rejects.toThrow("nsenter");
  await check.reconcile(signal);
  expect(created).toBe(4);
});

test("the cluster's DNS has the time of one run to start before a note says that it does not answer", async () => {
  await using node = await temporaryNode();
  const spec = node.spec();
  const notices = createNotices();
  const run: Host["run"] = async (argv, { env }) => {
    const reply = (stdout: string) => ({ exitCode: 0, stdout, stderr: "" });
    if (env?.CNI_COMMAND === "ADD") {
      const interfaces = [{ name: "veth1" }, { name: "eth0", sandbox: env.CNI_NETNS }];
      return reply(JSON.stringify({ interfaces, ips: [{ address: "10.1.0.2/24" }] }));
    }
    // Each question has its number, the protocol, the address and the port.
    const answers = argv.flatMap((word, at) => (["tcp", "dns"].includes(word) ? [[argv[at - 1], word]] : []));
    return reply(answers.map(([at, protocol]) => `${at} ${protocol === "dns" ? "silent" : "open"}`).join("\n"));
  };
  const check = checkPodNetwork(() => spec, {
    host: { run, paths: spec.paths },
    isBusy: () => false,
    notices,
    others: { next: async () => [], again: async () => [] },
    ways,
    publish: () => {},
    log: pino({ level: "silent" }),
    now: Date.now,
  });
  await check.reconcile(signal);
  expect(notices.all()).toEqual([]);
  await check.reconcile(signal);
  expect(notices.all()).toMatchObject([{ name: "NameServersAnswer", reason: "NoClusterDNS" }]);
});
