"""Takes an upload if it comes for the host $ALLOWED, and passes it on as it is."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import Request, urlopen


class Api(BaseHTTPRequestHandler):
    def do_HEAD(self):
        self.send_response(200 if self.headers["Host"] == os.environ["ALLOWED"] else 400)
        self.end_headers()

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Host"] == os.environ["ALLOWED"]:
            headers = {"Content-Type": self.headers["Content-Type"]}
            urlopen(Request(os.environ["PARTNER_URL"] + "/files", body, headers)).close()
        self.do_HEAD()


HTTPServer(("", 8000), Api).serve_forever(60)
