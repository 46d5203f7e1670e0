import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { createKubeClient, type KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { parseKubeconfig, renderKubeconfig } from "../../../../src/core/kube/kubeconfig.ts";
import { configMaps, nodes } from "../../../../src/core/kube/resources.ts";
import { createTransport } from "../../../../src/core/kube/transport.ts";
import { startApiServer, type TestApiServer } from "./api-server.ts";

let api: TestApiServer;
let client: KubeClient;
const signal = new AbortController().signal;

beforeEach(async () => {
  api = await startApiServer();
  client = createKubeClient(api.kubeconfig);
});
afterEach(async () => {
  client[Symbol.dispose]();
  await api[Symbol.asyncDispose]();
});

describe("KubeClient", () => {
  test("creates, reads, lists, patches and deletes an object as the kubeconfig's user", async () => {
    const ref = { namespace: "kube-system", name: "k8sd-config" };
    const made = await client.create(configMaps, { metadata: ref, data: { a: "1" } }, { signal });
    expect(made.metadata?.resourceVersion).toBeDefined();
    await client.patch(configMaps, ref, { data: { a: "2" } }, { signal });
    expect((await client.get(configMaps, ref, { signal })).data).toEqual({ a: "2" });
    expect((await client.list(configMaps, { namespace: "kube-system", signal })).items).toHaveLength(1);
    expect(await client.delete(configMaps, ref, { signal })).toBe(true);
    expect(await client.delete(configMaps, ref, { signal })).toBe(false);
    expect(new Set(api.users)).toEqual(new Set(["kubernetes-admin"]));
  });

  test("reads a long list in pages", async () => {
    for (const name of ["n1", "n2", "n3"]) await client.create(nodes, { metadata: { name } }, { signal });
    const before = api.users.length;
    const { items } = await client.list(nodes, { signal, pageSize: 2 });
    expect(items.map(({ metadata }) => metadata?.name)).toEqual(["n1", "n2", "n3"]);
    expect(api.users.length - before).toBe(2);
  });

  test("reads plain text with raw", async () => {
    expect(await client.raw("/readyz", { signal })).toBe("ok");
  });

  test("reads a stream of changes to its end, and throws its error", async () => {
    const change = (name: string) => ({ type: "ADDED", object: { metadata: { name } } });
    const gone = { type: "ERROR", object: { kind: "Status", code: 410, reason: "Expired", message: "too old" } };
    const names: unknown[] = [];
    const read = async (...lines: object[]) => {
      api.interpose((answer) => void answer.end(lines.map((line) => `${JSON.stringify(line)}\n`).join("")));
      for await (const { object } of client.watch(nodes, { resourceVersion: "1", signal })) {
        names.push(object.metadata?.name);
      }
    };
    await read(change("n1"), change("nöde"));
    await expect(read(change("n3"), gone)).rejects.toMatchObject({ kind: "conflict" });
    expect(names).toEqual(["n1", "nöde", "n3"]);
  });

  test("throws errors with a kind, the object and the API's reason", async () => {
    await expect(client.get(nodes, { name: "n9" }, { signal })).rejects.toMatchObject({
      kind: "not-found",
      message: "cannot read nodes/n9: NotFound says the server",
      details: { reason: "NotFound", code: 404 },
    });
    await client.create(nodes, { metadata: { name: "n1" } }, { signal });
    await expect(client.create(nodes, { metadata: { name: "n1" } }, { signal })).rejects.toMatchObject({
      kind: "conflict",
      details: { reason: "AlreadyExists" },
    });
  });

  test.each([
    [403, "forbidden", false],
    [401, "unauthorized", false],
    [422, "invalid", false],
    [429, "unavailable", true],
    [503, "unavailable", true],
    [500, "unavailable", true],
  ] as const)("maps status %i without a status object to %s", async (code, kind, retryable) => {
    api.interpose((answer) => void answer.writeHead(code).end("no json"));
    await expect(client.list(nodes, { signal })).rejects.toMatchObject({ kind, retryable });
  });

  test("distinguishes timeout, cancellation and an unreachable server", async () => {
    api.interpose(() => undefined);
    await expect(client.list(nodes, { signal, deadlineMs: 50 })).rejects.toMatchObject({ kind: "timeout" });
    api.interpose((answer) => void answer.writeHead(200).write('{"items": ['));
    await expect(client.list(nodes, { signal, deadlineMs: 50 })).rejects.toMatchObject({ kind: "timeout" });
    const caller = new AbortController();
    const pending = client.list(nodes, { signal: caller.signal });
    caller.abort();
    await expect(pending).rejects.toMatchObject({ kind: "cancelled" });
    await api[Symbol.asyncDispose]();
    await expect(client.list(nodes, { signal })).rejects.toMatchObject({ kind: "unavailable", retryable: true });
    api = await startApiServer();
  });

  test("does not repeat a stream that breaks on a reused connection, because nobody would handle its error", async () => {
    const transport = createTransport(parseKubeconfig(api.kubeconfig));
    onTestFinished(transport.close);
    const call = { what: "watch", method: "GET", path: "/readyz", signal, deadlineMs: 10_000 } as const;
    await transport.text(call);
    api.interpose((answer) => void answer.write("first\n"));
    const lines = transport.lines({ ...call, deadlineMs: 1_000 });
    expect((await lines.next()).value).toBe("first");
    await expect(lines.next()).rejects.toMatchObject({ kind: "unavailable" });
    api.interpose(undefined);
    await transport.text(call);
    expect(api.users).toHaveLength(3);
  });

  test("retries a read, but not a write, when the server closes an idle connection", async () => {
    const closeOnce = (): void =>
      api.interpose((answer) => {
        api.interpose(undefined);
        answer.destroy();
      });
    await client.list(nodes, { signal });
    closeOnce();
    expect((await client.list(nodes, { signal })).items).toEqual([]);
    closeOnce();
    await expect(client.create(nodes, { metadata: { name: "n1" } }, { signal })).rejects.toMatchObject({
      kind: "unavailable",
    });
  });

  test("rejects an answer that is not JSON", async () => {
    api.interpose((answer) => void answer.writeHead(200).end("<html>"));
    await expect(client.get(nodes, { name: "n1" }, { signal })).rejects.toMatchObject({ kind: "internal" });
  });

  test("sends no request to a server with a certificate of another authority", async () => {
    await using other = await startApiServer();
    const mixed = { ...parseKubeconfig(api.kubeconfig), server: parseKubeconfig(other.kubeconfig).server };
    // Both servers share one authority, so this client trusts a certificate that signed none.
    using wary = createKubeClient(renderKubeconfig({ ...mixed, certificateAuthority: mixed.certificate }));
    await expect(wary.list(nodes, { signal })).rejects.toMatchObject({ kind: "unavailable" });
    expect(other.users).toEqual([]);
  });
});
