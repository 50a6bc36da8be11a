"""Measures how fast searches find published bugs in real servers, and hunts for new ones.

The same command goes on where it was interrupted, so the work can be split over days. Commands for
different bugs or systems may share the folder OUT, and run side by side.
"""

import argparse
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import variants
from bugs import Bug, System, read_systems
from results import (
    Trial,
    figure_of,
    first_sighting,
    print_findings,
    print_table,
    print_trials,
    runs_of,
    time_to_find,
)
from searches import SEEDS_OF_A_SEARCH, Search, records_in, run_aftermath

INSTALL = Path(__file__).resolve().with_name("install")
PARTS = ["aimed", "schedule", "fixed"]


@dataclass(frozen=True)
class Target:
    """What a search runs. It ends at the first sighting of `bug`, if it has one."""

    system: str
    version: str
    bug: Bug | None


def install(system: str, version: str) -> None:
    if subprocess.run([INSTALL, system, version], stdout=sys.stderr, check=False).returncode != 0:
        raise SystemExit(f"error: {system} {version} could not be installed")


def is_finished(search: Search, bug: Bug | None, budget_s: float) -> bool:
    if bug is None:
        return search.progress.cpu_s >= budget_s
    return time_to_find(bug, search, budget_s) is not None


def finish(search: Search, target: Target, budget_s: float, options: argparse.Namespace) -> None:
    search.account_interrupted_slice()
    if is_finished(search, target.bug, budget_s):
        return
    install(target.system, target.version)
    file = search.folder / f"{target.system}.toml"
    variants.write(variants.for_search(target.system, target.version), file)
    seeds = f"{options.first_seed}..{options.first_seed + SEEDS_OF_A_SEARCH}"
    command = [options.aftermath, "campaign", file, "--seeds", seeds]
    for case in target.bug.cases if target.bug else []:
        command += ["--case", case]
    while not is_finished(search, target.bug, budget_s):
        runs_before = search.progress.runs
        search.run_slice(command, budget_s)
        print(f"{search.folder}: {search.progress.cpu_s:.0f} s, {runs_of(search)}", file=sys.stderr)
        if search.progress.runs == runs_before:
            raise SystemExit(f"error: the campaign makes no run; see {search.folder}/campaign.log")


def run_fixed_on_schedule(trial: Trial, aftermath: Path) -> None:
    """Runs the fixed version with the faults and the seed of the run that showed the bug."""
    if records_in(trial.schedule):
        return
    bug = trial.bug
    if finding := first_sighting(bug, trial.aimed):
        install(bug.system, bug.fixed)
        found = trial.aimed.campaign / finding.folder
        file = trial.schedule / f"{bug.system}.toml"
        variants.write(variants.read(found / "scenario.toml", bug.fixed), file)
        log = trial.schedule / "run.log"
        run_aftermath([aftermath, "run", file, "--out", trial.schedule], log)


def try_bug(trial: Trial, options: argparse.Namespace) -> None:
    bug = trial.bug
    parts = options.only or PARTS
    if "aimed" in parts:
        finish(trial.aimed, Target(bug.system, bug.affected, bug), options.budget, options)
    if "schedule" in parts:
        run_fixed_on_schedule(trial, options.aftermath)
    if "fixed" in parts:
        finish(trial.fixed, Target(bug.system, bug.fixed, bug), options.fixed_budget, options)


def require_known(names: list[str], known: list[str]) -> None:
    for name in names:
        if name not in known:
            raise SystemExit(f'error: nothing is named "{name}"; choose from {", ".join(known)}')


def benchmark(systems: dict[str, System], options: argparse.Namespace) -> int:
    bugs = [bug for system in systems.values() for bug in system.bugs]
    require_known(options.names, [*systems, *(bug.name for bug in bugs)])
    if options.names:
        bugs = [bug for bug in bugs if bug.name in options.names or bug.system in options.names]
    trials = [Trial(bug, options.out) for bug in bugs]
    if not options.show:
        for trial in trials:
            try_bug(trial, options)
    print_trials(trials, options.budget, options.fixed_budget)
    print("\nOther broken runs, if any:")
    for trial in trials:
        for search in (trial.aimed, trial.fixed):
            print_findings(systems[trial.bug.system], search, trial.bug)
    if figure := figure_of(trials, options.budget):
        print(f"\n{figure}")
    return int(any(trial.fixed_shows_bug() for trial in trials))


def hunt(systems: dict[str, System], options: argparse.Namespace) -> int:
    require_known(options.names, list(systems))
    chosen = [systems[name] for name in options.names or systems]
    searches = [Search(options.out / f"hunt-{system.name}-{system.newest}") for system in chosen]
    rows = []
    for system, search in zip(chosen, searches, strict=True):
        if not options.show:
            finish(search, Target(system.name, system.newest, None), options.budget, options)
        rows.append([system.name, system.newest, f"{search.progress.cpu_s:,.0f} s", runs_of(search)])
    print_table(["System", "Version", "CPU time", "Runs"], rows)
    print("\nBroken runs, if any:")
    for system, search in zip(chosen, searches, strict=True):
        print_findings(system, search, None)
    return int(any(search.progress.findings for search in searches))


def minutes(text: str) -> float:
    """Reads a number of minutes, and returns seconds."""
    seconds = float(text) * 60
    if not seconds > 0:
        raise ValueError(text)
    return seconds


def absolute(text: str) -> Path:
    return Path(text).resolve()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "mode",
        choices=["bugs", "hunt"],
        help="`bugs` exits with 1 if a fixed version shows its bug. `hunt` searches the newest "
        "versions for their whole budget, and exits with 1 if a run broke",
    )
    parser.add_argument("aftermath", metavar="AFTERMATH", type=absolute, help="the program")
    parser.add_argument("out", metavar="OUT", type=absolute, help="the folder of the results")
    parser.add_argument("names", metavar="NAME", nargs="*", help="a bug or a system; default: all")
    parser.add_argument(
        "--budget",
        metavar="MINUTES",
        type=minutes,
        default="20",
        help="the CPU time of each search; default: 20",
    )
    parser.add_argument(
        "--fixed-budget",
        metavar="MINUTES",
        type=minutes,
        default="5",
        help="the CPU time of the search of a fixed version; default: 5",
    )
    parser.add_argument(
        "--only",
        choices=PARTS,
        action="append",
        help="only the search of the affected version, the fixed version's run with the faults of "
        "the finding, or the search of the fixed version; repeatable",
    )
    parser.add_argument("--first-seed", metavar="N", type=int, default=0, help="needs its own OUT")
    parser.add_argument("--show", action="store_true", help="only print the results so far")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    systems = {system.name: system for system in read_systems()}
    return hunt(systems, options) if options.mode == "hunt" else benchmark(systems, options)


if __name__ == "__main__":
    sys.exit(main())
