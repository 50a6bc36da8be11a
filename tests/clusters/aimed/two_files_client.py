"""Sends each operation to two_files.py over a connection of its own."""

import json
import os
import socket

from aftermath_client import Fail, serve


def ask(request):
    try:
        link = socket.create_connection((os.environ["NODE_IP"], 7000), 0.25)
    except OSError as error:
        raise Fail(error) from error
    with link:
        link.sendall(str(request).encode())
        return json.loads(link.makefile().read())


serve(add=ask, final=lambda _: ask("final"))
