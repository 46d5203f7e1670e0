#!/usr/bin/env python3
"""A unit is a node. Every event does the same: look at what there is, and do what is missing."""

import hashlib
import json
import logging
import pathlib
import re
import subprocess
import tarfile
import time

import containerd
import cos
import k8sd
import ops

log = logging.getLogger(__name__)

PEERS = "cluster"
WORKERS = "workers"
CONTROL_PLANE = "control-plane"
COS = "cos-agent"
ROLES = ("", "control-plane", "worker")
# A unit may need long until its machine is there.
TOKEN_LIFETIME = 7 * 24 * 3600 * 10**9
YEAR = 365 * 24 * 3600
# Juju shows the state at the end of an event until the next one, five minutes later.
PATIENCE = 60


class K8sdCharm(ops.CharmBase):
    _stored = ops.StoredState()  # type: ignore[no-untyped-call]  # ops does not annotate this constructor

    def __init__(self, framework: ops.Framework) -> None:
        super().__init__(framework)
        self._stored.set_default(role=None, package="", failed=False, metrics_token="")
        if self._stored.role is None and self.config["role"] in ROLES:
            self._stored.role = self.config["role"]
        # Before the others, which look at the new release.
        framework.observe(self.on.upgrade_charm, self._upgrade)
        events = [self.on.install, self.on.start, self.on.upgrade_charm, self.on.config_changed]
        events += [self.on.leader_elected, self.on.update_status, self.on.secret_changed]
        for name in (PEERS, WORKERS, CONTROL_PLANE, COS):
            relation = self.on[name]
            events += [relation.relation_joined, relation.relation_changed, relation.relation_departed]
        for event in events:
            framework.observe(event, self._reconcile)
        framework.observe(self.on[CONTROL_PLANE].relation_broken, self._leave)
        framework.observe(self.on.remove, self._remove)
        framework.observe(self.on.collect_unit_status, self._status)
        framework.observe(self.on.get_kubeconfig_action, self._kubeconfig)

    @property
    def _is_worker(self) -> bool:
        return bool(self._stored.role == "worker")

    @property
    def _node(self) -> str:
        """Also tells units of the same machine apart."""
        return self.unit.name.replace("/", "-")

    @property
    def _address(self) -> str:
        return str(self.model.get_binding(PEERS).network.ingress_address)

    def _problem(self) -> str:
        """What the administrator has to change; the unit does nothing before."""
        if self.config["role"] not in ROLES:
            return "role must be control-plane, worker or empty"
        if (self.config["role"] == "worker") != self._is_worker:
            return f"role cannot change from '{self._stored.role}' after deployment"
        try:
            containerd.registry_files(str(self.config["registries"]))
        except ValueError as error:
            return f"cannot use registries: {error}"
        return ""

    def _reconcile(self, event: ops.EventBase) -> None:
        # Juju tells a unit that goes that all others have departed.
        if getattr(event, "departing_unit", None) == self.unit or self._problem():
            return
        if not k8sd.is_installed() and not self._install():
            return
        containerd.apply(self.config)
        home = self.model.get_relation(CONTROL_PLANE if self._is_worker else PEERS)
        if home is None:
            return
        # The name in the other application's view of this unit may differ.
        home.data[self.unit]["hostname"] = self._node
        try:
            is_new = k8sd.status() is None
        except ConnectionError:
            # The next event continues. The status says that k8sd does not answer.
            return
        if is_new and not self._enter(home):
            return
        self._publish()
        if not self._is_worker:
            if self.unit.is_leader():
                self._admit(home, event)
                self._configure(home.data[self.app])
            self._observe()
        if is_new:
            self._await_node()

    def _install(self) -> bool:
        try:
            archive = self.model.resources.fetch("package")
        except (ops.ModelError, NameError):
            return False
        if archive.stat().st_size == 0:
            return False
        with open(archive, "rb") as file:
            digest = hashlib.file_digest(file, "sha256").hexdigest()
        # Since then, "k8s upgrade" may have installed a newer release.
        if digest == self._stored.package:
            self._stored.failed = False
            return k8sd.is_installed()
        self.unit.status = ops.MaintenanceStatus("installing k8sd")
        try:
            k8sd.install(pathlib.Path(archive))
        except (subprocess.CalledProcessError, tarfile.TarError, ValueError) as error:
            # A node continues with its release.
            log.error("cannot install the package: %s", error)
            self._stored.failed = True
            return k8sd.is_installed()
        self._stored.package = digest
        self._stored.failed = False
        return True

    def _upgrade(self, _event: ops.EventBase) -> None:
        if not self._problem():
            self._install()

    def _publish(self) -> None:
        """What "juju status" shows in the columns Version and Ports, and "juju expose" opens."""
        try:
            nodes = k8sd.call("GET", "k8sd/versions")["nodes"]
        except k8sd.K8sdError as error:
            # A control plane cannot answer while the datastore has no quorum.
            log.warning("cannot read the versions: %s", error)
            nodes = []
        for node in nodes:
            if node["name"] == self._node:
                self.unit.set_workload_version(node.get("kubernetes") or node.get("k8sd", ""))
        if not self._is_worker:
            port = re.search(r"^secure-port: *(\d+)", str(self.config["bootstrap-config"]), re.MULTILINE)
            self.unit.set_ports(int(port[1]) if port else 6443)

    @staticmethod
    def _await_node() -> None:
        end = time.monotonic() + PATIENCE
        while time.monotonic() < end:
            status = k8sd.status() or {}
            if status.get("ready") or all(condition["ok"] for condition in status.get("conditions", [])):
                return
            time.sleep(2)

    def _enter(self, home: ops.Relation) -> bool:
        """Joins the cluster with the token for this node. The first leader creates the cluster."""
        request = {"name": self._node, "address": self._address}
        app_data = home.data[home.app]
        if secret := app_data.get(f"token-{self._node}"):
            self.unit.status = ops.MaintenanceStatus("joining cluster")
            token = self.model.get_secret(id=secret).get_content(refresh=True)["token"]
            k8sd.call("POST", "k8sd/cluster/join", {**request, "token": token, "config": self.config["node-config"]})
            return True
        if self._is_worker or not self.unit.is_leader() or "hostnames" in app_data:
            return False
        self.unit.status = ops.MaintenanceStatus("creating cluster")
        k8sd.call("POST", "k8sd/cluster", {**request, "config": self._bootstrap_config()})
        return True

    def _bootstrap_config(self) -> str:
        text = str(self.config["bootstrap-config"])
        # k8sd reads the text itself, so that its errors have line numbers.
        return text if self.config["rbac"] else f"{text}\ndisable-rbac: true\n"

    def _admit(self, peers: ops.Relation, event: ops.EventBase) -> None:
        """Gives each new unit a token, and removes the nodes of units that are gone.

        `hostnames` has the node of each admitted unit. Every unit can read it, so the next leader continues.
        """
        departing = getattr(event, "departing_unit", None)
        known = json.loads(peers.data[self.app].get("hostnames", "{}"))
        known[self.unit.name] = self._node
        present = {self.unit.name}
        for relation in (peers, *self.model.relations[WORKERS]):
            for unit in relation.units - {departing}:
                present.add(unit.name)
                hostname = relation.data[unit].get("hostname")
                key = f"token-{hostname}"
                if not hostname or key in relation.data[self.app]:
                    continue
                try:
                    relation.data[self.app][key] = self._token(hostname, None if relation is peers else relation)
                    known[unit.name] = hostname
                except k8sd.K8sdError as error:
                    # For example a node with this name, from another model. The other units still get theirs.
                    log.warning("cannot create a token for %s: %s", hostname, error)
        gone = known.keys() - present
        # Juju updates the status after all other events. Before, a new leader may not have met all units.
        if not isinstance(event, ops.UpdateStatusEvent):
            gone &= {departing.name} if departing else set()
        for unit in sorted(gone):
            self.unit.status = ops.MaintenanceStatus(f"removing node {known[unit]}")
            try:
                k8sd.call("POST", "k8sd/cluster/remove", {"name": known[unit], "force": True})
            except k8sd.K8sdError as error:
                # The name stays in the list for the next event.
                log.warning("cannot remove node %s: %s", known[unit], error)
                continue
            for relation in (peers, *self.model.relations[WORKERS]):
                if secret := relation.data[self.app].pop(f"token-{known[unit]}", None):
                    self.model.get_secret(id=secret).remove_all_revisions()
            del known[unit]
        peers.data[self.app]["hostnames"] = json.dumps(known, sort_keys=True)

    def _token(self, hostname: str, relation: ops.Relation | None) -> str:
        """The ID of a secret with a join token. Units of this application need no grant."""
        order = {"name": hostname, "worker": relation is not None, "ttl": TOKEN_LIFETIME}
        secret = self.app.add_secret({"token": k8sd.call("POST", "k8sd/cluster/tokens", order)["token"]})
        if relation is not None:
            secret.grant(relation)
        assert secret.id is not None, "Juju gives every new secret an ID"
        return secret.id

    def _configure(self, shared: ops.RelationDataContent) -> None:
        """Applies options that can change while the cluster runs. `shared` has the names for the next leader."""
        wanted = self.config["local-storage"]
        current = k8sd.call("GET", "k8sd/cluster/config")["status"].get("local-storage") or {}
        if bool(current.get("enabled")) != wanted:
            k8sd.call("PUT", "k8sd/cluster/config", {"config": {"local-storage": {"enabled": wanted}}})
        names, before = (
            {name.strip() for name in text.split(",") if name.strip()}
            for text in (str(self.config["extra-sans"]), shared.get("sans", ""))
        )
        if names != before:
            order = {"certificates": ["apiserver"], "expiration-seconds": YEAR}
            changes = {"extra-sans": sorted(names - before), "removed-sans": sorted(before - names)}
            k8sd.call("POST", "k8sd/refresh-certs/run", {**order, **changes})
            shared["sans"] = str(self.config["extra-sans"])

    def _observe(self) -> None:
        relations = self.model.relations[COS]
        if relations:
            # k8sd returns the same token until it is revoked, as by a replacement of the CAs.
            user = {"username": f"cos-{self._node}", "groups": ["system:monitoring"]}
            self._stored.metrics_token = k8sd.call("POST", "kubernetes/auth/tokens", user)["token"]
        for relation in relations:
            relation.data[self.unit]["config"] = cos.unit_data(self._address, self._stored.metrics_token)

    def _leave(self, _event: ops.EventBase) -> None:
        if not k8sd.is_installed() or k8sd.status() is None:
            return
        self.unit.status = ops.MaintenanceStatus("leaving cluster")
        try:
            k8sd.call("POST", "k8sd/cluster/leave", {})
        except k8sd.K8sdError as error:
            # The unit goes in any case. The leader removes its node.
            log.warning("leaving without the cluster's consent: %s", error)
            k8sd.call("POST", "k8sd/cluster/leave", {"force": True})

    def _remove(self, event: ops.EventBase) -> None:
        """The unit goes in any case: an error would only keep it in Juju's list."""
        try:
            self._leave(event)
            containerd.remove_registries()
            if self._stored.package:
                k8sd.uninstall()
        except (k8sd.K8sdError, OSError, subprocess.CalledProcessError) as error:
            log.warning("k8sd stays on the machine: %s", error)

    def _status(self, event: ops.CollectStatusEvent) -> None:
        if problem := self._problem():
            event.add_status(ops.BlockedStatus(problem))
            return
        if self._stored.failed:
            event.add_status(ops.BlockedStatus("cannot install the package: see 'juju debug-log' and attach it again"))
        if not k8sd.is_installed():
            missing = ops.BlockedStatus("k8sd is not installed: attach the resource package")
            event.add_status(ops.WaitingStatus("k8sd is not running") if self._stored.package else missing)
            return
        try:
            status = k8sd.status()
        except ConnectionError:
            event.add_status(ops.MaintenanceStatus("waiting for node"))
            return
        if status is None:
            event.add_status(ops.WaitingStatus("waiting for control plane"))
            return
        # A ready node can have notes.
        for condition in [] if status.get("ready") else status.get("conditions", []):
            if not condition["ok"] and not condition.get("harmless"):
                event.add_status(ops.WaitingStatus(f"node is not ready: {condition['message']}"))
        event.add_status(ops.ActiveStatus("node is ready"))

    def _kubeconfig(self, event: ops.ActionEvent) -> None:
        event.set_results({"kubeconfig": k8sd.call("GET", "k8sd/kubeconfig", {})["kubeconfig"]})


if __name__ == "__main__":
    ops.main(K8sdCharm)
