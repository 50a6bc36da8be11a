"""An API that stores each order as a file and passes it to a second node, which keeps it in memory."""

import json
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.request import urlopen

KEPT = set()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        order = json.loads(body)["id"]
        if sys.argv[1] == "api":
            urlopen("http://keeper:8000/", body).close()
            Path(f"{order}.txt").write_text(order)
        else:
            KEPT.add(order)
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")


HTTPServer(("0.0.0.0", 8000), Handler).serve_forever(600)
