import { openApiDocument } from "@k8sd/api-types";
import { answers, answersText, type Endpoint } from "../../core/http/endpoint.ts";
import { HttpError } from "../../core/http/errors.ts";
import type { Gatekeeper } from "../../core/http/gatekeeper.ts";

export interface ServerState extends Pick<Gatekeeper, "databaseStatus" | "identity"> {
  /** True when the start is finished, also on a node that is not bootstrapped. */
  ready(): boolean;
  metrics(signal: AbortSignal): Promise<string>;
}

export function serverRoutes(server: ServerState): readonly Endpoint[] {
  let openApiText: string | undefined;
  return [
    answers("root", () => Promise.resolve(["/1.0"])),

    answersText("openApi", "application/json", async () => {
      // Kept, because everyone may ask for it and it takes long to build.
      openApiText ??= `${JSON.stringify(openApiDocument())}\n`;
      return openApiText;
    }),

    answers("serverStatus", () => {
      const ready = server.databaseStatus() === "Database is online";
      const { name, address } = server.identity();
      return Promise.resolve({ name, address, version: "1.0", ready, extensions: [] });
    }),

    answers("serverReady", async () => {
      if (!server.ready()) throw new HttpError(503, "Daemon is not ready yet");
      return {};
    }),
    answersText("metrics", "text/plain; version=0.0.4; charset=utf-8", ({ signal }) => server.metrics(signal)),
  ];
}
