"""A set of ConfigMaps or of scheduled Pods, through the API server of this client's own node."""

import http.client
import json
import os
import ssl
import time
from typing import Any

from aftermath_client import Fail, serve

OBJECTS = os.environ["OBJECTS"]
PATH = f"/api/v1/namespaces/default/{OBJECTS}"
HEADERS = {"Authorization": f"Bearer {os.environ['TOKEN']}", "Content-Type": "application/json"}
TIMEOUT = 0.25
SCHEDULED_WITHIN = 2.0
LISTED_WITHIN = 4.0

trust = ssl.create_default_context(cafile=f"{os.environ['RUN']}/cert.pem")
server = http.client.HTTPSConnection(os.environ["NODE"], 6443, timeout=TIMEOUT, context=trust)


def connect() -> None:
    if server.sock is None:
        try:
            server.connect()
        except OSError as error:
            server.close()
            raise Fail(error) from error


def request(method: str, path: str, body: object = None, timeout: float = TIMEOUT) -> Any:
    """Every error is unknown: etcd may still commit a request that the API server gave up on."""
    server.sock.settimeout(timeout)
    server.request(method, path, None if body is None else json.dumps(body).encode(), HEADERS)
    response = server.getresponse()
    text = response.read().decode()
    if response.status not in (200, 201):
        raise RuntimeError(f"{response.status}: {text}")
    return json.loads(text)


def add_config_map(value: int) -> None:
    connect()
    request("POST", PATH, {"metadata": {"name": str(value)}})


def add_pod(value: int) -> None:
    """Returns when the Pod is bound to a node, which only a leading scheduler does."""
    connect()
    spec = {"containers": [{"name": "main", "image": "never-pulled"}]}
    pod = request("POST", PATH, {"metadata": {"name": str(value)}, "spec": spec})
    deadline = time.monotonic() + SCHEDULED_WITHIN
    while "nodeName" not in pod["spec"]:
        if time.monotonic() > deadline:
            raise TimeoutError("the Pod is not scheduled yet")
        time.sleep(0.05)
        pod = request("GET", f"{PATH}/{value}")


def final(_: None) -> list[int]:
    """A list without a resourceVersion is a quorum read. A Pod counts only with its binding."""
    connect()
    query = "?fieldSelector=spec.nodeName!=" if OBJECTS == "pods" else ""
    items = request("GET", PATH + query, timeout=LISTED_WITHIN)["items"]
    return [int(item["metadata"]["name"]) for item in items]


serve(add={"configmaps": add_config_map, "pods": add_pod}[OBJECTS], final=final, reset=server.close)
