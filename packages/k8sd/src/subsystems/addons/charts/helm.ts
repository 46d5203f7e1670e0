import { mkdir, mkdtempDisposable } from "node:fs/promises";
import { userInfo } from "node:os";
import { join } from "node:path";
import { AppError, isKind } from "@k8sd/lib/app-error.ts";
import { excerpt } from "@k8sd/lib/excerpt.ts";
import type { Host } from "../../../core/host/host.ts";

export interface HelmCall {
  /** Begins the message of a failure. */
  readonly what: string;
  readonly remedy?: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** A private directory for charts and values, in which Helm runs. */
export interface Workspace extends AsyncDisposable {
  readonly path: string;
  /** Runs Helm as the cluster's administrator, without any user's plugins or settings. @returns its output */
  run(args: readonly string[], call: HelmCall): Promise<string>;
  /** Runs Helm with root's repositories and logins, and with k8sd's proxy. */
  runAsUser(args: readonly string[], call: HelmCall): Promise<string>;
}

export interface Helm {
  workspace(): Promise<Workspace>;
}

export function createHelm({ run, paths }: Pick<Host, "run" | "paths">): Helm {
  async function helm(args: readonly string[], env: Readonly<Record<string, string>>, call: HelmCall) {
    const { what, remedy, timeoutMs, signal } = call;
    const fail = (kind: "invalid" | "timeout", why: string): never => {
      throw new AppError(kind, `${what}: ${why}`, remedy === undefined ? {} : { remedy });
    };
    const options = { env, timeoutMs, signal, okExitCodes: [1] };
    const { exitCode, stdout, stderr } = await run([join(paths.bin, "helm"), ...args], options).catch(
      (error: unknown) => {
        if (isKind(error, "timeout")) fail("timeout", `Helm did not end within ${timeoutMs / 1000} s`);
        throw error;
      },
    );
    return exitCode === 0 ? stdout : fail("invalid", reasonIn(stderr));
  }

  return {
    async workspace() {
      await mkdir(paths.helmWork, { recursive: true, mode: 0o700 });
      const directory = await mkdtempDisposable(join(paths.helmWork, "run-"));
      const { path } = directory;
      const own = {
        HOME: path,
        KUBECONFIG: paths.kubeconfig.admin,
        HELM_DRIVER: "secret",
        NO_PROXY: "*",
        no_proxy: "*",
      };
      return {
        path,
        run: (args, call) => helm(args, own, call),
        runAsUser: (args, call) =>
          helm(args, { HOME: userInfo().homedir, HELM_CONTENT_CACHE: join(path, "cache") }, call),
        [Symbol.asyncDispose]: () => directory.remove(),
      };
    },
  };
}

/** Helm's error follows its warnings. URLs in it may contain passwords. */
function reasonIn(stderr: string): string {
  const text = stderr
    .slice(Math.max(stderr.search(/^Error: /m), 0))
    .replace(/^Error: ((UPGRADE|INSTALLATION) FAILED: )?/, "")
    .replace("Use --debug flag to render out invalid YAML", "")
    .replaceAll(/\/\/[^/\s]*@/g, "//");
  return excerpt(text.replaceAll(/\s+/g, " ").trim().replace(/\.$/, ""));
}
