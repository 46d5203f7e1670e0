import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { goEnvironment } from "../../packaging/upstream/sources/go-build.ts";
import { obtainTool } from "./obtain-tool.ts";

/** Builds grpcurl from pinned Go modules, once, and returns its path. */
export async function obtainGrpcurl(): Promise<string> {
  const cwd = join(import.meta.dirname, "grpcurl");
  const env = { ...goEnvironment, CGO_ENABLED: "0" };
  const root = await obtainTool("grpcurl", await readFile(join(cwd, "go.mod"), "utf8"), (directory, run) =>
    run("go", ["build", "-buildvcs=false", "-o", directory, "github.com/fullstorydev/grpcurl/cmd/grpcurl"], {
      cwd,
      env,
    }),
  );
  return join(root, "grpcurl");
}
