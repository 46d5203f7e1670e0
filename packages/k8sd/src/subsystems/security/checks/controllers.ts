import type { Checks } from "../check.ts";
import { argumentFile, fileOf, modeAtMost, ownedByRoot } from "../file-rules.ts";
import { bindsLoopback, flags, is, isSet, keepsRotationGate } from "../flag-rules.ts";

const kubeconfig = fileOf("--kubeconfig");
const noProfiles = flags(is("--profiling", false, true));
/** Without the flag, both components listen on all addresses. */
const onLoopback = flags({ ...bindsLoopback("--bind-address", "0.0.0.0"), key: "profile" });

export const controllerChecks: Checks = {
  "kube-controller-manager": [
    ["1.1.3", "scored", "kube-controller-manager's argument file is private", modeAtMost(0o600, argumentFile)],
    ["1.1.4", "scored", "kube-controller-manager's argument file belongs to root", ownedByRoot(argumentFile)],
    ["1.1.17", "scored", "kube-controller-manager's kubeconfig is private", modeAtMost(0o600, kubeconfig)],
    ["1.1.18", "scored", "kube-controller-manager's kubeconfig belongs to root", ownedByRoot(kubeconfig)],
    ["1.3.1", "advice", "Terminated Pods are deleted", flags(isSet("--terminated-pod-gc-threshold"))],
    ["1.3.2", "scored", "kube-controller-manager serves no profiles", noProfiles],
    [
      "1.3.3",
      "scored",
      "Each controller has its own service account",
      flags(is("--use-service-account-credentials", true, false)),
    ],
    [
      "1.3.4",
      "scored",
      "Token Secrets are signed with a given key",
      flags(isSet("--service-account-private-key-file")),
    ],
    ["1.3.5", "scored", "Pods get the CA of the API", flags(isSet("--root-ca-file"))],
    [
      "1.3.6",
      "scored",
      "kube-controller-manager allows the rotation of kubelet certificates",
      flags(keepsRotationGate),
    ],
    ["1.3.7", "scored", "kube-controller-manager listens only on loopback", onLoopback],
  ],
  "kube-scheduler": [
    ["1.1.5", "scored", "kube-scheduler's argument file is private", modeAtMost(0o600, argumentFile)],
    ["1.1.6", "scored", "kube-scheduler's argument file belongs to root", ownedByRoot(argumentFile)],
    ["1.1.15", "scored", "kube-scheduler's kubeconfig is private", modeAtMost(0o600, kubeconfig)],
    ["1.1.16", "scored", "kube-scheduler's kubeconfig belongs to root", ownedByRoot(kubeconfig)],
    ["1.4.1", "scored", "kube-scheduler serves no profiles", noProfiles],
    ["1.4.2", "scored", "kube-scheduler listens only on loopback", onLoopback],
  ],
};
