"""Proxies and registries of containerd, as k8sd's manual describes them."""

import base64
import json
import shutil
from collections.abc import Container, Mapping
from urllib.parse import urlsplit

import k8sd

_HOSTS = "etc/containerd/hosts.d"
_MARK = "# Written by the charm."
_KEYS = {"url", "host", "username", "password", "ca", "skip-verify", "override-path"}


def proxy_environment(config: Mapping[str, object]) -> str:
    names = {"http-proxy": "HTTP_PROXY", "https-proxy": "HTTPS_PROXY", "no-proxy": "NO_PROXY"}
    return "".join(f"{name}={config[option]}\n" for option, name in names.items() if config[option])


def registry_files(text: str) -> dict[str, str]:
    """The files of a list of registries by their path. Raises ValueError with the reason when it is wrong."""
    registries = json.loads(text)
    if not isinstance(registries, list) or not all(isinstance(registry, dict) for registry in registries):
        raise ValueError("it is not a list of objects")
    files = {}
    for registry in registries:
        if unknown := registry.keys() - _KEYS:
            raise ValueError(f"unknown key {min(unknown)}")
        url = urlsplit(registry.get("url", ""))
        if url.scheme not in ("http", "https") or not url.netloc:
            raise ValueError("each registry needs a url")
        directory = f"{_HOSTS}/{registry.get('host', url.netloc)}"
        # A JSON string is a TOML string too.
        lines = [_MARK, f"[host.{json.dumps(registry['url'])}]", 'capabilities = ["pull", "resolve"]']
        if "ca" in registry:
            files[f"{directory}/ca.crt"] = registry["ca"]
            lines.append(f'ca = "/{directory}/ca.crt"')
        if registry.get("skip-verify"):
            lines.append("skip_verify = true")
        if registry.get("override-path"):
            lines.append("override_path = true")
        if "username" in registry:
            user = f"{registry['username']}:{registry.get('password', '')}"
            lines.append(f"[host.{json.dumps(registry['url'])}.header]")
            lines.append(f'Authorization = "Basic {base64.b64encode(user.encode()).decode()}"')
        files[f"{directory}/hosts.toml"] = "\n".join(lines) + "\n"
    return files


def apply(config: Mapping[str, object]) -> None:
    environment = f"{k8sd.COMMON}/args/containerd-env"
    proxies = proxy_environment(config)
    # A file that the charm did not write stays, as long as no proxy is configured.
    if proxies or _MARK in _text(environment):
        k8sd.write_if_changed(environment, f"{_MARK}\n{proxies}")
    files = registry_files(str(config["registries"]))
    for path, content in files.items():
        k8sd.write_if_changed(path, content)
    remove_registries(keep=files)


def remove_registries(keep: Container[str] = ()) -> None:
    """Deletes the registries that the charm wrote, which may have passwords."""
    for file in (k8sd.ROOT / _HOSTS).glob("*/hosts.toml"):
        if str(file.relative_to(k8sd.ROOT)) not in keep and file.read_text().startswith(_MARK):
            shutil.rmtree(file.parent)


def _text(path: str) -> str:
    file = k8sd.ROOT / path
    return file.read_text() if file.exists() else ""
