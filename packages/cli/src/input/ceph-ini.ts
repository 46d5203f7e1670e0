import { normalizeText } from "@k8sd/lib/decode-text.ts";

export interface CephIni {
  readonly sections: ReadonlyMap<string, ReadonlyMap<string, string>>;
  /** Number of the first line that Ceph would refuse. */
  readonly invalidLine: number | undefined;
}

/** Parses the format of `ceph.conf` and keyrings. Sections of one name are merged, and the last value of a key counts. */
export function parseCephIni(text: string): CephIni {
  let current = new Map<string, string>();
  const sections = new Map([["global", current]]);
  let invalidLine: number | undefined;
  for (const { number, content } of statementsOf(text)) {
    const section = /^\[([^\]]+)\]$/.exec(content)?.[1]?.trim();
    const [, key, value = ""] = /^([^=[]+)=(.*)$/.exec(content) ?? [];
    if (section !== undefined) {
      current = sections.get(section) ?? new Map();
      sections.set(section, current);
    } else if (key !== undefined) {
      // `mon host`, `mon_host` and `mon-host` are the same key.
      current.set(
        key.trim().replace(/[\s-]+/g, "_"),
        value
          .trim()
          .replace(/^(["'])(.*)\1$/, "$2")
          .trim(),
      );
    } else {
      invalidLine ??= number;
    }
  }
  return { sections, invalidLine };
}

/** Removes comments and joins continued lines. A backslash also makes `#` and `;` ordinary characters. */
function statementsOf(text: string): readonly { readonly number: number; readonly content: string }[] {
  const statements: { number: number; content: string }[] = [];
  let continued: (typeof statements)[number] | undefined;
  for (const [index, line] of normalizeText(text).split("\n").entries()) {
    const [, content = "", backslash] = /^((?:\\.|[^\\#;])*)(\\$)?/s.exec(line) ?? [];
    const statement = continued ?? { number: index + 1, content: "" };
    if (continued === undefined) statements.push(statement);
    statement.content += content.replace(/\\(.)/gs, "$1");
    continued = backslash === undefined ? undefined : statement;
  }
  return statements.flatMap(({ number, content }) =>
    content.trim() === "" ? [] : [{ number, content: content.trim() }],
  );
}
