import { join } from "node:path";
import { pluginLists } from "../../core/components/admission.ts";
import { allComponents } from "../../core/components/all-components.ts";
import type { NodeSpec, SecuritySpec } from "../../core/components/component.ts";
import type { Subject } from "./check.ts";
import { listOf, splitList } from "./read-settings.ts";

/** The change of one flag that a check asks for. */
export interface FlagChange {
  readonly flag: string;
  /** Default: the value that k8sd gives it with all `security` keys, or no flag. */
  readonly value?: string;
  /** Changes a list, and keeps its other items. */
  readonly edit?: (list: readonly string[]) => readonly string[];
  /** The one item that `edit` adds or removes. */
  readonly item?: { readonly name: string; readonly sign: "+" | "-" };
  /** The `security` key that makes this change. */
  readonly key?: keyof SecuritySpec;
}

const hardened: SecuritySpec = {
  "reserve-resources": true,
  "limit-pod-pids": true,
  "deny-external-ips": true,
  "audit-log": true,
  profile: "cis",
};

/** Plans the commands for the changes. Each flag is changed where it comes from, because other places would have no effect. */
export function fixFlags(subject: Subject, changes: readonly FlagChange[]): readonly string[] {
  const { spec, name, settings } = subject;
  const commands: string[] = [];
  const options = new Set<string>();
  for (const change of changes) {
    const { flag, key, edit } = change;
    const file = settings.decidedBy.get(flag);
    if (file !== undefined && file !== spec.paths.authorizationConfig) {
      commands.push(
        `sudoedit ${quoted(file)}   # the field for ${flag} has to be ${wantedValue(subject, change) ?? "unset"}`,
      );
      continue;
    }
    const needsKey = key !== undefined && spec.security[key] !== hardened[key];
    if (needsKey) options.add(`security.${key}=${hardened[key]}`);
    // Several checks change these lists, so a command with a whole list would undo the fixes of the others.
    const plugin = pluginLists.has(flag) ? change.item : undefined;
    if (isLocal(subject, flag)) {
      const scripts = plugin ? pluginScripts(flag, plugin) : flagScripts(flag, wantedValue(subject, change));
      commands.push(editArguments(subject, scripts));
      continue;
    }
    const ofCluster = spec.extraArgs[name]?.[flag];
    if (plugin !== undefined) {
      // The plugin of a `security` key must not become part of the user's list.
      if (!needsKey || ofCluster === null) options.add(`args.${name}+=${flag}${plugin.sign}=${plugin.name}`);
      continue;
    }
    const written = ofCluster ?? argumentsOf(name, { ...spec, security: hardened })[flag];
    const value = edit === undefined ? wantedValue(subject, change) : edit(splitList(written)).join(",");
    const isReverted = ofCluster !== undefined && (edit === undefined || ofCluster === null || value === "");
    if (isReverted) options.add(`args.${name}-=${flag}`);
    else if (!needsKey) options.add(`args.${name}+=${flag}=${value || "-"}`);
  }
  if (options.size === 0) return commands;
  const where = spec.role === "worker" ? "   # on a control plane" : "";
  return [...commands, `sudo k8s set ${[...options].map(quoted).join(" ")}${where}`];
}

function argumentsOf(name: string, spec: NodeSpec): Readonly<Record<string, string>> {
  return allComponents.find((component) => component.name === name)?.render(spec).service.args ?? {};
}

function wantedValue({ spec, name, settings }: Subject, { flag, value, edit }: FlagChange): string | undefined {
  if (edit !== undefined) return edit(listOf(settings, flag)).join(",") || undefined;
  return value ?? argumentsOf(name, { ...spec, security: hardened, extraArgs: {} })[flag];
}

/** True for a flag from this node's bootstrap or join file, or one that somebody edited. Both override the cluster's. */
function isLocal({ spec, name, settings, ownArgs }: Subject, flag: string): boolean {
  return flag in ownArgs || settings.commandLine.get(flag)?.join("\n") !== argumentsOf(name, spec)[flag];
}

/** Removes the flag in every form that the file allows, also from a line with other flags, and appends the new value. */
function flagScripts(flag: string, value: string | undefined): readonly string[] {
  const remove = `s/${patternOf(flag)}([= ]+[^- ][^ ]*|=)?( |$)//g`;
  return [remove, ...(value === undefined ? [] : [`$a${flag}=${value}`])];
}

/** kube-apiserver joins the lists of several lines. */
function pluginScripts(flag: string, { name, sign }: NonNullable<FlagChange["item"]>): readonly string[] {
  if (sign === "+") return [`$a${flag}=${name}`];
  const pattern = patternOf(flag);
  return [`/${pattern}/{s/,${name}\\b|\\b${name},//g;s/${pattern}[= ]+\\W?${name}\\W?( |$)//g}`];
}

const patternOf = (flag: string): string => flag.replace(/(?<=\w)-/g, "[-_]");

function editArguments({ spec, name }: Subject, scripts: readonly string[]): string {
  return `sudo sed -i -E ${scripts.map((script) => `-e ${quoted(script)}`).join(" ")} ${quoted(join(spec.paths.args, name))}`;
}

/** Quotes a word for the shell. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
