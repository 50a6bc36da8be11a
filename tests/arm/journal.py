"""As tests/images/journal.go: appends the body of each request to the file $JOURNAL."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        with open(os.environ["JOURNAL"], "ab") as journal:
            journal.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
        self.send_response(200)
        self.end_headers()


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
