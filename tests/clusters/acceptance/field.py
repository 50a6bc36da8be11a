"""A narrow sweep of each application in docs/field-trial.md gives the result that the page reports.

The images of those with a Compose file must be in the OCI folder that FIELD_IMAGES names."""

import json
import os
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from common import OUT, ROOT, aftermath, chosen


@dataclass
class Application:
    fault: str
    step: str
    # The kind of anomaly and its output; None if every run must hold.
    anomaly: tuple[str, str] | None
    # The Go module whose source lies around the scenario, as it does for the application's developers.
    module: str | None = None
    # The lines of that source around the fault.
    lines: tuple[str, ...] = ()


APPLICATIONS = {
    "buildbot": Application("process-crash", "answer POST /change_hook", ("lost", "buildrequests")),
    "flowable": Application("lost-reply", "POST /charges", ("duplicated", "charges")),
    "gitea": Application("process-stop", "DATA", ("lost", "mails")),
    "kinto": Application("process-crash", "COMMIT", None),
    "mailman": Application("process-crash", "digest.mmdf", ("lost", "mails")),
    "mediawiki": Application("process-crash", "COMMIT", ("lost", "recentchanges")),
    "miniflux": Application(
        "process-crash",
        "INSERT feeds",
        ("unexpected", "feeds"),
        module="miniflux.app/v2@v2.3.6",
        lines=("internal/storage/feed.go:266", "internal/storage/feed.go:309"),
    ),
    "n8n": Application("process-crash", "COMMIT", ("lost", "insights_raw")),
    "redmine": Application("process-crash", "answer POST", ("lost", "mails")),
    "unleash": Application("overlap", "INSERT feature_strategies", ("duplicated", "feature_strategies")),
}


def copy_with_images(example, application, folder):
    if application.module:
        download = ["go", "mod", "download", "-json", application.module]
        source = json.loads(subprocess.check_output(download, cwd=folder))["Dir"]
        subprocess.run(["cp", "-R", "--no-preserve=mode", f"{source}/.", folder], check=True)
    shutil.copytree(example, folder, dirs_exist_ok=True)
    (folder / "images").symlink_to(Path(os.environ["FIELD_IMAGES"]).resolve())


def check(name, application, folder):
    options = ["--faults", application.fault, "--step", application.step, "--fail-fast"]
    codes = (1,) if application.anomaly else (0,)
    print(aftermath(OUT / name, "sweep", folder / f"{name}.toml", *options, codes=codes), flush=True)
    if application.anomaly is None:
        return
    runs = map(json.loads, (OUT / name / "records.jsonl").read_text().splitlines())
    broken = [run["history"] for run in runs if run.get("status") == "broken"]
    found = {(it["kind"], it["output"]) for run in broken for it in run["anomalies"] if not it["allowed"]}
    assert application.anomaly in found, f"{name}: {found}"
    calls = [call for run in broken for call in run["steps"].get("source", [])]
    lines = {"{file}:{line}".format(**call["lines"][0]) for call in calls}
    assert set(application.lines) <= lines, f"{name}: {lines}"


if __name__ == "__main__":
    for name, application in chosen(APPLICATIONS):
        example = ROOT / "scenarios/applications/field" / name
        if (example / "compose.yaml").exists():
            with tempfile.TemporaryDirectory() as temporary:
                copy_with_images(example, application, Path(temporary))
                check(name, application, Path(temporary))
        else:
            check(name, application, example)
