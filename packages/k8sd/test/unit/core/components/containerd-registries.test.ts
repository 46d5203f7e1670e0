import { parse } from "smol-toml";
import { describe, expect, test } from "vitest";
import { containerd } from "../../../../src/core/components/containerd.ts";
import { translateRegistries } from "../../../../src/core/components/containerd-registries.ts";
import { fromBootstrap } from "../../../../src/core/config/from-bootstrap.ts";
import { aNode } from "./support.ts";

type JsonObject = { [key: string]: string | boolean | string[] | JsonObject };

const version2 = "io.containerd.grpc.v1.cri";
const version3 = "io.containerd.cri.v1.images";
const basic = (pair: string) => `Basic ${Buffer.from(pair).toString("base64")}`;

/** The registry table of containerd's configuration, and each `hosts.toml` by registry. */
function filesOf(registry: object, plugin = version2) {
  const { files } = containerd.render(
    aNode({ extraContainerdConfig: { plugins: { [plugin]: { registry } } } }),
  ).service;
  const [config, ...others] = files;
  const { plugins } = parse(String(config?.content)) as { plugins: Record<string, { registry?: object }> };
  const hosts = others.flatMap(({ path, content, mode }) => {
    const [, name] = /^\/etc\/containerd\/hosts\.d\/(.+)\/hosts\.toml$/.exec(path) ?? [];
    if (name !== undefined) expect(mode).toBe(0o600);
    return name === undefined ? [] : [[name, parse(String(content))] as const];
  });
  return { registry: plugins[version3]?.registry, hosts: Object.fromEntries(hosts) };
}

const problemOf = (registry: JsonObject, more = {}) => {
  try {
    fromBootstrap({ "extra-node-containerd-config": { plugins: { [version2]: { registry } } }, ...more });
    return undefined;
  } catch (error) {
    return error;
  }
};

describe("registry settings of containerd 1", () => {
  const mirrors = {
    "docker.io": { endpoint: ["https://mirror.example:5000", "http://harbor.example/v2/hub"] },
    "*": { endpoint: ["https://mirror.example:5000"] },
  };
  const configs = {
    "mirror.example:5000": {
      tls: { ca_file: "/ca.crt", cert_file: "/client.crt", key_file: "/client.key" },
      auth: { username: "me", password: "secret" },
    },
    "registry.example": { tls: { insecure_skip_verify: true } },
    "registry-1.docker.io": { auth: { auth: "bWU6aHVi" } },
  };
  const mirror = {
    capabilities: ["pull", "resolve"],
    ca: "/ca.crt",
    client: [["/client.crt", "/client.key"]],
    header: { Authorization: basic("me:secret") },
  };

  test.each([version2, version3])("become hosts.toml files with credentials and TLS: %s", (plugin) => {
    const { registry, hosts } = filesOf({ mirrors, configs }, plugin);
    expect(registry).toEqual({ config_path: "/etc/containerd/hosts.d" });
    const { capabilities: _all, ...server } = mirror;
    expect(hosts).toEqual({
      "docker.io": {
        header: { Authorization: "Basic bWU6aHVi" },
        host: {
          "https://mirror.example:5000": mirror,
          "http://harbor.example/v2/hub": { capabilities: ["pull", "resolve"], override_path: true },
        },
      },
      _default: { host: { "https://mirror.example:5000": mirror } },
      "mirror.example:5000": server,
      "registry.example": { skip_verify: true },
    });
    expect(Object.keys((hosts["docker.io"] as { host: object }).host)).toEqual(mirrors["docker.io"].endpoint);
  });

  test("finds settings of a mirror that name its default port", () => {
    const { hosts } = translateRegistries({
      mirrors: { "docker.io": { endpoint: ["https://mirror.example:443"] } },
      configs: { "mirror.example:443": { tls: { ca_file: "/ca.crt" } } },
    });
    expect(hosts.get("docker.io")?.host).toEqual({
      "https://mirror.example:443": { capabilities: ["pull", "resolve"], ca: "/ca.crt" },
    });
  });

  test("reads the oldest form of credentials", () => {
    const auths = { "https://registry.example:5000": { username: "a", password: "b" } };
    expect(filesOf({ auths }).hosts).toEqual({
      "registry.example:5000": { header: { Authorization: basic("a:b") } },
    });
  });

  test.each([
    [{ configs: { "r.example": { auth: { identitytoken: "t" } } } }, "registry.configs.r.example.auth.identitytoken"],
    [{ configs: { "r.example": { tls: { key_file: "/k" } } } }, "registry.configs.r.example.tls.key_file"],
    [{ mirrors: { "r.example": { endpoint: ["mirror.example"] } } }, "registry.mirrors.r.example.endpoint"],
    [{ mirrors: { "r.example": { rewrite: { a: "b" } } } }, "registry.mirrors.r.example.rewrite"],
  ])("refuses what hosts.toml cannot hold, and names the file to write: %j", (registry, key) => {
    expect(problemOf(registry, { "containerd-base-dir": "/srv" })).toMatchObject({
      field: "extra-node-containerd-config",
      message: expect.stringContaining(`has ${key}, which cannot be used`),
      remedy: expect.stringContaining("write /srv/etc/containerd/hosts.d/r.example/hosts.toml on the node"),
    });
  });

  test("refuses them beside a folder of the user's own, and accepts that folder alone", () => {
    expect(problemOf({ config_path: "/etc/mine", mirrors })).toMatchObject({
      message: expect.stringContaining("config_path"),
    });
    expect(problemOf({ config_path: "/etc/mine" })).toBeUndefined();
  });

  test("stay as they are on a node that has untranslatable ones from an earlier release", () => {
    const old = { configs: { "r.example": { auth: { identitytoken: "t" } } } };
    expect(filesOf(old)).toEqual({ registry: { config_path: "/etc/containerd/hosts.d", ...old }, hosts: {} });
  });
});
