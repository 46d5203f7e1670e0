import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import type { CheckPortsResponse, ReserveRequest } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { describe, expect, test } from "vitest";
import type { PeerClient } from "../../../../../src/core/peers/client.ts";
import { checkPorts } from "../../../../../src/subsystems/membership/join/check-ports.ts";

const { signal } = new AbortController();
const check = (role: string, answer: () => Promise<CheckPortsResponse>) =>
  checkPorts({ ask: answer } as unknown as PeerClient, { role } as ReserveRequest, signal);
const closed =
  (...ports: readonly (readonly [port: number, program: string])[]) =>
  async () => ({
    from: "a",
    closed: ports.map(([port, program]) => ({ node: "b", address: "10.0.0.2", port, program })),
    needed: [],
  });

describe("ports that a firewall closes on a joining node", () => {
  test("are all named, and prevent the join of a control plane when etcd's are among them", async () => {
    await expect(
      check("control-plane", closed([10_250, "kubelet"], [2379, "etcd"], [2380, "etcd"])),
    ).rejects.toMatchObject({
      message:
        "cannot join: a firewall closes TCP ports that the cluster needs: on this node for a 10250 (kubelet), 2379 and 2380 (etcd)",
      remedy: expect.stringContaining("join again with the same token"),
    });
  });

  test("are a note when the node works without them", async () => {
    expect(await check("worker", closed([10_250, "kubelet"]))).toEqual([
      "a firewall closes TCP ports: on this node for a 10250 (kubelet)",
    ]);
    expect(await check("worker", closed())).toEqual([]);
  });

  test("name --behind-nat only for a worker whose address is translated too", async () => {
    const request = { role: "worker", addresses: ["10.0.0.2"] } as ReserveRequest;
    const from = (source: string) => {
      const ask = async () => ({ ...(await closed([6401, "k8sd, membership"], [10_250, "kubelet"])()), source });
      return checkPorts({ ask } as unknown as PeerClient, request, signal);
    };
    await expect(from("203.0.113.20")).rejects.toMatchObject({ remedy: expect.stringContaining("--behind-nat") });
    expect(await from("10.0.0.2")).toEqual([expect.stringContaining("a firewall closes TCP ports")]);
  });

  test("are not confused with the mesh of a control plane that was the only member for a moment", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    server.close();
    await once(server, "close");
    const answers = [{ open: true }, {}].map((seen) => ({
      from: "a",
      closed: [],
      needed: [
        { node: "a", address: "127.0.0.1", port, program: "k8sd, membership", ...seen },
        { node: "b", address: "127.0.0.1", port, program: "k8sd" },
      ],
    }));
    expect(await check("control-plane", async () => answers.shift() as CheckPortsResponse)).toEqual([]);
    expect(answers).toEqual([]);
  });

  test("are not checked with a control plane of an earlier version", async () => {
    const earlier = () => Promise.reject(new AppError("not-found", "Not Found"));
    expect(await check("worker", earlier)).toEqual([]);
  });
});
