"""A set in Consul's key-value store, through the HTTP API of this client's own server."""

import http.client
import json
import os
from typing import Any

from aftermath_client import Fail, serve

READS = os.environ["READS"]
server = http.client.HTTPConnection(os.environ["NODE_IP"], 8500, timeout=0.5)


def request(method: str, path: str) -> Any:
    """Returns the body of the response, or None if there is no such key."""
    if server.sock is None:
        try:
            server.connect()
        except OSError as error:
            raise Fail(error) from error
    # From here on every error is unknown: Consul may still commit a request that timed out.
    server.request(method, f"/v1/kv/set/{path}")
    response = server.getresponse()
    body = response.read()
    if response.status == http.HTTPStatus.NOT_FOUND:
        return None
    if response.status != http.HTTPStatus.OK:
        raise RuntimeError(body.decode())
    return json.loads(body)


def add(value: int) -> None:
    if request("PUT", str(value)) is not True:
        raise RuntimeError("Consul did not confirm the write")


def has(value: int) -> bool:
    return request("GET", f"{value}?{READS}") is not None


def final(_: None) -> list[int]:
    keys = request("GET", "?keys&consistent") or []
    return [int(key.removeprefix("set/")) for key in keys]


serve(add=add, has=has, final=final, reset=server.close)
