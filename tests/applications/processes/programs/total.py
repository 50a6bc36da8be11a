"""Adds 10 to a total for each request. It may do so wrongly after a restart, or repair that late."""

import os
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

TOTAL = Path("total.txt")


def add(amount):
    total = int(TOTAL.read_text()) if TOTAL.exists() else 0
    Path("draft").write_text(f"{total + amount}\n")
    os.rename("draft", TOTAL)


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        add(10)
        self.send_response(204)
        self.end_headers()


if TOTAL.exists() and os.environ["WAY"] != "right":
    add(-3)
    if os.environ["WAY"] == "repaired":
        threading.Timer(600, add, [3]).start()
HTTPServer(("0.0.0.0", 8000), Api).serve_forever(60)
