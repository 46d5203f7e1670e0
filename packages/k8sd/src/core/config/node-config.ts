import { isAbsolute, join } from "node:path";
import { isIp } from "@k8sd/lib/ip.ts";
import { readUserConfig } from "../components/containerd-config.ts";
import { fileNameProblem, fileNameRemedy } from "../components/extra-files.ts";
import { createPaths } from "../host/paths.ts";
import { argumentProblem, argumentRemedy } from "../host/services/args-file.ts";
import { isDnsName } from "../pki/name-encoding.ts";
import { type Problem, problem } from "./problems.ts";
import { publicAddressProblems } from "./public-address.ts";
import type { NodeConfig } from "./types.ts";

/** Checks a node's own configuration before it is written to files and arguments. */
export function nodeProblems(node: NodeConfig): readonly Problem[] {
  return [
    ...baseDirProblems(node),
    ...publicAddressProblems(node.publicAddress),
    ...sanProblems(node),
    ...fileProblems(node),
    ...flagProblems(node),
    ...containerdProblems(node),
  ];
}

function baseDirProblems({ containerdBaseDir }: NodeConfig): readonly Problem[] {
  if (containerdBaseDir === undefined || isAbsolute(containerdBaseDir)) return [];
  const message = `containerd-base-dir must be an absolute path, got ${JSON.stringify(containerdBaseDir)}`;
  return [problem("containerd-base-dir", message, "Use a path that begins with /.")];
}

function sanProblems({ extraSans }: NodeConfig): readonly Problem[] {
  return extraSans
    .filter((san) => !isIp(san) && !isDnsName(san))
    .map((san) => {
      const message = `extra-sans contains ${JSON.stringify(san)}, which is neither an IP address nor a DNS name`;
      return problem("extra-sans", message, "Use addresses without a port and names without a scheme.", san);
    });
}

function fileProblems({ extraFiles }: NodeConfig): readonly Problem[] {
  return Object.keys(extraFiles).flatMap((name) => {
    const reason = fileNameProblem(name);
    if (reason === undefined) return [];
    const message = `extra-node-config-files contains ${JSON.stringify(name)}: ${reason}`;
    return [problem("extra-node-config-files", message, fileNameRemedy, name)];
  });
}

function flagProblems({ extraArgs }: NodeConfig): readonly Problem[] {
  return Object.entries(extraArgs).flatMap(([service, flags]) => {
    const field = `extra-node-${service}-args`;
    return Object.entries(flags ?? {}).flatMap(([name, value]): Problem[] => {
      const reason = argumentProblem(name, value);
      if (reason === undefined) return [];
      return [problem(field, `${field} contains ${JSON.stringify(name)}: ${reason}`, argumentRemedy, name)];
    });
  });
}

/** Versions whose settings are converted to the written version. */
const containerdVersions: readonly unknown[] = [undefined, 2, 3];

function containerdProblems({ containerdConfig, containerdBaseDir }: NodeConfig): readonly Problem[] {
  const field = "extra-node-containerd-config";
  const { version } = containerdConfig;
  const unknown = containerdVersions.includes(version)
    ? []
    : [
        problem(
          field,
          `${field} has version ${JSON.stringify(version)}, which is not known`,
          "Use the settings of version 2 or 3.",
          "version",
        ),
      ];
  const empty = emptyKeys(containerdConfig, "").map((key) =>
    problem(field, `${field} has no value for ${key}`, "Set a value; TOML has no null.", key),
  );
  if (empty.length > 0) return [...unknown, ...empty];
  const { hostsD } = createPaths({
    root: "/",
    snap: "/",
    snapCommon: "/",
    containerdBase: containerdBaseDir,
  }).containerd;
  const registries = readUserConfig(containerdConfig).problems.map(({ key, why, registry }) => {
    const file = join(hostsD, registry === "*" ? "_default" : registry, "hosts.toml");
    const remedy = `Leave it out and write ${file} on the node, in the format of containerd's hosts.toml.`;
    return problem(field, `${field} has ${key}, which cannot be used: ${why}`, remedy, key);
  });
  return [...unknown, ...registries];
}

/** Paths of the keys whose value is null. */
function emptyKeys(value: unknown, path: string): readonly string[] {
  if (value === null) return [path];
  if (typeof value !== "object") return [];
  return Object.entries(value).flatMap(([key, item]) => emptyKeys(item, path === "" ? key : `${path}.${key}`));
}
