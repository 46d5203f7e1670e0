import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { becomesReady, bootstrap } from "../../../expect-node.ts";
import { hostsUnavailable } from "../../../hosts/available.ts";
import type { Host, HostSnapshot } from "../../../hosts/types.ts";
import { createNode } from "../../../node.ts";
import { stagedForTests } from "../../../stage.ts";
import { expectClean, failedBootstrap } from "./attempt.ts";

const reason = hostsUnavailable();
if (reason !== undefined) console.log(`skipped: ${reason}`);

/** Configurations with which a component exits at its start. k8sd detects this long before the timeout. */
const broken: readonly { readonly what: string; readonly config: string; readonly says: readonly string[] }[] = [
  {
    what: "an unknown flag of kube-apiserver",
    config: "extra-node-kube-apiserver-args: {--no-such-flag: x}",
    says: [
      "cannot start kube-apiserver: it ended 3 times",
      "unknown flag: --no-such-flag",
      "extra arguments of the configuration",
    ],
  },
  {
    what: "an invalid configuration of containerd",
    config: "extra-node-containerd-config: {grpc: {max_recv_message_size: many}}",
    says: ["cannot start containerd: exit code 1", "MaxRecvMsgSize"],
  },
  {
    what: "an invalid plugin configuration of containerd",
    config: "extra-node-containerd-config: {plugins: {io.containerd.cri.v1.runtime: {max_container_log_line_size: x}}}",
    says: ["cannot start containerd: exit code 1", "MaxContainerLogLineSize"],
  },
  {
    what: "an unknown flag of kubelet",
    config: "extra-node-kubelet-args: {--no-such-flag: x}",
    says: ["cannot start kubelet: it ended", "unknown flag: --no-such-flag"],
  },
];

describe.skipIf(reason !== undefined)("bootstrap with a component that does not start", () => {
  let host: Host;
  let before: HostSnapshot;
  beforeAll(async () => {
    host = await createNode({ staged: await stagedForTests() });
    before = await host.snapshot();
  });
  afterAll(() => host?.[Symbol.asyncDispose]());
  afterEach(({ task }) => {
    if (task.result?.state === "fail") host.markFailed();
  });

  test.each(broken)("fails early with $what, shows the component's error, and cleans up", async ({ config, says }) => {
    const { stderr, seconds } = await failedBootstrap(host, config, "240s");
    for (const text of says) expect(stderr).toContain(text);
    expect(seconds).toBeLessThan(120);
    await expectClean(host, before);
  });

  test("names kubelet after the timeout when it runs but is not healthy", async () => {
    const { stderr, seconds } = await failedBootstrap(
      host,
      "extra-node-kubelet-args: {--healthz-bind-address: 192.0.2.1}",
      "60s",
    );
    expect(stderr).toContain("cannot finish bootstrap within 60 s");
    expect(stderr).toContain("kubelet");
    expect(seconds).toBeLessThan(90);
    await expectClean(host, before);
  });

  test("names the current step when the timeout is too short", async () => {
    const { stderr, seconds } = await failedBootstrap(host, undefined, "4s");
    expect(stderr).toContain("cannot finish bootstrap within 4 s");
    expect(stderr).toMatch(/while it was at "[A-Z].*"/);
    expect(stderr).toContain("--timeout");
    expect(seconds).toBeLessThan(30);
    await expectClean(host, before);
  });

  test("succeeds on the same host afterwards", async () => {
    await bootstrap(host);
    await becomesReady(host);
  });
});
