"""k8sd on this machine: its API, its package and the files that users of k8sd write."""

import http.client
import json
import pathlib
import socket
import subprocess
import tarfile
import tempfile
from typing import Any

# Tests put another directory before the paths of k8sd.
ROOT = pathlib.Path("/")
COMMON = "var/snap/k8s/common"


class K8sdError(Exception):
    """An error that k8sd answered."""

    def __init__(self, answer: dict[str, Any]) -> None:
        super().__init__(answer["error"])
        self.code = answer["error_code"]


class _Connection(http.client.HTTPConnection):
    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(str(ROOT / COMMON / "var/lib/k8sd/state/control.socket"))


def call(method: str, path: str, body: object = None) -> dict[str, Any]:
    """Calls k8sd and waits for the end of the operation."""
    connection = _Connection("localhost", timeout=900)
    connection.request(method, f"/1.0/{path}", None if body is None else json.dumps(body))
    answer = json.loads(connection.getresponse().read())
    if answer["type"] == "error":
        raise K8sdError(answer)
    metadata: dict[str, Any] = answer["metadata"]
    return metadata


def status() -> dict[str, Any] | None:
    """The cluster as this node sees it, or None before it has one."""
    try:
        cluster: dict[str, Any] = call("GET", "k8sd/status")["status"]
        return cluster
    except K8sdError as error:
        if error.code == 503:
            return None
        raise


def is_installed() -> bool:
    return (ROOT / COMMON / "var/lib/k8sd/state/control.socket").exists()


def install(archive: pathlib.Path) -> None:
    """Installs or upgrades k8sd. The archive has one directory, with install.sh in it."""
    with tempfile.TemporaryDirectory() as directory, tarfile.open(archive) as package:
        package.extractall(directory, filter="tar")
        (script,) = pathlib.Path(directory).glob("*/install.sh")
        subprocess.run([script], check=True)


def uninstall() -> None:
    """Removes k8sd and its data."""
    subprocess.run([ROOT / "snap/k8s/current/uninstall.sh", "--yes"], check=True)


def write_if_changed(path: str, content: str) -> None:
    """Writes a file that only root can read. k8sd and containerd notice the change themselves."""
    file = ROOT / path
    if file.exists() and file.read_text() == content:
        return
    file.parent.mkdir(parents=True, exist_ok=True)
    new = file.with_name(f".{file.name}.new")
    new.touch(mode=0o600)
    new.write_text(content)
    new.replace(file)
