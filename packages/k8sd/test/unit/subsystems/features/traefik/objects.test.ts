import { expect, test } from "vitest";
import { applyDefaults } from "../../../../../src/core/config/defaults.ts";
import { fromUserFacing } from "../../../../../src/core/config/user-facing.ts";
import { needsTraefik } from "../../../../../src/subsystems/features/gateway/read-gateways.ts";
import { traefikArgs } from "../../../../../src/subsystems/features/traefik/args.ts";
import { traefikObjects } from "../../../../../src/subsystems/features/traefik/objects.ts";

type User = Parameters<typeof fromUserFacing>[0];

/** Of a cluster that was upgraded, and has none of the newer keys. */
const facts = (user: User) => ({
  config: applyDefaults(fromUserFacing(user)),
  isNeeded: true,
  hasHostPorts: false,
  allIngressClasses: false,
  allGatewayClasses: false,
  gatewayPorts: [],
  askedPorts: [],
  hasTcpRoutes: false,
});
const both = { ingress: { enabled: true }, gateway: { enabled: true } };
const providers = (user: User) => traefikArgs(facts(user)).filter((arg) => arg.startsWith("--providers."));
const shape = (user: User) =>
  traefikObjects(facts(user)).map(({ kind, metadata }) => [kind, metadata.namespace, metadata.name].join(" "));

test("serves Ingresses and Gateways at the address that clients of Canonical Kubernetes look for", () => {
  expect(shape(both)).toEqual([
    "ServiceAccount kube-system ck-traefik",
    "ClusterRole  ck-traefik",
    "ClusterRoleBinding  ck-traefik",
    "Service kube-system cilium-ingress",
    "DaemonSet kube-system ck-traefik",
  ]);
  expect(providers(both)).toEqual([
    "--providers.kubernetesingress=true",
    "--providers.kubernetesingress.allowemptyservices=true",
    "--providers.kubernetesingress.strictprefixmatching=true",
    "--providers.kubernetesingress.ingressclass=cilium",
    "--providers.kubernetesingress.ingressendpoint.publishedservice=kube-system/cilium-ingress",
    "--providers.kubernetesgateway=true",
    "--providers.kubernetesgateway.labelselector=k8sd.io/feature=gateway",
    "--providers.kubernetesgateway.statusaddress.service.namespace=kube-system",
    "--providers.kubernetesgateway.statusaddress.service.name=cilium-ingress",
  ]);
});

test("runs nowhere while there is neither ingress nor a Gateway", () => {
  const kinds = (user: User, hasGateways: boolean) => {
    const isNeeded = needsTraefik(facts(user).config, hasGateways ? [{}] : []);
    return traefikObjects({ ...facts(user), isNeeded }).map(({ kind }) => kind);
  };
  expect(kinds({ gateway: { enabled: true } }, false)).toEqual([]);
  expect(kinds({ gateway: { enabled: true } }, true)).toContain("DaemonSet");
  expect(kinds({ ingress: { enabled: true } }, false)).toContain("DaemonSet");
});

test("leaves Gateways alone while only ingress is enabled", () => {
  expect(providers({ ingress: { enabled: true } }).join()).not.toContain("gateway");
  expect(providers({ gateway: { enabled: true } }).join()).not.toContain("ingress=");
});

test("takes the visitor's address from a load balancer with the proxy protocol only when that is enabled", () => {
  const trust = (enabled: boolean) =>
    traefikArgs(facts({ ingress: { enabled: true, "enable-proxy-protocol": enabled } })).filter((arg) =>
      arg.includes("proxyProtocol"),
    );
  expect(trust(false)).toEqual([]);
  expect(trust(true)).toEqual([
    "--entryPoints.web.proxyProtocol.insecure=true",
    "--entryPoints.websecure.proxyProtocol.insecure=true",
  ]);
});

test("believes only the trusted proxies once there are any", () => {
  const args = traefikArgs(
    facts({ ingress: { "enable-proxy-protocol": true, "trusted-proxies": ["10.0.0.5", "10.1.0.0/16"] } }),
  );
  expect(args).toContain("--entryPoints.web.forwardedHeaders.trustedIPs=10.0.0.5,10.1.0.0/16");
  expect(args).toContain("--entryPoints.websecure.proxyProtocol.trustedIPs=10.0.0.5,10.1.0.0/16");
  expect(args.join()).not.toContain("insecure");
});

test("gets extra arguments as they are written, in place of its own", () => {
  const extra = ["--entrypoints.web.transport.respondingtimeouts.readtimeout=1h", "--log.filepath=/$(HOME)"];
  const args = traefikArgs(facts({ ingress: { "extra-args": extra } }));
  expect(args.filter((arg) => /\.web\..*readtimeout|filepath/i.test(arg))).toEqual([
    extra[0],
    "--log.filepath=/$$(HOME)",
  ]);
});

test("replaces its Pods one after another when users have given them host ports", () => {
  expect(traefikObjects({ ...facts(both), hasHostPorts: true }).at(-1)).toMatchObject({
    spec: { updateStrategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } },
  });
});

test("starts without the Secret of the default certificate, and reads it from the directory that it watches", () => {
  const user = { ingress: { enabled: true, "default-tls-secret": "web-certificate" } };
  expect(shape(user)).toContain("ConfigMap kube-system ck-traefik");
  expect(providers(user)).toContain("--providers.file.directory=/etc/traefik/default-certificate");
  expect(traefikObjects(facts(user)).at(-1)).toMatchObject({
    spec: {
      template: {
        spec: {
          containers: [{ volumeMounts: [{ mountPath: "/etc/traefik/default-certificate" }] }],
          volumes: [
            {
              projected: {
                sources: [
                  { configMap: { name: "ck-traefik" } },
                  { secret: { name: "web-certificate", optional: true } },
                ],
              },
            },
          ],
        },
      },
    },
  });
});
