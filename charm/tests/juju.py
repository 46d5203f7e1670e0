"""What Juju does for two applications of this charm: relation data, secrets, settings and the leader."""

import dataclasses
import pathlib

import k8sd
from ops import testing

from charm import K8sdCharm

# A relation's ID, and its endpoint on each side.
PEERS = {"k8s": 1, "workers": 2}
BETWEEN = 3
ENDPOINTS = {"k8s": "workers", "workers": "control-plane"}
OTHER = {"k8s": "workers", "workers": "k8s"}


@dataclasses.dataclass
class Machine:
    root: str
    address: str


class Model:
    def __init__(self, machines: dict[str, Machine]):
        """Takes the machine of each unit: "k8s/0"."""
        self.machines = machines
        self.units: set[str] = set()
        self.leader = "k8s/0"
        self.related = False
        self.config: dict[str, dict] = {"k8s": {}, "workers": {"role": "worker"}}
        self.data: dict[tuple[int, str], dict] = {}
        self.secrets: dict[str, testing.Secret] = {}
        self.stored: dict[str, frozenset] = {}
        # Relations with other charms.
        self.extra: list[testing.Relation] = []

    def add(self, *units: str):
        for unit in units:
            self.units.add(unit)
            self.run(unit, "start")

    def relate(self):
        self.related = True
        self.settle()

    def settle(self):
        """Every unit sees what the others have written."""
        for _ in range(2):
            for unit in sorted(self.units, key=lambda unit: unit != self.leader):
                self.run(unit, "update_status")

    def remove(self, unit: str):
        """The other units learn that it goes, then it ends."""
        self.units.remove(unit)
        self.run(unit, "remove")
        if unit == self.leader:
            self.leader = min(other for other in self.units if other.startswith("k8s/"))
        self._depart(unit)

    def break_relation(self):
        """Removes the relation between the applications."""
        workers = [unit for unit in sorted(self.units) if unit.startswith("workers/")]
        self.related = False
        for unit in workers:
            self.run(unit, "relation_broken", with_workers=True)
        self.data = {key: bag for key, bag in self.data.items() if key[0] != BETWEEN}
        self.run(self.leader, "update_status")

    def _depart(self, unit: str):
        app = unit.split("/")[0]
        self.data.pop((PEERS[app], unit), None)
        self.data.pop((BETWEEN, unit), None)
        self.run(self.leader, "update_status")

    def run(self, unit: str, event: str, with_workers: bool = False, **state) -> testing.State:
        app, number = unit.split("/")
        machine = self.machines[unit]
        k8sd.ROOT = pathlib.Path(machine.root)
        peers = testing.PeerRelation(
            "cluster",
            id=PEERS[app],
            local_app_data=self._bag(PEERS[app], app),
            local_unit_data=self._bag(PEERS[app], unit),
            peers_data=self._others(PEERS[app], app, unit),
        )
        relations = [peers, *self.extra]
        between = testing.Relation(
            ENDPOINTS[app],
            id=BETWEEN,
            remote_app_name=OTHER[app],
            local_app_data=self._bag(BETWEEN, app),
            local_unit_data=self._bag(BETWEEN, unit),
            remote_app_data=self._bag(BETWEEN, OTHER[app]),
            remote_units_data=self._others(BETWEEN, OTHER[app], unit),
        )
        if self.related or with_workers:
            relations.append(between)
        # Nodes of one machine have ports of their own.
        address = testing.BindAddress([testing.Address(machine.address.partition(":")[0])])
        binding = testing.Network("cluster", bind_addresses=[address], ingress_addresses=[machine.address])
        context = testing.Context(K8sdCharm, app_name=app, unit_id=int(number))
        made = context.on.relation_broken(between) if event == "relation_broken" else getattr(context.on, event)()
        owner = "app" if app == "k8s" else None
        before = testing.State(
            leader=unit == self.leader or app == "workers" and number == "0",
            config=self.config[app],
            relations=relations,
            networks={binding},
            secrets={dataclasses.replace(secret, owner=owner) for secret in self.secrets.values()},
            stored_states=self.stored.get(unit, frozenset()),
            **state,
        )
        out = self._repeat(lambda: context.run(made, before))
        self.stored[unit] = out.stored_states
        if app == "k8s":
            self.secrets = {secret.id: secret for secret in out.secrets}
        for relation in out.relations:
            if relation.id in (PEERS[app], BETWEEN):
                self.data[relation.id, app] = dict(relation.local_app_data)
                self.data[relation.id, unit] = dict(relation.local_unit_data)
        return out

    @staticmethod
    def _repeat(run):
        """Juju repeats an event whose handler has failed."""
        for left in (2, 1, 0):
            try:
                return run()
            except Exception as error:
                if left == 0:
                    raise
                print(f"repeated after: {error}")

    def _bag(self, relation: int, owner: str) -> dict:
        return dict(self.data.get((relation, owner), {}))

    def _others(self, relation: int, app: str, unit: str) -> dict[int, dict]:
        return {
            int(other.split("/")[1]): self._bag(relation, other)
            for other in self.units
            if other.startswith(f"{app}/") and other != unit
        }
