"""Exports each order as a gzip file, unless that file exists already.

With DESIGN = "in place", a crash leaves half a file, which the retry takes for a whole one.
"""

import gzip
import json
import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path


def write(path, content):
    with path.open("wb", buffering=0) as file:
        file.write(content[:20])
        file.write(content[20:])


def export(order):
    path = Path("out", f"{order}.csv.gz")
    if path.exists():
        return
    content = gzip.compress(f"id,state\n{order},paid\n".encode(), mtime=0)
    if os.environ["DESIGN"] == "in place":
        write(path, content)
    else:
        hidden = Path("out", ".unfinished")
        write(hidden, content)
        hidden.rename(path)


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        export(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["id"])
        self.send_response(204)
        self.end_headers()


Path("out").mkdir(exist_ok=True)
HTTPServer(("0.0.0.0", 8000), Api).serve_forever()
