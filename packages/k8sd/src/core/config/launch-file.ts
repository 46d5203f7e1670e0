import { z } from "zod";
import { type Reading, readDocuments } from "./read-document.ts";

/** Arguments or environment variables; null removes one. */
const settings = z.record(z.string(), z.string().nullable());

/** Keys of MicroK8s for parts that k8sd does not have or configures in another way. */
export const unusedLaunchKeys = [
  "addonRepositories",
  "containerdRegistryConfigs",
  "extraContainerdEnv",
  "extraDqliteArgs",
  "extraDqliteEnv",
  "extraEtcdArgs",
  "extraEtcdEnv",
  "extraFIPSEnv",
  "extraFlanneldArgs",
  "extraFlanneldEnv",
  "extraKubeliteEnv",
  "extraMicroK8sAPIServerProxyArgs",
  "extraMicroK8sAPIServerProxyEnv",
  "extraMicroK8sClusterAgentArgs",
  "extraMicroK8sClusterAgentEnv",
] as const;

/** Every key is optional, because a later document may add it. */
const launchFile = z
  .object({
    ...(Object.fromEntries(unusedLaunchKeys.map((key) => [key, z.json()])) as object),
    version: z.string(),
    addons: z.array(z.object({ name: z.string(), disable: z.boolean(), args: z.array(z.string()) }).partial()),
    join: z.object({ url: z.string(), worker: z.boolean() }).partial(),
    persistentClusterToken: z.string(),
    persistentWorkerToken: z.string(),
    extraCNIEnv: settings,
    extraSANs: z.array(z.string()),
    extraConfigFiles: z.record(z.string(), z.string()),
    extraKubeletArgs: settings,
    extraKubeProxyArgs: settings,
    extraContainerdArgs: settings,
    extraKubeAPIServerArgs: settings,
    extraKubeControllerManagerArgs: settings,
    extraKubeSchedulerArgs: settings,
  })
  .partial();
export type LaunchFile = z.infer<typeof launchFile>;

/** Reads the documents of a launch configuration of MicroK8s. */
export const readLaunchFile = (text: string): readonly Reading<LaunchFile>[] => readDocuments(launchFile, text);
