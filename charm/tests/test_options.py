"""What the charm decides without a cluster."""

import base64
import json
import lzma
import pathlib

import containerd
import cos
import k8sd
import pytest
import yaml
from charmcraft.models.project import CharmcraftProject
from ops import testing

import charm


@pytest.fixture(autouse=True)
def root(tmp_path: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> pathlib.Path:
    monkeypatch.setattr(k8sd, "ROOT", tmp_path)
    return tmp_path


def run(event: str = "config_changed", **state) -> testing.State:
    context = testing.Context(charm.K8sdCharm, app_name="k8s")
    # Juju stands in with an empty file when nobody attached the resource.
    state = {"resources": {testing.Resource(name="package", path=pathlib.Path("/dev/null"))}} | state
    return context.run(getattr(context.on, event)(), testing.State(**state))


def test_an_unknown_role_blocks_the_unit():
    out = run(config={"role": "master"})
    assert out.unit_status == testing.BlockedStatus("role must be control-plane, worker or empty")


def test_the_role_stays_that_of_the_deployment():
    first = run(config={"role": "worker"})
    changed = run(config={"role": ""}, stored_states=first.stored_states)
    assert changed.unit_status == testing.BlockedStatus("role cannot change from 'worker' after deployment")
    back = run(config={"role": "worker"}, stored_states=changed.stored_states)
    assert not back.unit_status.message.startswith("role")
    same = run(config={"role": "control-plane"}, stored_states=run().stored_states)
    assert not same.unit_status.message.startswith("role")


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, object]]:
    """What the charm asks k8sd, which has a cluster."""
    calls = []

    def call(_method: str, path: str, body: object = None) -> dict:
        calls.append((path, body))
        return {"status": {}, "token": "t", "nodes": []}

    monkeypatch.setattr(k8sd, "is_installed", lambda: True)
    monkeypatch.setattr(k8sd, "call", call)
    return calls


# ops.testing gives the units of a peer relation this application in its events.
APP = "local"
NODES = {f"{APP}/{number}": f"{APP}-{number}" for number in range(1, 5)}


def lead(event, others: set[int], **state) -> testing.State:
    """Runs an event on unit 1, which is the leader of four and has met the others."""
    peers = testing.PeerRelation(
        "cluster",
        local_app_data={"hostnames": json.dumps(NODES)} | {f"token-{node}": "secret:1" for node in NODES.values()},
        peers_data={number: {"hostname": f"{APP}-{number}"} for number in others},
    )
    context = testing.Context(charm.K8sdCharm, app_name=APP, unit_id=1)
    secret = testing.Secret({"token": "t"}, id="secret:1", owner="app")
    state = testing.State(leader=True, relations={peers}, secrets={secret}, **state)
    return context.run(event(context.on, peers), state)


@pytest.mark.parametrize(
    ("event", "others", "removed"),
    [
        (lambda on, peers: on.relation_departed(peers, remote_unit=2, departing_unit=2), {3}, ["local-2"]),
        # This unit goes itself.
        (lambda on, peers: on.relation_departed(peers, remote_unit=2, departing_unit=1), {3, 4}, []),
        # The unit has just become the leader, and has met one other.
        (lambda on, _peers: on.leader_elected(), {3}, []),
        (lambda on, _peers: on.update_status(), {3, 4}, ["local-2"]),
    ],
)
def test_only_nodes_of_units_that_are_gone_are_removed(calls, event, others: set[int], removed: list[str]):
    lead(event, others)
    assert [body["name"] for path, body in calls if path == "k8sd/cluster/remove"] == removed


def test_the_next_leader_removes_a_name_from_the_certificates(calls):
    first = lead(lambda on, _peers: on.config_changed(), {2, 3, 4}, config={"extra-sans": "a.example, b.example"})
    (shared,) = (relation.local_app_data for relation in first.relations)
    peers = testing.PeerRelation("cluster", local_app_data=shared)
    context = testing.Context(charm.K8sdCharm, app_name=APP, unit_id=2)
    state = testing.State(leader=True, relations={peers}, config={"extra-sans": "b.example"})
    context.run(context.on.config_changed(), state)
    changes = [(body["extra-sans"], body["removed-sans"]) for path, body in calls if path == "k8sd/refresh-certs/run"]
    assert changes == [(["a.example", "b.example"], []), ([], ["a.example"])]


def test_registries_become_files_of_containerd():
    registry = {"url": "https://r.example:5000", "host": "docker.io", "username": "ann", "password": "p", "ca": "PEM"}
    files = containerd.registry_files(json.dumps([registry | {"skip-verify": True, "override-path": True}]))
    assert files == {
        "etc/containerd/hosts.d/docker.io/ca.crt": "PEM",
        "etc/containerd/hosts.d/docker.io/hosts.toml": """# Written by the charm.
[host."https://r.example:5000"]
capabilities = ["pull", "resolve"]
ca = "/etc/containerd/hosts.d/docker.io/ca.crt"
skip_verify = true
override_path = true
[host."https://r.example:5000".header]
Authorization = "Basic YW5uOnA="
""",
    }


def test_a_registry_that_is_taken_out_leaves_no_files(calls, root: pathlib.Path):
    hosts = root / "etc/containerd/hosts.d"
    (hosts / "own.example").mkdir(parents=True)
    (hosts / "own.example/hosts.toml").write_text("[host]\n")
    registries = [{"url": "https://a.example", "ca": "PEM"}, {"url": "https://b.example"}]
    run(config={"registries": json.dumps(registries)})
    assert {path.name for path in hosts.iterdir()} == {"a.example", "b.example", "own.example"}
    run(config={"registries": json.dumps(registries[1:])})
    assert {path.name for path in hosts.iterdir()} == {"b.example", "own.example"}


@pytest.mark.parametrize("text", ["{", "{}", "[1]", '[{"url": "r.example"}]', '[{"url": "https://r", "user": "a"}]'])
def test_wrong_registries_block_the_unit(text: str):
    assert run(config={"registries": text}).unit_status.message.startswith("cannot use registries: ")


def test_rules_and_dashboards_are_complete():
    data = json.loads(cos.unit_data("10.0.0.1", "t"))
    rules = [rule for group in data["metrics_alert_rules"]["groups"] for rule in group["rules"]]
    assert all(rule["expr"] and rule["labels"]["severity"] and rule["annotations"]["summary"] for rule in rules)
    (dashboard,) = (json.loads(lzma.decompress(base64.b64decode(text))) for text in data["dashboards"])
    assert dashboard["title"] == "k8sd" and all(panel["targets"][0]["expr"] for panel in dashboard["panels"])


def test_charmcraft_accepts_the_project():
    file = pathlib.Path(__file__).parent.parent / "charmcraft.yaml"
    assert CharmcraftProject.unmarshal(yaml.safe_load(file.read_text())).name == "k8sd"
