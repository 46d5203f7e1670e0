import { openApiDocument } from "@k8sd/api-types";
import { answers, answersText } from "../../core/http/endpoint.ts";
import { HttpError } from "../../core/http/errors.ts";

let openApiText: string | undefined;

export const core = [
  answers("root", () => Promise.resolve(["/1.0"])),

  answersText("openApi", "application/json", async () => {
    // Kept, because everyone may ask for it and it takes long to build.
    openApiText ??= `${JSON.stringify(openApiDocument())}\n`;
    return openApiText;
  }),

  answers("serverStatus", ({ domain }) => {
    const ready = domain.databaseStatus() === "Database is online";
    return Promise.resolve({ ...domain.identity(), version: "1.0", ready, extensions: [] });
  }),

  answers("serverReady", async ({ domain }) => {
    if (!domain.ready()) throw new HttpError(503, "Daemon is not ready yet");
    return {};
  }),
];
