import { request } from "node:https";
import type { ClientTls } from "@k8sd/datastore/client/channel.ts";
import { AppError } from "@k8sd/lib/app-error.ts";

/** etcd's metrics take some hundred kilobytes. */
const maxBytes = 8 * 1024 * 1024;

/**
 * etcd's Prometheus metrics, without those of its process and Go runtime, which would pass for k8sd's. etcd serves them on its
 * client URL, and only to clients with a certificate.
 */
export async function etcdMetrics(endpoint: string, tls: ClientTls, signal: AbortSignal): Promise<string> {
  const text = await get(new URL("/metrics", endpoint), tls, signal);
  return text
    .split("\n")
    .filter((line) => /^(# (HELP|TYPE) )?etcd_/.test(line))
    .join("\n");
}

function get(url: URL, tls: ClientTls, signal: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    const asked = request(url, { ...tls, signal, agent: false }, async (response) => {
      try {
        if (response.statusCode !== 200) throw refusal(`it answers with status ${response.statusCode}`);
        const chunks: Buffer[] = [];
        let size = 0;
        for await (const chunk of response as AsyncIterable<Buffer>) {
          size += chunk.length;
          if (size > maxBytes) throw refusal(`they are larger than ${maxBytes} bytes`);
          chunks.push(chunk);
        }
        resolve(Buffer.concat(chunks).toString());
      } catch (error) {
        response.destroy();
        reject(error);
      }
    });
    asked.on("error", reject);
    asked.end();
  });
}

const refusal = (why: string): AppError => new AppError("unavailable", `cannot read the metrics of etcd: ${why}`);
