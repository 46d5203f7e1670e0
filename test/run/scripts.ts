import { open, readdir } from "node:fs/promises";
import { extname, join } from "node:path";

const languages = {
  shell: { extension: /^\.(ba)?sh$/, shebang: /^#!.*\b(ba|da)?sh\b/ },
  python: { extension: /^\.py$/, shebang: /^#!.*\bpython/ },
};

/** Installed or generated. `.ci` is the only hidden directory with sources. */
const ignored = /^(node_modules|dist|coverage|venv|\.(?!ci$).*)$/;

/** Finds the scripts of a language by their extension, or by their shebang when they have no extension. */
export async function findScripts(language: keyof typeof languages, directory = "."): Promise<readonly string[]> {
  const { extension, shebang } = languages[language];
  const found: string[] = [];
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory() && !ignored.test(entry.name)) found.push(...(await findScripts(language, path)));
    if (!entry.isFile()) continue;
    if (extname(path) === "" ? shebang.test(await firstBytes(path)) : extension.test(extname(path))) found.push(path);
  }
  return found;
}

async function firstBytes(path: string): Promise<string> {
  await using file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(128));
  return buffer.toString("utf8", 0, bytesRead);
}
