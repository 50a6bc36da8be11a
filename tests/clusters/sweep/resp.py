"""A client of Redis that starts fast, because a sweep starts it in every run."""

import socket


class Redis:
    def __init__(self):
        self.stream = socket.create_connection(("queue1", 6379)).makefile("rwb")

    def call(self, *words):
        parts = [f"${len(str(word))}\r\n{word}\r\n" for word in words]
        self.stream.write(f"*{len(words)}\r\n{''.join(parts)}".encode())
        self.stream.flush()
        return self.read()

    def read(self):
        line = self.stream.readline().decode()
        kind, text = line[0], line[1:-2]
        if text == "-1":
            return None
        if kind == "*":
            return [self.read() for _ in range(int(text))]
        if kind == "$":
            text = self.stream.readline().decode()[:-2]
        return int(text)
