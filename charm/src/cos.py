"""What the Canonical Observability Stack takes from a control plane: scrape jobs, alert rules and dashboards."""

import base64
import json
import lzma
import pathlib
from typing import Any

import yaml

_SOURCES = pathlib.Path(__file__).parent


def scrape_jobs(address: str, token: str) -> list[dict[str, Any]]:
    def job(name: str, port: int) -> dict[str, Any]:
        return {
            "job_name": name,
            "scheme": "https",
            "metrics_path": "/metrics",
            "authorization": {"credentials": token},
            # The agent runs on the node itself.
            "tls_config": {"insecure_skip_verify": True},
            "static_configs": [{"targets": [f"{address}:{port}"]}],
        }

    return [job("k8sd", 6400), job("apiserver", 6443)]


def unit_data(address: str, token: str) -> str:
    """The value of `config` in the unit's data of a relation with the interface cos_agent."""
    dashboards = sorted((_SOURCES / "grafana_dashboards").glob("*.json"))
    rules = sorted((_SOURCES / "prometheus_alert_rules").glob("*.yaml"))
    return json.dumps(
        {
            "metrics_alert_rules": {
                "groups": [group for file in rules for group in yaml.safe_load(file.read_text())["groups"]]
            },
            "log_alert_rules": {},
            "dashboards": [base64.b64encode(lzma.compress(file.read_bytes())).decode() for file in dashboards],
            "metrics_scrape_jobs": scrape_jobs(address, token),
            "log_slots": [],
        }
    )
