import { existsSync } from "node:fs";
import { glob, readFile } from "node:fs/promises";
import { dirname, join, normalize } from "node:path";

const repository = join(import.meta.dirname, "../..");

/** The fragment that GitHub gives a heading. */
function fragmentOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_\- ]/gu, "")
    .replaceAll(" ", "-");
}

async function proseOf(file: string): Promise<string> {
  return (await readFile(join(repository, file), "utf8")).replaceAll(/```.*?```/gs, "");
}

/** Links between the repository's pages that lead to no file or no heading. */
export async function brokenLinks(): Promise<readonly string[]> {
  const exclude = (path: string) => /(^|\/)(node_modules|dist)$/.test(path);
  const broken: string[] = [];
  for await (const file of glob("**/*.md", { cwd: repository, exclude })) {
    for (const [, link = ""] of (await proseOf(file)).matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^https?:/.test(link)) continue;
      const [path = "", fragment] = link.split("#");
      const target = path === "" ? file : normalize(join(dirname(file), path));
      if (!existsSync(join(repository, target))) broken.push(`${file}: ${link}`);
      else if (fragment !== undefined && target.endsWith(".md")) {
        const headings = (await proseOf(target)).matchAll(/^#+ (.*)$/gm);
        if (![...headings].some(([, heading = ""]) => fragmentOf(heading) === fragment))
          broken.push(`${file}: ${link}`);
      }
    }
  }
  return broken;
}
