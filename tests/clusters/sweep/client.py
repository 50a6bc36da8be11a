"""Adds orders to the queue, and reads the rows that the worker has made of them."""

import json
import sys

from resp import Redis

redis = Redis()
print(json.dumps({"protocol": 1}), flush=True)
for line in sys.stdin:
    request = json.loads(line)
    response = {"id": request.get("id"), "type": "ok"}
    if request["f"] == "add":
        redis.call("RPUSH", "orders", request["value"])
    else:
        response["pending"] = redis.call("LLEN", "orders") + redis.call("LLEN", "taken")
        response["value"] = redis.call("LRANGE", "payments", 0, -1) + redis.call("SMEMBERS", "paid")
    print(json.dumps(response), flush=True)
