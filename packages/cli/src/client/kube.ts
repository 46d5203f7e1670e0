import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseKubeconfig } from "@k8sd/k8sd/core/kube/kubeconfig.ts";
import type { KubeObject } from "../ceph/ceph.ts";
import { failing } from "../terminal/cli-error.ts";
import { readText } from "./transport.ts";

const plurals: Readonly<Record<string, string>> = { StorageClass: "storageclasses" };

export type Kube = Awaited<ReturnType<typeof openKube>>;

/** Calls kube-apiserver with the administrator's kubeconfig, as k8sd writes it. */
export async function openKube(root: string, signal: AbortSignal) {
  const kubeconfig = await readFile(join(root, "etc/kubernetes/admin.conf"), "utf8").catch(
    failing("Cannot read the administrator's kubeconfig. Run this on a control plane."),
  );
  const { server, certificateAuthority: ca, certificate: cert, key } = parseKubeconfig(kubeconfig);

  async function send(method: "GET" | "PATCH" | "DELETE", path: string, body = "") {
    const { request } = process.getBuiltinModule("node:https");
    const { promise, resolve, reject } = Promise.withResolvers<import("node:http").IncomingMessage>();
    const headers = {
      "content-type": "application/apply-patch+yaml",
      "content-length": String(Buffer.byteLength(body)),
    };
    request(new URL(path, server), { method, headers, signal, agent: false, ca, cert, key })
      .on("response", resolve)
      .on("error", reject)
      .end(body);
    const response = await promise;
    return { status: response.statusCode ?? 0, text: await readText(response, signal) };
  }

  return {
    exists: async (path: string): Promise<boolean> => (await send("GET", path)).status === 200,
    /** A type that does not exist has no objects. */
    list: async <T>(path: string): Promise<readonly T[]> => {
      const answer = await send("GET", path);
      if (answer.status === 404) return [];
      return (JSON.parse(accepted(`list ${path}`, answer)) as { readonly items: readonly T[] }).items;
    },
    delete: async (path: string): Promise<void> => {
      const answer = await send("DELETE", path);
      if (answer.status !== 404) accepted(`delete ${path}`, answer);
    },
    /** Creates or changes the object; fields that others have set stay. */
    apply: async (object: KubeObject): Promise<void> => {
      const { apiVersion, kind, metadata } = object;
      const base = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
      const within = metadata.namespace === undefined ? "" : `/namespaces/${metadata.namespace}`;
      const path = `${base}${within}/${plurals[kind] ?? `${kind.toLowerCase()}s`}/${metadata.name}`;
      const answer = await send("PATCH", `${path}?fieldManager=k8s&force=true`, JSON.stringify(object));
      accepted(`apply ${kind} ${metadata.name}`, answer);
    },
  };
}

/** @returns the text of a successful answer */
function accepted(what: string, { status, text }: { readonly status: number; readonly text: string }): string {
  if (status < 300) return text;
  const { message = `status ${status}` } = JSON.parse(text) as { readonly message?: string };
  throw new Error(`cannot ${what}: ${message}`);
}
