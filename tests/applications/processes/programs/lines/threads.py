"""Charges an order without an idempotency key, and then stores it. Another thread only waits."""

import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import urlopen


def charge(line):
    urlopen("http://bank/charges", line.encode(), timeout=5).read()  # the charge


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        line = json.dumps({"id": order["id"]}) + "\n"
        with open("orders.jsonl", "ab", buffering=0) as orders:
            charge(line)
            orders.write(line.encode())  # the write
        self.send_response(204)
        self.end_headers()


def tick():
    while True:
        time.sleep(0.1)


threading.Thread(target=tick).start()
ThreadingHTTPServer(("", 8000), Api).serve_forever(60)
