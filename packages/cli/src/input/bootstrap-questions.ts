import type { Readable } from "node:stream";
import type { BootstrapConfig, UserFacingClusterConfig } from "@k8sd/api-types";

const features = ["network", "dns", "gateway", "ingress", "local-storage", "load-balancer"] as const;
type Feature = (typeof features)[number];
const defaultFeatures: readonly Feature[] = ["network", "dns", "gateway", "local-storage"];

/** The configuration for `k8s bootstrap` without `--file`. */
export function defaultConfig(): BootstrapConfig {
  return { "cluster-config": clusterConfig(defaultFeatures) };
}

function clusterConfig(enabled: readonly Feature[]): UserFacingClusterConfig {
  const config: UserFacingClusterConfig = {};
  for (const feature of enabled) {
    config[feature] = feature === "network" ? { enabled: true, "kube-proxy-enabled": false } : { enabled: true };
  }
  return config;
}

/** Asks the questions of `--interactive`. An empty answer selects the default in brackets. */
export async function askForConfig(input: Readable, ask: (text: string) => void): Promise<BootstrapConfig> {
  const { createInterface } = await import("node:readline");
  using lines = createInterface({ input });
  const answers = lines[Symbol.asyncIterator]();

  async function answer(question: string, initial: string): Promise<string> {
    ask(`${question} [${initial}]: `);
    const { value, done } = await answers.next();
    if (done) throw new Error("the input ended before all questions were answered");
    return String(value).toLowerCase().replaceAll(/\s/g, "") || initial.replaceAll(" ", "");
  }

  async function chosenFeatures(): Promise<readonly Feature[]> {
    for (;;) {
      const question = `Which features would you like to enable? (${features.join(", ")})`;
      const words = (await answer(question, defaultFeatures.join(", "))).split(",").filter((word) => word !== "");
      const wrong = words.find((word) => !isFeature(word));
      if (wrong === undefined) return words.filter(isFeature);
      ask(`  ${JSON.stringify(wrong)} is not a valid option.\n`);
    }
  }

  /** An answer equal to the default is omitted, so that k8sd can choose another range if the machine uses the default. */
  async function range(key: "pod-cidr" | "service-cidr", question: string, initial: string): Promise<BootstrapConfig> {
    const chosen = await answer(question, initial);
    return chosen === initial ? {} : { [key]: chosen };
  }

  return {
    "cluster-config": clusterConfig(await chosenFeatures()),
    ...(await range("pod-cidr", "Please set the Pod CIDR:", "10.1.0.0/16")),
    ...(await range("service-cidr", "Please set the Service CIDR:", "10.152.183.0/24")),
  };
}

function isFeature(word: string): word is Feature {
  return features.some((feature) => feature === word);
}
