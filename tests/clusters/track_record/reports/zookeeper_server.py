"""Starts ZooKeeper servers, and speaks just enough of their protocol to create and list znodes."""

import socket
import struct
from collections.abc import Sequence
from pathlib import Path
from typing import Self

from experiment import Trial, require, wait_until
from process import Process

LIBRARIES = "the folder with the jars of ZooKeeper and its dependencies"
# The codes of ZooDefs.OpCode.
CREATE, GET_CHILDREN = 1, 8
# The longest timeout that a server grants with a tick of 2 s.
SESSION_TIMEOUT_MS = 40_000


def integer(value: int) -> bytes:
    return struct.pack(">i", value)


def sized(data: bytes) -> bytes:
    return integer(len(data)) + data


class Session:
    """A session that is never closed, so it adds no transaction until it expires."""

    def __init__(self, port: int) -> None:
        self.connection = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.replies = self.connection.makefile("rb")
        self.xid = 0
        # The protocol's version, the last zxid, the timeout, the session's id and its password.
        greeting = integer(0) + bytes(8) + integer(SESSION_TIMEOUT_MS) + bytes(8) + sized(bytes(16))
        self.connection.sendall(sized(greeting + b"\0"))
        self.receive()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.replies.close()
        self.connection.close()

    def receive(self) -> bytes:
        size = self.replies.read(4)
        require(len(size) == 4, "the server closed the client's connection")
        return self.replies.read(int.from_bytes(size))

    def send(self, operation: int, path: str, body: bytes) -> None:
        self.xid += 1
        header = integer(self.xid) + integer(operation)
        self.connection.sendall(sized(header + sized(path.encode()) + body))

    def result(self) -> bytes:
        reply = self.receive()
        _xid, _zxid, error = struct.unpack_from(">iqi", reply)
        require(error == 0, f"the server answered with error {error}")
        return reply[16:]

    def begin_create(self, path: str) -> None:
        """Asks for a persistent znode, and does not wait for the answer."""
        open_to_all = integer(1) + integer(31) + sized(b"world") + sized(b"anyone")
        self.send(CREATE, path, sized(b"") + open_to_all + integer(0))

    def create(self, path: str) -> None:
        self.begin_create(path)
        self.result()

    def znodes(self) -> list[str]:
        """Returns the children of the root, except ZooKeeper's own."""
        self.send(GET_CHILDREN, "/", b"\0")
        rest = self.result()[4:]
        names = []
        while rest:
            end = 4 + int.from_bytes(rest[:4])
            names.append("/" + rest[4:end].decode())
            rest = rest[end:]
        return sorted(name for name in names if name != "/zookeeper")


class Server:
    """Server `number` of `count`, with the timeouts of zoo_sample.cfg. One server runs standalone."""

    process: Process

    def __init__(self, trial: Trial, number: int, count: int, parent: Path | None = None) -> None:
        self.trial = trial
        self.name = f"server{number}"
        self.port = 2180 + number
        data = (parent or trial.folder) / self.name
        data.mkdir()
        (data / "myid").write_text(f"{number}\n")
        self.files = data / "version-2"
        settings = [
            "tickTime=2000",
            "initLimit=10",
            "syncLimit=5",
            f"dataDir={data}",
            f"clientPort={self.port}",
            "admin.enableServer=false",
        ]
        if count > 1:
            settings += [f"server.{n}=127.0.0.1:{2880 + n}:{3880 + n}" for n in range(1, count + 1)]
        self.configuration = trial.folder / f"{self.name}.cfg"
        self.configuration.write_text("\n".join(settings) + "\n")

    def start(self, fault: Sequence[str] = ()) -> None:
        # These options only make the JVM cheaper to start, and keep it from leaving files in /tmp.
        java = ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]
        java += ["-cp", f"{self.trial.options.server}/*"]
        java += ["org.apache.zookeeper.server.quorum.QuorumPeerMain", str(self.configuration)]
        self.process = Process(self.trial, self.name, java, fault)

    def status(self, field: str) -> str | None:
        """Returns a field of the answer to `srvr`, or None if the server does not serve."""
        try:
            with socket.create_connection(("127.0.0.1", self.port), timeout=5) as connection:
                connection.sendall(b"srvr")
                with connection.makefile() as answer:
                    fields = dict(line.strip().partition(": ")[::2] for line in answer)
        except OSError:
            return None
        return fields.get(field)

    def comes_up(self) -> bool:
        """Waits until the server serves or exits, and returns whether it serves."""
        event = f"{self.name} served or exited"
        wait_until(lambda: self.process.exited() or self.status("Mode"), event, every_s=0.2)
        return not self.process.exited()

    def await_serving(self) -> None:
        self.comes_up()
        self.process.require_running()

    def refuses_to_start(self, error: str) -> bool:
        """Starts the server, and returns whether it exits with that error instead of serving.

        It gets a second start, in case the first has repaired something.
        """
        for _ in range(2):
            self.start()
            if self.comes_up():
                return False
            if not self.process.lines(error):
                # An exit for any other reason is not the bug in question.
                self.process.require_running()
        self.trial.say(f"Each of two starts ends with status {self.process.child.returncode} and:")
        self.trial.say("  " + self.process.lines(error)[0].split(" - ", maxsplit=1)[-1])
        return True

    def session(self) -> Session:
        return Session(self.port)

    def has_logged(self, path: str) -> bool:
        """Returns whether a znode's path is near the start of a log. The rest is padding."""
        for log in self.files.glob("log.*"):
            with log.open("rb") as file:
                if path.encode() in file.read(65536):
                    return True
        return False


def start_all(servers: Sequence[Server]) -> None:
    for server in servers:
        server.start()
    for server in servers:
        server.await_serving()


def crash_with_uncommitted_write(trial: Trial) -> tuple[Server, list[Server]]:
    """Leaves three stopped servers with /committed, of which only the leader has logged /uncommitted.

    Returns that leader and its followers.
    """
    servers = [Server(trial, number, 3) for number in (1, 2, 3)]
    start_all(servers)
    followers = [server for server in servers if server.status("Mode") == "follower"]
    require(len(followers) == 2, "the ensemble does not have two followers")
    (leader,) = (server for server in servers if server not in followers)

    with leader.session() as session:
        session.create("/committed")
        wait_until(lambda: all(s.has_logged("/committed") for s in servers), "all had logged a write")
        # A paused follower keeps its connection, so the leader goes on leading for a while.
        for follower in followers:
            follower.process.pause()
        session.begin_create("/uncommitted")
        wait_until(lambda: leader.has_logged("/uncommitted"), "the leader had logged a write")
    for server in servers:
        server.process.kill()
    trial.say(f"All servers are killed. Only the leader, {leader.name}, has logged /uncommitted.")
    return leader, followers
