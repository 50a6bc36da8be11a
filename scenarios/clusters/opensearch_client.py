"""Indexes documents through the client's own node. Every error leaves the outcome unknown."""

import json
import os
from http.client import HTTPConnection, HTTPException
from typing import Any

from aftermath_client import serve

node = HTTPConnection(os.environ["NODE"], 9200, timeout=2)


def post(path: str, body: object = None) -> Any:
    text = None if body is None else json.dumps(body)
    node.request("POST", f"/items/{path}", text, {"Content-Type": "application/json"})
    response = node.getresponse()
    answer = json.load(response)
    if response.status >= 300:
        raise HTTPException(answer)
    return answer


def add(value: int) -> None:
    post(f"_doc/{value}?timeout=1s", {"value": value})


def final(_: None) -> list[int]:
    # A search sees only what has been refreshed, and by default hides that a shard did not answer.
    if (shards := post("_refresh")["_shards"])["failed"] or not shards["successful"]:
        raise HTTPException(f"the refresh failed: {shards}")
    search = "_search?preference=_primary&allow_partial_search_results=false"
    hits = post(search, {"size": 10_000, "track_total_hits": True})["hits"]
    if hits["total"]["value"] > len(hits["hits"]):
        raise HTTPException("one search returns at most 10,000 documents: shorten the run")
    return [hit["_source"]["value"] for hit in hits["hits"]]


serve(add=add, final=final, reset=node.close)
