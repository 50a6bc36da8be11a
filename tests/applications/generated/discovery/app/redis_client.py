"""Just enough Redis, for the shop and the tampering tool. Each call has its own connection."""

import io
import os
import socket


def redis(*words: str | int | bytes) -> bytes | int | list | None:
    """Returns the reply. Raises `OSError` if that is an error, or if it does not come."""
    request = b"*%d\r\n" % len(words)
    for word in words:
        data = word if isinstance(word, bytes) else str(word).encode()
        request += b"$%d\r\n%s\r\n" % (len(data), data)
    # A host name in bytes saves the import of the IDNA codec.
    address = (os.environb[b"REDIS_HOST"], int(os.environ["REDIS_PORT"]))
    with socket.create_connection(address) as peer, peer.makefile("rb") as stream:
        peer.sendall(request)
        return read_reply(stream)


def read_reply(stream: io.BufferedReader) -> bytes | int | list | None:
    line = stream.readline().rstrip()
    kind, rest = line[:1], line[1:]
    if kind == b"+":
        return rest
    if kind == b":":
        return int(rest)
    if kind == b"*":
        return [read_reply(stream) for _ in range(int(rest))]
    if kind == b"$":
        return None if int(rest) < 0 else stream.read(int(rest) + 2)[:-2]
    raise OSError(f"Redis has answered {line!r}")
