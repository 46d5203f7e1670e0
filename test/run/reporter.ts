import { writeFile } from "node:fs/promises";
import { relative } from "node:path";
import type { Reporter, SerializedError, TestModule } from "vitest/node";
import { type FileReport, type Report, reportVariable } from "./report.ts";

/** Writes a `Report`. vitest's own JSON report lacks the time and the errors of hooks, and the reasons for skips. */
// biome-ignore lint/style/noDefaultExport: vitest loads a reporter by its default export
export default class implements Reporter {
  async onTestRunEnd(modules: readonly TestModule[], errors: readonly SerializedError[]): Promise<void> {
    const report: Report = { files: modules.map(fileReport), errors: errors.map((error) => textOf([error])) };
    await writeFile(process.env[reportVariable] ?? "/dev/stdout", JSON.stringify(report));
  }
}

function fileReport(file: TestModule): FileReport {
  const tests = [...file.children.allTests()].map((test) => ({ title: test.fullName, result: test.result() }));
  const suites = [...file.children.allSuites()].map((suite) => ({ title: suite.fullName, errors: suite.errors() }));
  const hooks = [{ title: "", errors: file.errors() }, ...suites].filter(({ errors }) => errors.length > 0);
  const { collectDuration, duration } = file.diagnostic();
  return {
    path: relative(process.cwd(), file.moduleId),
    seconds: (collectDuration + duration) / 1000,
    passed: tests.filter(({ result }) => result.state === "passed").length,
    skipped: tests.flatMap(({ title, result }) => (result.state === "skipped" ? [{ title, reason: result.note }] : [])),
    failed: [
      ...hooks.map(({ title, errors }) => ({ title, message: textOf(errors) })),
      ...tests.flatMap(({ title, result }) => {
        if (result.state === "pending") return [{ title, message: "vitest ended before this test did" }];
        return result.state === "failed" ? [{ title, message: textOf(result.errors) }] : [];
      }),
    ],
  };
}

function textOf(errors: readonly SerializedError[]): string {
  return errors
    .flatMap(({ message, stack = "" }) => (stack.includes(message) ? stack : `${message}\n${stack}`).split("\n"))
    .filter((line) => !/^\s+at .*(\/node_modules\/|node:|<anonymous>)/.test(line))
    .join("\n");
}
