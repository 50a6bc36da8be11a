"""Gives the same configuration files to `aftermath init` and to the engines' own loaders, and fails
if one refuses what the other accepts, or if they take different values.

    compare.py AFTERMATH OUT

The files are the samples in tests/cli/engine_config and the settings of the recipes. It needs a JDK
and Maven, and keeps the libraries in scenarios/clusters/.tools/loaders.
"""

import re
import shutil
import subprocess
import sys
import textwrap
import tomllib
from collections import Counter, defaultdict
from dataclasses import dataclass
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[3]
TOOLS = HERE.parents[1] / ".tools"

# Each version of Flink, with the names of the files that it reads.
FLINK = {
    "1.16.3": ["flink-conf.yaml"],
    "1.18.1": ["flink-conf.yaml"],
    "1.19.1": ["flink-conf.yaml", "config.yaml"],
    "1.20.1": ["flink-conf.yaml", "config.yaml"],
    "2.3.0": ["config.yaml"],
}
KAFKA = "4.4.0"
STREAMS_FILES = ["streams.properties", "application.yml", "application.properties"]

UNITS_MS = {"ms": 1, "s": 1_000, "m": 60_000, "h": 3_600_000}
ATTEMPTS_MAX = 1_000_000
QUICK_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]

# What a loader has printed for a file, and the values that are compared.
Loaded = dict[str, str]
Values = dict[str, Any]


@dataclass
class Sample:
    about: str
    file: str
    text: str


@dataclass
class Translation:
    """`scenario` is empty if `init` has refused the file, or has warned that the engine will."""

    scenario: dict[str, Any]
    account: str


def samples(engine: str) -> list[Sample]:
    listed = tomllib.loads((ROOT / f"tests/cli/engine_config/{engine}.toml").read_text())["sample"]
    found = [Sample(sample["about"], sample["file"], sample["text"] + "\n") for sample in listed]
    name = "config.yaml" if engine == "flink" else "streams.properties"
    for path in sorted((HERE.parent / "settings").glob("*" + Path(name).suffix)):
        found.append(Sample(path.name, name, path.read_text()))
    return found


def libraries(profile: str, version: str) -> str:
    """Fetches them, and returns their class path. The copy of pom.xml marks a complete folder."""
    folder = TOOLS / "loaders" / f"{profile}-{version}"
    pom = HERE / "pom.xml"
    copy = folder / "pom.xml"
    if not copy.exists() or copy.read_text() != pom.read_text():
        shutil.rmtree(folder, ignore_errors=True)
        command = ["mvn", "--batch-mode", "--quiet", "--strict-checksums", "--file", str(pom)]
        command += ["--activate-profiles", profile, f"-Dengine.version={version}"]
        command += [f"-Dmaven.repo.local={TOOLS}/maven", f"-DoutputDirectory={folder}/lib"]
        command += ["-DincludeScope=runtime", "validate"]
        command += ["org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"]
        subprocess.run(command, check=True)
        shutil.copy(pom, copy)
    return f"{folder}/lib/*"


def load(loader: str, class_path: str, files: list[Sample], out: Path) -> list[Loaded]:
    """Writes each file into a numbered folder of its own, and runs the loader on all of them."""
    folders = [out / str(index) for index in range(len(files))]
    for folder, sample in zip(folders, files, strict=True):
        folder.mkdir(parents=True)
        (folder / sample.file).write_text(sample.text)
    javac = ["javac", *(f"-J{option}" for option in QUICK_JVM), "-Xlint:all,-classfile,-path"]
    javac += ["-Werror", "-proc:none", "-cp", class_path, "-d", str(out), f"{HERE}/{loader}.java"]
    subprocess.run(javac, check=True)
    java = ["java", *QUICK_JVM, "-cp", f"{out}:{class_path}", loader, *map(str, folders)]
    with (out / "loader.log").open("w") as log:
        printed = subprocess.run(java, check=True, stdout=subprocess.PIPE, stderr=log, text=True)
    loaded: dict[str, Loaded] = defaultdict(dict)
    for line in printed.stdout.splitlines():
        folder_name, name, value = line.split("\t")
        loaded[folder_name][name] = value
    return [loaded[str(folder)] for folder in folders]


def translate(aftermath: str, engine: str, file: Path) -> Translation:
    out = file.with_name(file.name + ".out")
    command = [aftermath, "init", engine, "--from", str(file), "--out", str(out)]
    ran = subprocess.run(command, check=False, capture_output=True, text=True)
    if ran.returncode not in (0, 2):
        sys.exit(f"error: `init` failed on {file}:\n{ran.stderr}")
    account = " ".join(ran.stdout.split())
    if ran.returncode == 2 or re.search(r"(Flink|Streams|Spring)[ 0-9.]* refuses", account):
        return Translation({}, account)
    return Translation(tomllib.loads((out / f"{engine}.toml").read_text()), account)


def ms(duration: str) -> int:
    unit = duration.lstrip("0123456789")
    return int(duration.removesuffix(unit)) * UNITS_MS[unit]


def listed_ms(account: str, key: str) -> int:
    """A time that the scenario has only as a part of another, from the list of settings."""
    return ms(re.findall(rf"{re.escape(key)} = (\d+[a-z]+)", account)[0])


def flink_of_init(translation: Translation) -> Values:
    scenario = translation.scenario
    strategy = scenario["strategy"]
    restart = [strategy["restart"], strategy.get("restart_attempts")]
    for key in ["restart_delay", "restart_delay_max", "restart_window"]:
        restart.append(ms(strategy[key]) if key in strategy else None)
    return {
        "parallelism": scenario["pipeline"]["parallelism"]["count"],
        "tasks of a TaskManager": len(scenario["case"][1]["fault"][0]["pause"]["node"]),
        "interval": ms(scenario["timing"]["interval"]),
        "pause": ms(strategy.get("min_pause", "0s")),
        "barriers": strategy["barriers"],
        "timeout": ms(strategy["checkpoint_timeout"]),
        "tolerated failures": strategy["tolerated_failures"],
        "incremental": strategy["snapshots"] == "incremental",
        "local recovery": strategy["local_recovery"] == "yes",
        "buffer": ms(scenario["network"]["edges"]["count -> output"]["buffer"]),
        "heartbeat": ms(scenario["timing"]["heartbeat"]),
        "misses after a kill": scenario["timing"]["misses"],
        "misses in a pause": scenario["case"][1]["set"]["timing.misses"],
        "failover": strategy["failover"],
        "slot timeout": ms(strategy["slot_timeout"]),
        "restart": restart,
    }


def restart_of_loader(text: str) -> list[Any]:
    """The policy, its attempts, its delay, its longest delay and its window."""
    fields = {name: int(value) for name, value in re.findall(r"(\w+)=(\d+)", text)}
    if text.startswith("NoRestart"):
        return ["fixed-delay", 0, None, None, None]
    if text.startswith("FixedDelay"):
        attempts = min(fields["maxNumberRestartAttempts"], ATTEMPTS_MAX)
        return ["fixed-delay", attempts, fields["backoffTimeMS"], None, None]
    if text.startswith("FailureRate"):
        attempts = fields["maxFailuresPerInterval"]
        return ["failure-rate", attempts, fields["backoffTimeMS"], None, fields["failuresIntervalMS"]]
    return ["exponential-delay", None, fields["initialBackoffMS"], fields["maxBackoffMS"], None]


def flink_of_loader(loaded: Loaded) -> Values:
    checkpoints = {key.removeprefix("execution.checkpointing."): loaded[key] for key in loaded}
    barriers = "unaligned" if checkpoints["unaligned.enabled"] == "true" else "aligned"
    parallelism = int(loaded["parallelism.default"])
    misses = int(loaded["heartbeat.timeout"]) // int(loaded["heartbeat.interval"])
    # Without an interval, `init` assumes that the job's code sets one minute.
    interval = int(checkpoints.get("interval", UNITS_MS["m"]))
    # Without a backend in the file, `init` warns that the job's code has to choose RocksDB.
    is_on_heap = loaded.get("chosen backend") == "hashmap"
    return {
        "parallelism": parallelism,
        "tasks of a TaskManager": min(parallelism, int(loaded["taskmanager.numberOfTaskSlots"])),
        "interval": max(interval, int(checkpoints["min-pause"])),
        "pause": int(checkpoints["min-pause"]),
        "barriers": barriers if checkpoints["mode"] == "EXACTLY_ONCE" else "at-least-once",
        "timeout": int(checkpoints["timeout"]),
        "tolerated failures": int(checkpoints.get("tolerable-failed-checkpoints", 0)),
        "incremental": checkpoints["incremental"] == "true" and not is_on_heap,
        "local recovery": loaded["execution.state-recovery.from-local"] == "true",
        "buffer": int(loaded["execution.buffer-timeout.interval"]),
        "heartbeat": int(loaded["heartbeat.interval"]),
        "misses after a kill": min(misses, int(loaded["heartbeat.rpc-failure-threshold"])),
        "misses in a pause": misses,
        "failover": loaded["jobmanager.execution.failover-strategy"],
        "slot timeout": int(loaded["slot.request.timeout"]),
        "restart": restart_of_loader(loaded["restart-strategy"]),
    }


def streams_of_init(translation: Translation) -> Values:
    scenario = translation.scenario
    is_exact = scenario["sink"].get("kind") == "transactional"
    is_classic = "group.protocol = classic" in translation.account
    values: Values = {"exactly once": is_exact, "interval": ms(scenario["timing"]["interval"])}
    if is_classic:
        values["standby"] = "The standby is up to date" in translation.account
        values["heartbeat"] = ms(scenario["timing"]["heartbeat"])
        values["misses"] = scenario["timing"]["misses"]
    if is_exact:
        values["transaction timeout"] = listed_ms(translation.account, "transaction.timeout.ms")
    else:
        values["linger"] = ms(scenario["network"]["edges"]["count -> output"]["buffer"])
    return values


def streams_of_loader(loaded: Loaded) -> Values:
    is_exact = loaded["processing.guarantee"] == "exactly_once_v2"
    values: Values = {"exactly once": is_exact, "interval": int(loaded["commit.interval.ms"])}
    # Under the other protocol, the brokers decide these.
    if loaded["group.protocol"].lower() == "classic":
        values["standby"] = int(loaded["num.standby.replicas"]) > 0
        values["heartbeat"] = int(loaded["heartbeat.interval.ms"])
        values["misses"] = int(loaded["session.timeout.ms"]) // values["heartbeat"]
    if is_exact:
        values["transaction timeout"] = int(loaded["transaction.timeout.ms"])
    else:
        values["linger"] = int(loaded["linger.ms"])
    return values


def compare(engine: str, about: str, translation: Translation, loaded: Loaded) -> Counter[str]:
    """Prints each difference, and counts the outcome."""
    if "refused" in loaded or not translation.scenario:
        if "refused" in loaded and not translation.scenario:
            return Counter({"refused by both": 1})
        print(f"{about}: the loader says {loaded.get('refused', 'yes')}, and `init` the opposite")
        return Counter({"different": 1})
    ours = flink_of_init(translation) if engine == "flink" else streams_of_init(translation)
    theirs = flink_of_loader(loaded) if engine == "flink" else streams_of_loader(loaded)
    for name in sorted(ours.keys() | theirs.keys()):
        if ours.get(name) != theirs.get(name):
            print(f"{about}: {name} is {theirs.get(name)}, and {ours.get(name)} for `init`")
    return Counter({"equal": 1, "equal values": len(ours)} if ours == theirs else {"different": 1})


def in_config_map(sample: Sample, version: str) -> str:
    """A manifest is the only way to name a version."""
    text = textwrap.indent(sample.text, "    ")
    image = f"kind: Pod\nspec:\n  containers: [{{image: 'flink:{version}', args: [jobmanager]}}]\n"
    return f"kind: ConfigMap\ndata:\n  {sample.file}: |\n{text}---\n{image}"


def compare_flink(aftermath: str, version: str, out: Path) -> Counter[str]:
    """Every sample goes to this version under each name that it reads."""
    own = [sample for sample in samples("flink") if sample.file in FLINK["1.20.1"]]
    files = [Sample(sample.about, name, sample.text) for sample in own for name in FLINK[version]]
    results = load("FlinkLoader", libraries("flink", version), files, out)
    counts: Counter[str] = Counter()
    for index, (sample, loaded) in enumerate(zip(files, results, strict=True)):
        about = f"Flink {version}, {sample.file}, {sample.about}"
        manifest = out / str(index) / "manifest.yaml"
        manifest.write_text(in_config_map(sample, version))
        translation = translate(aftermath, "flink", manifest)
        counts += compare("flink", f"{about}, in a ConfigMap", translation, loaded)
        # For the file alone, `init` names the version that it has taken.
        translation = translate(aftermath, "flink", manifest.with_name(sample.file))
        if f"The defaults of Flink {version.rsplit('.', 1)[0]}:" in translation.account:
            counts += compare("flink", about, translation, loaded)
    return counts


def compare_streams(aftermath: str, out: Path) -> Counter[str]:
    files = [sample for sample in samples("kafka-streams") if sample.file in STREAMS_FILES]
    results = load("StreamsLoader", libraries("kafka-streams", KAFKA), files, out)
    counts: Counter[str] = Counter()
    for index, (sample, loaded) in enumerate(zip(files, results, strict=True)):
        translation = translate(aftermath, "kafka-streams", out / str(index) / sample.file)
        counts += compare("kafka-streams", f"{sample.file}, {sample.about}", translation, loaded)
    return counts


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: compare.py AFTERMATH OUT")
    aftermath = sys.argv[1]
    out = Path(sys.argv[2]).resolve()
    if out.exists() and any(out.iterdir()):
        sys.exit(f"error: {out} is not empty; pass a new folder")
    results = {
        f"Flink {version}": compare_flink(aftermath, version, out / version) for version in FLINK
    }
    results[f"Kafka Streams {KAFKA} and Spring Boot"] = compare_streams(aftermath, out / "streams")
    for engine, counts in results.items():
        print(
            f"{engine}: {counts['equal']} files equal in {counts['equal values']} values, "
            f"{counts['refused by both']} refused by both, {counts['different']} different"
        )
    if any(counts["different"] or not counts["equal"] for counts in results.values()):
        sys.exit(1)


main()
