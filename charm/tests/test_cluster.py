"""The charm on real k8sd, without Juju.

K8SD_NODES has the machine of each unit, on which k8sd runs with --agent-only: "k8s/0=ROOT,ADDRESS workers/0=ROOT,ADDRESS …"
"""

import json
import os
import pathlib

import k8sd
import pytest
from juju import Machine, Model
from ops import testing

pairs = [pair.split("=") for pair in os.environ.get("K8SD_NODES", "").split()]
machines = {unit: Machine(*where.split(",")) for unit, where in pairs}
control_planes = sum(unit.startswith("k8s/") for unit in machines)
pytestmark = pytest.mark.skipif(not machines, reason="K8SD_NODES is not set")

ACTIVE = testing.ActiveStatus("node is ready")
WAITING = testing.WaitingStatus("waiting for control plane")


@pytest.fixture(scope="module")
def model() -> Model:
    model = Model(machines)
    tuning = "disable-system-tuning: true"
    datastore = "datastore-type: etcd\n" if control_planes > 1 else os.environ.get("K8SD_BOOTSTRAP", "")
    model.config["k8s"] = {"bootstrap-config": f"{datastore}{tuning}", "node-config": tuning}
    model.config["workers"] |= {"node-config": tuning}
    return model


def nodes(model: Model) -> set[str]:
    """The members of the cluster, as the leader sees them."""
    k8sd.ROOT = pathlib.Path(model.machines[model.leader].root)
    return {node["name"] for node in k8sd.call("GET", "k8sd/status")["status"]["nodes"]}


def expected(model: Model) -> set[str]:
    return {unit.replace("/", "-") for unit in model.units}


def status_of(model: Model, unit: str):
    return model.run(unit, "update_status").unit_status


def test_units_become_a_cluster_by_relations_alone(model: Model):
    model.add(*machines)
    assert status_of(model, "workers/0") == WAITING
    model.relate()
    assert nodes(model) == expected(model)
    assert [status_of(model, unit) for unit in machines] == [ACTIVE] * len(machines)


def test_tokens_are_told_as_secrets(model: Model):
    text = json.dumps(list(model.data.values()))
    contents = [secret.tracked_content["token"] for secret in model.secrets.values()]
    assert len(contents) == len(machines) - 1
    assert not any(content in text for content in contents)


def test_options_change_the_running_cluster(model: Model):
    model.config["k8s"] |= {"extra-sans": "k8s.example", "local-storage": True, "https-proxy": "http://proxy:3128"}
    model.run(model.leader, "config_changed")
    assert k8sd.call("GET", "k8sd/cluster/config")["status"]["local-storage"]["enabled"] is True
    assert "HTTPS_PROXY=http://proxy:3128\n" in (k8sd.ROOT / k8sd.COMMON / "args/containerd-env").read_text()
    certificate = k8sd.ROOT / "etc/kubernetes/pki/apiserver.crt"
    changed = certificate.stat().st_mtime_ns
    model.run(model.leader, "config_changed")
    assert certificate.stat().st_mtime_ns == changed


def test_the_observability_stack_gets_jobs_rules_and_dashboards(model: Model):
    model.extra = [testing.Relation("cos-agent", id=9)]
    out = model.run(model.leader, "update_status")
    model.extra = []
    config = json.loads(out.get_relation(9).local_unit_data["config"])
    assert [job["job_name"] for job in config["metrics_scrape_jobs"]] == ["k8sd", "apiserver"]
    assert all(job["authorization"]["credentials"].startswith("token::") for job in config["metrics_scrape_jobs"])
    assert config["metrics_alert_rules"]["groups"] and config["dashboards"]


def test_workers_leave_with_the_relation_and_return_with_it(model: Model):
    model.break_relation()
    assert nodes(model) == {unit for unit in expected(model) if unit.startswith("k8s-")}
    assert status_of(model, "workers/0") == WAITING
    model.relate()
    assert nodes(model) == expected(model)


def test_a_worker_that_is_removed_leaves_the_cluster(model: Model):
    model.remove(max(model.units))
    assert nodes(model) == expected(model)


if control_planes > 1:

    def test_the_next_leader_removes_the_node_of_the_last_one(model: Model):
        model.remove("k8s/0")
        assert model.leader == "k8s/1"
        assert nodes(model) == expected(model)
