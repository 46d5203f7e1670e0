import type { ImportImagesResponse } from "@k8sd/api-types";
import type { Command } from "commander";
import { type CommonOptions, type DaemonSession, openSession } from "../session/daemon-session.ts";
import { CliError, failed, failing } from "../terminal/cli-error.ts";
import type { CliDeps } from "../terminal/deps.ts";
import { outputFlag, subcommand, timeoutFlag } from "../terminal/usage.ts";

const pollEveryMs = 1_000;
const pending: readonly string[] = ["waiting", "copying", "importing"];

export function imagesCommand(deps: CliDeps): Command {
  const command = subcommand("images", "Import container images from files on all nodes", deps).usage("[command]");
  command.addCommand(importCommand(deps));
  command.addCommand(listCommand(deps));
  command.addCommand(removeCommand(deps));
  return command;
}

function importCommand(deps: CliDeps): Command {
  const command = subcommand(
    "import",
    "Import the images of an archive on all nodes, also on later ones",
    deps,
  ).argument("<path>", "an archive of docker, containerd or OCI, a directory of archives, or - for stdin");
  outputFlag(command);
  timeoutFlag(command, "1h");
  return command.action(async (file: string, options: CommonOptions) => {
    const { client, signal, follow, print } = await openSession(command, deps, options, { operation: true });
    const imported = await importFrom(file, follow, deps);
    const ids = new Set(imported.archives.map(({ id }) => id));
    const [{ failuresText, importedOutput, nodesText }, { pause }] = await Promise.all([
      import("../format/images.ts"),
      import("../client/client.ts"),
    ]);
    for (let shown = ""; ; ) {
      const { archives } = await client
        .call("listImages", { signal })
        .catch(failing("The nodes continue. See 'k8s images list'."));
      const own = archives.filter(({ id }) => ids.has(id));
      const text = nodesText(own);
      if (text !== shown) deps.printError(`Nodes: ${text}\n`);
      shown = text;
      if (!own.some(({ nodes }) => nodes.some(({ state }) => pending.includes(state)))) {
        await print(importedOutput(imported));
        const failures = failuresText(own);
        if (failures !== "")
          throw new CliError(`Error: Some nodes could not import all images, and try again:\n${failures}`);
        return;
      }
      await pause(pollEveryMs, signal).catch(() => {
        throw new CliError("The nodes continue. See 'k8s images list'.\n");
      });
    }
  });
}

async function importFrom(file: string, follow: DaemonSession["follow"], deps: CliDeps): Promise<ImportImagesResponse> {
  const { openArchiveSource } = await import("../input/archive-source.ts");
  await using source = await openArchiveSource(file, deps);
  const { path, name } = source;
  return await follow("importImages", { path, name }).catch((error: unknown) => {
    const { message } = failed("Failed to import images. Nothing was changed.", error);
    throw new CliError(message.replaceAll(path, name ?? path));
  });
}

function listCommand(deps: CliDeps): Command {
  const command = outputFlag(subcommand("list", "List the imported archives, and which nodes have them", deps));
  timeoutFlag(command, "1m30s");
  return command.action(async (options: CommonOptions) => {
    const { client, signal, print } = await openSession(command, deps, options);
    const found = await client.call("listImages", { signal }).catch(failing("Could not list the images."));
    const { imagesOutput } = await import("../format/images.ts");
    await print(imagesOutput(found));
  });
}

function removeCommand(deps: CliDeps): Command {
  const command = subcommand("remove", "Delete an archive on all nodes. Its images stay on them", deps).argument(
    "<archive>",
    "ID or file name of the archive, from 'k8s images list'",
  );
  timeoutFlag(command, "1m30s");
  return command.action(async (name: string, options: CommonOptions) => {
    const { client, signal } = await openSession(command, deps, options);
    const { archives } = await client.call("listImages", { signal }).catch(failing("Could not list the images."));
    const found = archives.filter((archive) => archive.name === name || archive.id.startsWith(name));
    const [archive] = found;
    if (archive === undefined || found.length > 1) {
      const why = archive === undefined ? "No archive has" : "Several archives have";
      throw new CliError(`Error: ${why} the name or ID ${JSON.stringify(name)}. See 'k8s images list'.\n`);
    }
    await client.call("removeImages", { id: archive.id, signal }).catch(failing("Could not delete the archive."));
    deps.print(`${archive.name} removed.\n`);
  });
}
