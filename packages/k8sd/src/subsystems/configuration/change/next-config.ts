import type { ArgumentEdit } from "@k8sd/api-types";
import { AppError } from "@k8sd/lib/app-error.ts";
import { pluginLists } from "../../../core/components/admission.ts";
import { encryptionArgument, hasOwnEncryption } from "../../../core/components/encryption.ts";
import {
  annotated,
  argumentsPrefix,
  clusterArguments,
  isService,
  splitArguments,
  syntaxRemedy,
  type WrittenArgument,
} from "../../../core/config/arguments.ts";
import { configDifferences } from "../../../core/config/differences.ts";
import { annotationWarnings, dormantSettings } from "../../../core/config/ineffective-settings.ts";
import { mergeClusterConfig } from "../../../core/config/merge.ts";
import { type ClusterConfig, emptyClusterConfig, nodeServices } from "../../../core/config/types.ts";

export interface RequestedChange {
  /** Only the keys to change, in their stored form. */
  readonly change: ClusterConfig;
  /** Applied in order, after `change`. */
  readonly edits?: readonly ArgumentEdit[] | undefined;
  /** Allows a change that switches the encryption of Secrets off. */
  readonly force?: boolean | undefined;
}

export interface NextConfig {
  readonly config: ClusterConfig;
  /** Whole sentences for the user. */
  readonly warnings: readonly string[];
}

/** Computes the configuration after a request. Kind "invalid": the change is not allowed. */
export function nextConfig(before: ClusterConfig, { change, edits = [], force = false }: RequestedChange): NextConfig {
  let config = mergeClusterConfig(before, change);
  const absent: string[] = [];
  const merged = config;
  for (const edit of edits) {
    absent.push(...absentArguments(config, edit));
    config = withEdit(config, edit);
  }
  if (!force) {
    refuseLostEncryption(before, config);
    refuseReplacedEncryption(before, config);
  }
  return {
    config,
    warnings: [...droppedArguments(before, merged, config), ...absent, ...withoutEffect(before, config)],
  };
}

/** Names only the keys that this change sets, so that disabling a feature does not list its settings. */
function withoutEffect(before: ClusterConfig, after: ClusterConfig): readonly string[] {
  const changed = new Set(configDifferences(before, after).map(({ key }) => key));
  const found = [...annotationWarnings(after), ...dormantSettings(after)]
    .filter(({ field, entry }) => changed.has(entry === undefined ? field : `${field}.${entry}`))
    .map(({ message, remedy }) => `${message}. ${remedy}`);
  const [old, taints] = [before, after].map((config) => clusterArguments(config).kubelet?.["--register-with-taints"]);
  if (!taints || taints === old) return found;
  return [...found, "--register-with-taints has no effect on nodes that have joined already. Use 'k8s kubectl taint'."];
}

function argumentsOf({ annotations }: ClusterConfig, component: string): readonly WrittenArgument[] {
  return splitArguments(annotations?.[argumentsPrefix + component] ?? "") ?? [];
}

function without(all: readonly WrittenArgument[], others: readonly WrittenArgument[]): readonly WrittenArgument[] {
  return all.filter(({ name }) => !others.some((other) => other.name === name));
}

const textOf = (all: readonly WrittenArgument[]): string => all.map(({ text }) => text).join(" ");

function givenIn({ component, action, arguments: text }: ArgumentEdit): readonly WrittenArgument[] {
  const refused = (reason: string, remedy: string): AppError =>
    new AppError("invalid", `cannot ${action} arguments of ${component}: ${reason}`, { remedy });
  if (!isService(component)) {
    throw refused("there is no such component", `The components are ${nodeServices.join(", ")}.`);
  }
  const given = splitArguments(text) ?? [];
  if (given.length === 0) throw refused(`${JSON.stringify(text)} is not a list of arguments`, syntaxRemedy);
  return given;
}

function withEdit(config: ClusterConfig, edit: ArgumentEdit): ClusterConfig {
  let [old, given] = [argumentsOf(config, edit.component), givenIn(edit)];
  if (edit.component === "kube-apiserver" && edit.action === "add") {
    old = given.filter(changesPlugins).reduce(withPlugins, old);
    given = given.filter((argument) => !changesPlugins(argument));
  }
  // A replaced argument keeps its place, so that repeating a command changes nothing.
  const replaced = old.flatMap((known) => {
    const values = given.filter(({ name }) => name === known.name);
    return values.length === 0 ? [known] : values;
  });
  const next = edit.action === "add" ? [...new Set([...replaced, ...given])] : without(old, given);
  const annotations = { [argumentsPrefix + edit.component]: textOf(next) || "-" };
  return mergeClusterConfig(config, { ...emptyClusterConfig(), annotations });
}

const changesPlugins = ({ name }: WrittenArgument): boolean => /[+-]$/.test(name) && pluginLists.has(name.slice(0, -1));

/** `--flag+=A` and `--flag-=A` change single plugins, so that two such commands do not undo each other. */
function withPlugins(all: readonly WrittenArgument[], change: WrittenArgument): readonly WrittenArgument[] {
  const name = change.name.slice(0, -1);
  const itemsOf = (list?: string | null): readonly string[] => list?.match(/[^\s,]+/g) ?? [];
  const known = all.findLast((argument) => argument.name === name);
  const [old, given] = [itemsOf(known?.value ?? pluginLists.get(name)), itemsOf(change.value)];
  const items = change.name.endsWith("+") ? [...old, ...given] : old.filter((item) => !given.includes(item));
  const value = [...new Set(items)].join(",");
  if (value === known?.value) return all;
  const others = all.filter((argument) => argument.name !== name);
  return value === pluginLists.get(name) ? others : [...others, { name, value, text: `${name}=${value}` }];
}

function absentArguments(config: ClusterConfig, edit: ArgumentEdit): readonly string[] {
  if (edit.action === "add") return [];
  const { component } = edit;
  return without(givenIn(edit), argumentsOf(config, component)).map(
    ({ name }) =>
      `${name} is not in the annotation ${argumentsPrefix}${component}, so it was not removed. To delete a default argument, run 'k8s set args.${component}+=${name}=-'.`,
  );
}

/** A new value of an annotation replaces all of its arguments, which people who only want to add one overlook. */
function droppedArguments(before: ClusterConfig, merged: ClusterConfig, after: ClusterConfig): readonly string[] {
  return annotated(before).flatMap(({ component }) => {
    const kept = [...argumentsOf(merged, component), ...argumentsOf(after, component)];
    const dropped = without(argumentsOf(before, component), kept);
    if (dropped.length === 0) return [];
    return [
      `This change drops arguments of ${component}: ${textOf(dropped)}. To add arguments and keep the others, run 'k8s set args.${component}+=ARGUMENTS'.`,
    ];
  });
}

function refuseReplacedEncryption(before: ClusterConfig, after: ClusterConfig): void {
  const [had, has] = [before, after].map((config) => hasOwnEncryption(clusterArguments(config)["kube-apiserver"]));
  if (!before.apiserver["encrypt-secrets"] || had || !has) return;
  throw new AppError(
    "invalid",
    `prevented update of the arguments of kube-apiserver: the change overrides ${encryptionArgument}, and the Secrets are encrypted with the key of k8sd`,
    {
      field: "annotations",
      remedy:
        "To use your own file, copy the provider 'secretbox' from encryption-config.yaml in k8sd's state directory to its end, and repeat this change with --force (API: \"force\": true).",
    },
  );
}

function refuseLostEncryption(before: ClusterConfig, after: ClusterConfig): void {
  const fileOf = (config: ClusterConfig) => clusterArguments(config)["kube-apiserver"]?.[encryptionArgument];
  const file = fileOf(before);
  if (!file || fileOf(after)) return;
  throw new AppError(
    "invalid",
    `prevented update of the arguments of kube-apiserver: the change drops ${encryptionArgument}=${file}, and encrypted Secrets cannot be read without it`,
    {
      field: "annotations",
      remedy:
        "To add arguments and keep the others, run 'k8s set args.kube-apiserver+=ARGUMENTS'. To switch the encryption off, make 'identity' the first provider of that file, rewrite all Secrets, and repeat this change with --force (API: \"force\": true). If kube-apiserver never started with that file, --force alone is enough.",
    },
  );
}
