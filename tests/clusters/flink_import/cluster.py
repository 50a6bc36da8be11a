"""A Flink cluster on the loopback interface, with one job of Jobs.java."""

import json
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
FLINK = HERE.parents[2] / "scenarios/clusters/.tools/flink"
LIBRARIES = f"{FLINK}/lib/*:{FLINK}/sql/*"
# The configuration and the name of a sink contain it. No file of the import may.
SECRET = "hunter2"
# Flink's start scripts would compute the sizes of memory, in another JVM.
CONFIG = """\
jobmanager.rpc.address: 127.0.0.1
jobmanager.bind-host: 127.0.0.1
jobmanager.rpc.port: {rpc_port}
rest.address: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.port: {rest_port}
taskmanager.host: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
io.tmp.dirs: {folder}/tmp
web.tmpdir: {folder}/tmp
execution.checkpointing.dir: file://{folder}/checkpoints
heartbeat.interval: 1s
heartbeat.timeout: 10s
restart-strategy.type: fixed-delay
restart-strategy.fixed-delay.delay: 2s
restart-strategy.fixed-delay.attempts: 1000
shop.database.url: postgresql://shop:{secret}@db/orders
taskmanager.cpu.cores: 1
taskmanager.memory.framework.heap.size: 128m
taskmanager.memory.framework.off-heap.size: 128m
taskmanager.memory.task.heap.size: 896m
taskmanager.memory.task.off-heap.size: 0
taskmanager.memory.managed.size: 0
taskmanager.memory.network.min: 16m
taskmanager.memory.network.max: 16m
taskmanager.memory.jvm-metaspace.size: 256m
taskmanager.memory.jvm-overhead.min: 192m
taskmanager.memory.jvm-overhead.max: 192m
"""
JVM_OPTIONS = [
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-XX:-UsePerfData",
    "-XX:+UnlockDiagnosticVMOptions",
    "-XX:-BytecodeVerificationRemote",
    "--add-opens=java.base/java.lang=ALL-UNNAMED",
    "--add-opens=java.base/java.util=ALL-UNNAMED",
    "-Dorg.slf4j.simpleLogger.showDateTime=true",
    "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
]


def compile_jobs(classes: Path) -> None:
    """Flink's jars name classes and paths that they lack, which says nothing about the jobs."""
    options = ["-Xlint:all,-classfile,-path", "-Werror", "-proc:none", "-cp", LIBRARIES]
    subprocess.run(["javac", *options, "-d", classes, HERE / "Jobs.java"], check=True)


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


class Cluster:
    def __init__(self, folder: Path, classes: Path) -> None:
        self.folder = folder
        self.classes = classes
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.started_workers = 0
        rest_port = free_port()
        self.url = f"http://127.0.0.1:{rest_port}"
        (folder / "tmp").mkdir(parents=True)
        config = CONFIG.format(
            folder=folder, rest_port=rest_port, rpc_port=free_port(), secret=SECRET
        )
        (folder / "config.yaml").write_text(config)

    def start_job(self, job: str) -> None:
        main = "org.apache.flink.container.entrypoint.StandaloneApplicationClusterEntryPoint"
        self.start("jobmanager", "256m", main, ["--job-classname", "Jobs", job, str(self.folder)])

    def start_worker(self) -> None:
        self.started_workers += 1
        name = f"worker-{self.started_workers}"
        main = "org.apache.flink.runtime.taskexecutor.TaskManagerRunner"
        self.start(name, "1g", main, ["-D", f"taskmanager.resource-id={name}"])

    def start(self, name: str, heap: str, main: str, arguments: list[str]) -> None:
        classpath = f"{self.classes}:{LIBRARIES}:/usr/share/java/slf4j-simple.jar"
        java = [
            "java",
            f"-Xms{heap}",
            f"-Xmx{heap}",
            f"-Djava.io.tmpdir={self.folder}/tmp",
            *JVM_OPTIONS,
        ]
        command = [*java, "-cp", classpath, main, "--configDir", str(self.folder), *arguments]
        with (self.folder / f"{name}.log").open("wb") as log:
            self.processes[name] = subprocess.Popen(
                command, stdout=log, stderr=log, cwd=self.folder
            )

    def kill(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def stop(self) -> None:
        for name in list(self.processes):
            self.kill(name)

    def get(self, path: str) -> Any:
        without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with without_proxy.open(f"{self.url}/{path}", timeout=30) as response:
            return json.load(response)

    def wait_for(self, what: str, probe: Callable[[], Any], pause: float = 0.25) -> Any:
        """Returns the first true result of the probe. A JobManager that is starting refuses requests."""
        deadline = time.monotonic() + 300
        while time.monotonic() < deadline:
            for name, process in self.processes.items():
                if process.poll() is not None:
                    raise RuntimeError(f"{name} has exited; see {self.folder}/{name}.log")
            try:
                if result := probe():
                    return result
            except OSError:
                pass
            time.sleep(pause)
        raise RuntimeError(f"waited 300 s for {what}; see the logs in {self.folder}")
