"""What the searches for a bug have found so far, and the tables that show it."""

import math
from dataclasses import dataclass
from pathlib import Path

from bugs import Bug, Evidence, System
from searches import Finding, Search, records_in

# The share of the bugs that the aimed search should find.
AIM_PERCENT = 90


@dataclass(frozen=True)
class Time:
    """The CPU time until a bug was found. If it was not, that is more than the budget."""

    seconds: float
    is_lower_bound: bool

    def __str__(self) -> str:
        return f"{'> ' if self.is_lower_bound else ''}{self.seconds:,.0f} s"


def evidence(search: Search, finding: Finding) -> Evidence:
    return Evidence.read(search.campaign / finding.folder)


def first_sighting(bug: Bug, search: Search) -> Finding | None:
    for finding in search.progress.findings:
        if bug.explains(evidence(search, finding)):
            return finding
    return None


def time_to_find(bug: Bug, search: Search, budget_s: float) -> Time | None:
    """Returns None while the search is unfinished. A run that ends after the budget is too late."""
    finding = first_sighting(bug, search)
    if finding and finding.cpu_s <= budget_s:
        return Time(finding.cpu_s, is_lower_bound=False)
    if search.progress.cpu_s >= budget_s:
        return Time(budget_s, is_lower_bound=True)
    return None


def runs_of(search: Search) -> str:
    statuses = sorted(search.progress.statuses.items())
    return ", ".join(f"{count} {status}" for status, count in statuses) or "no run"


class Trial:
    """The searches for one bug, each in a folder of its own."""

    def __init__(self, bug: Bug, out: Path) -> None:
        self.bug = bug
        self.aimed = Search(out / bug.name / "aimed")
        self.fixed = Search(out / bug.name / "fixed")
        # The fixed version under the faults of the finding.
        self.schedule = out / bug.name / "schedule"

    def search_cell(self, search: Search, budget_s: float) -> str:
        time = time_to_find(self.bug, search, budget_s)
        if time is None:
            return f"unfinished after {search.progress.cpu_s:,.0f} s"
        finding = first_sighting(self.bug, search)
        if finding is None:
            return f"not found ({runs_of(search)})"
        if time.is_lower_bound:
            return f"too late, after {finding.cpu_s:,.0f} s"
        return f"{time}, run {finding.runs}"

    def schedule_cell(self) -> str:
        records = records_in(self.schedule)
        if not records:
            return "not run"
        if self.fixed_breaks_on_schedule():
            return "SHOWS THE BUG"
        return "broken otherwise" if records[0]["status"] == "broken" else records[0]["status"]

    def fixed_breaks_on_schedule(self) -> bool:
        broken = [record for record in records_in(self.schedule) if record["status"] == "broken"]
        folders = [self.schedule / record["history"]["folder"] for record in broken]
        # The scenario of a finding has the settings of its case, but not the name.
        return any(self.bug.has_signature_of(Evidence.read(folder)) for folder in folders)

    def fixed_cell(self, budget_s: float) -> str:
        if first_sighting(self.bug, self.fixed):
            return "SHOWS THE BUG"
        if self.fixed.progress.cpu_s < budget_s:
            return f"unfinished after {self.fixed.progress.cpu_s:,.0f} s"
        return f"not found ({runs_of(self.fixed)})"

    def is_found(self, budget_s: float) -> bool:
        time = time_to_find(self.bug, self.aimed, budget_s)
        return time is not None and not time.is_lower_bound

    def fixed_shows_bug(self) -> bool:
        return self.fixed_breaks_on_schedule() or first_sighting(self.bug, self.fixed) is not None


def figure_of(trials: list[Trial], budget_s: float) -> str | None:
    """Returns the line that `.ci/figures.py` reads, once all aimed searches have finished.

    Any change of the schedules sends each search down another path, so the margin is one bug. The
    name has the number of bugs, because a count among other bugs is another figure."""
    if any(time_to_find(trial.bug, trial.aimed, budget_s) is None for trial in trials):
        return None
    found = sum(trial.is_found(budget_s) for trial in trials)
    aim = math.ceil(AIM_PERCENT * len(trials) / 100)
    return f"figure: aimed search, bugs found of {len(trials)} = {found}; aim >= {aim}; margin 1"


def print_table(header: list[str], rows: list[list[str]]) -> None:
    for row in [header, ["---"] * len(header), *rows]:
        print(f"| {' | '.join(row)} |")


def print_findings(system: System, search: Search, sought: Bug | None) -> None:
    """Lists the broken runs of a search that are not the bug which it sought."""
    for finding in search.progress.findings:
        run = evidence(search, finding)
        if sought and sought.explains(run):
            continue
        similar = [bug.name for bug in system.bugs if bug.explains(run)]
        likeness = f", like {' or '.join(similar)}" if similar else ""
        symptoms = ", ".join(sorted(run.symptoms)) or "broken"
        print(f"- {search.campaign / finding.folder}: {symptoms}{likeness}")


def print_trials(trials: list[Trial], budget_s: float, fixed_budget_s: float) -> None:
    header = ["Bug", "Affected", "Fixed", "Cases", "Found after", "Fixed, same faults"]
    header.append("Fixed, searched")
    rows = []
    for trial in trials:
        bug = trial.bug
        row = [f"[{bug.name}]({bug.link})", bug.affected, bug.fixed, ", ".join(bug.cases) or "all"]
        row.append(trial.search_cell(trial.aimed, budget_s))
        row += [trial.schedule_cell(), trial.fixed_cell(fixed_budget_s)]
        rows.append(row)
    print_table(header, rows)
