import { AppError } from "@k8sd/lib/app-error.ts";
import { expect, test } from "vitest";
import { followObjects } from "../../../../src/core/kube/follow-objects.ts";
import type { Change, KubeClient } from "../../../../src/core/kube/kube-client.ts";
import { type ConfigMap, configMaps } from "../../../../src/core/kube/resources.ts";

const aMap = (name: string, version: string, value: string): ConfigMap => ({
  metadata: { namespace: "default", name, resourceVersion: version },
  data: { value },
});

test("follows a type through the end of a stream, and lists it again when its changes are gone", async () => {
  const lists = [[aMap("a", "1", "one")], [aMap("c", "9", "three")]];
  const streams: Record<string, readonly Change<ConfigMap>[]> = {
    list1: [{ type: "ADDED", object: aMap("b", "2", "two") }],
    "2": [
      { type: "MODIFIED", object: aMap("a", "3", "uno") },
      { type: "DELETED", object: aMap("b", "4", "two") },
      { type: "BOOKMARK", object: { metadata: { resourceVersion: "5" } } },
    ],
  };
  const asked: string[] = [];
  const kube = {
    list: async () => ({ items: lists.shift() ?? [], resourceVersion: asked.length === 0 ? "list1" : "list2" }),
    watch: async function* (_type: unknown, { resourceVersion }: { resourceVersion: string }) {
      asked.push(resourceVersion);
      if (resourceVersion === "5") throw new AppError("conflict", "too old");
      if (resourceVersion === "list2") throw new AppError("unavailable", "gone");
      yield* streams[resourceVersion] ?? [];
    },
  } as unknown as KubeClient;
  const seen: object[] = [];
  const take = (objects: ReadonlyMap<string, string>) => void seen.push(Object.fromEntries(objects));
  const following = followObjects(kube, configMaps, ({ data }) => data?.value, take, AbortSignal.timeout(60_000));
  await expect(following).rejects.toThrow("gone");
  expect(asked).toEqual(["list1", "2", "5", "list2"]);
  expect(seen).toEqual([
    { "default/a": "one" },
    { "default/a": "one", "default/b": "two" },
    { "default/a": "uno", "default/b": "two" },
    { "default/a": "uno" },
    { "default/c": "three" },
  ]);
});
