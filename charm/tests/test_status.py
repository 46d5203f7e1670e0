"""What "juju status" shows while a unit is installed, joins, is upgraded and goes."""

import json
import pathlib
import tarfile

import k8sd
import pytest
from ops import testing

import charm

NAME = "k8s-0"
ACTIVE = testing.ActiveStatus("node is ready")


class Node:
    """A machine with k8sd, which has no cluster at first."""

    def __init__(self, root: pathlib.Path):
        self.root = root
        self.has_cluster = False
        self.version = "1.37.3"
        self.conditions: list[list[dict]] = [[]]
        self.calls: list[str] = []
        self.shown: list = []
        self.stored: frozenset = frozenset()

    def call(self, method: str, path: str, _body: object = None) -> dict:
        self.calls.append(path)
        if path in ("k8sd/cluster", "k8sd/cluster/join", "k8sd/cluster/leave"):
            self.has_cluster = not path.endswith("leave")
        elif not self.has_cluster:
            raise k8sd.K8sdError({"error": "the node is not part of a cluster", "error_code": 503})
        # The last state stays.
        conditions = self.conditions.pop(0) if len(self.conditions) > 1 else self.conditions[0]
        versions = [{"name": NAME, "kubernetes": self.version}]
        return {"status": {"conditions": conditions}, "token": "t", "nodes": versions}

    def run(self, event, peers: dict | None = None, relations=(), **state) -> testing.State:
        """Runs an event on unit 0. `shown` has all statuses afterwards."""
        context = testing.Context(charm.K8sdCharm, app_name="k8s", unit_id=0)
        home = testing.PeerRelation("cluster", id=1, **(peers or {}))
        before = testing.State(relations={home, *relations}, stored_states=self.stored, **state)
        out = context.run(event(context.on, home), before)
        self.stored = out.stored_states
        self.shown = [*context.unit_status_history, out.unit_status]
        return out

    def attach(self, version: str, exit_code: int = 0) -> set[testing.Resource]:
        """A package that notes its installation."""
        (self.root / "install.sh").write_text(f"#!/bin/sh\necho {version} >> {self.root}/installed\nexit {exit_code}\n")
        (self.root / "install.sh").chmod(0o755)
        with tarfile.open(self.root / "k8sd.tar.gz", "w:gz") as package:
            package.add(self.root / "install.sh", f"k8sd-{version}/install.sh")
        return {testing.Resource(name="package", path=self.root / "k8sd.tar.gz")}

    @property
    def installed(self) -> list[str]:
        return (self.root / "installed").read_text().split()


@pytest.fixture
def node(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    node = Node(tmp_path)
    monkeypatch.setattr(k8sd, "ROOT", tmp_path)
    monkeypatch.setattr(k8sd, "call", node.call)
    monkeypatch.setattr(k8sd, "is_installed", lambda: (tmp_path / "installed").exists())
    (tmp_path / "installed").touch()
    return node


def start(on, _home):
    return on.start()


def test_the_first_leader_creates_the_cluster(node: Node):
    out = node.run(start, leader=True)
    assert testing.MaintenanceStatus("creating cluster") in node.shown
    assert (out.unit_status, out.workload_version) == (ACTIVE, "1.37.3")
    assert out.opened_ports == {testing.TCPPort(6443)}


def test_another_port_of_the_api_server_is_opened(node: Node):
    out = node.run(start, leader=True, config={"bootstrap-config": "secure-port: 443\n"})
    assert out.opened_ports == {testing.TCPPort(443)}


def test_a_follower_waits_for_its_token_and_joins(node: Node):
    assert node.run(start).unit_status == testing.WaitingStatus("waiting for control plane")
    secret = testing.Secret({"token": "t"}, id="secret:1", owner=None)
    out = node.run(start, {"local_app_data": {f"token-{NAME}": "secret:1"}}, secrets={secret})
    assert testing.MaintenanceStatus("joining cluster") in node.shown
    assert out.unit_status == ACTIVE


def test_a_new_node_gets_time_to_become_ready(node: Node, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(charm.time, "sleep", lambda _seconds: None)
    starting = [{"ok": False, "message": "kubelet starts"}]
    node.conditions = [starting] * 8 + [[]]
    assert node.run(start, leader=True).unit_status == ACTIVE


def test_a_node_tells_why_it_is_not_ready(node: Node, monkeypatch: pytest.MonkeyPatch):
    node.run(start, leader=True)
    node.conditions = [[{"ok": False, "message": "kubelet does not run"}]]
    out = node.run(lambda on, _home: on.update_status(), leader=True)
    assert out.unit_status == testing.WaitingStatus("node is not ready: kubelet does not run")

    def refuse(*_arguments):
        raise ConnectionRefusedError

    monkeypatch.setattr(k8sd, "call", refuse)
    out = node.run(lambda on, _home: on.update_status(), leader=True)
    assert out.unit_status == testing.MaintenanceStatus("waiting for node")


def test_the_leader_names_the_node_that_it_removes(node: Node):
    node.has_cluster = True
    known = {"local_app_data": {"hostnames": json.dumps({"k8s/1": "k8s-1"})}}
    node.run(lambda on, _home: on.update_status(), known, leader=True)
    assert testing.MaintenanceStatus("removing node k8s-1") in node.shown


def test_a_worker_leaves_with_its_relation(node: Node):
    node.has_cluster = True
    relation = testing.Relation("control-plane", id=2)
    worker = {"relations": [relation], "config": {"role": "worker"}}
    out = node.run(lambda on, _home: on.relation_broken(relation), **worker)
    assert testing.MaintenanceStatus("leaving cluster") in node.shown
    assert out.unit_status == testing.WaitingStatus("waiting for control plane")


def upgrade(on, _home):
    return on.upgrade_charm()


def test_an_upgrade_installs_each_package_once(node: Node):
    package = node.attach("1.0.0")
    node.run(upgrade, resources=package, leader=True)
    assert testing.MaintenanceStatus("installing k8sd") in node.shown
    node.run(upgrade, resources=package, leader=True)
    node.version = "1.38.0"
    out = node.run(upgrade, resources=node.attach("1.1.0"), leader=True)
    assert node.installed == ["1.0.0", "1.1.0"]
    assert (out.unit_status, out.workload_version) == (ACTIVE, "1.38.0")
    # The node stays in its cluster.
    assert node.calls.count("k8sd/cluster") == 1 and "k8sd/cluster/leave" not in node.calls


def test_a_waiting_unit_is_upgraded_too(node: Node):
    out = node.run(upgrade, resources=node.attach("1.0.0"))
    assert (node.installed, out.unit_status) == (["1.0.0"], testing.WaitingStatus("waiting for control plane"))


def test_a_failed_upgrade_is_shown_until_a_package_is_installed(node: Node):
    node.run(upgrade, resources=node.attach("1.0.0"), leader=True)
    out = node.run(upgrade, resources=node.attach("1.1.0", exit_code=1), leader=True)
    failed = testing.BlockedStatus("cannot install the package: see 'juju debug-log' and attach it again")
    assert (out.unit_status, out.workload_version) == (failed, "1.37.3")
    assert node.run(lambda on, _home: on.update_status(), leader=True).unit_status == failed
    assert node.run(upgrade, resources=node.attach("1.1.1"), leader=True).unit_status == ACTIVE
    assert node.installed == ["1.0.0", "1.1.0", "1.1.1"]


def test_a_removed_unit_uninstalls_what_it_has_installed(node: Node):
    script = node.root / "snap/k8s/current/uninstall.sh"
    script.parent.mkdir(parents=True)
    script.write_text(f'#!/bin/sh\necho "$1" > {node.root}/uninstalled\nexit 1\n')
    script.chmod(0o755)
    node.run(lambda on, _home: on.remove())
    assert not (node.root / "uninstalled").exists()
    node.run(upgrade, resources=node.attach("1.0.0"), leader=True)
    # Its failure does not keep the unit.
    node.run(lambda on, _home: on.remove())
    assert (node.root / "uninstalled").read_text() == "--yes\n"
    assert "k8sd/cluster/leave" in node.calls
