"""Sweeps find the bug of each example application at the right steps, and accuse no correct design."""

import json
from dataclasses import dataclass

from common import OUT, ROOT, aftermath, chosen, records


@dataclass
class Example:
    scenario: str
    buggy_case: str
    correct_case: str
    # The output that the bug damages, and the kind of anomaly. Work that is stuck has none.
    anomaly: tuple[str, str] | None
    # The cells of the buggy case's table, as a step and a fault, that must break and that must hold.
    broken: list[tuple[str, str]]
    held: list[tuple[str, str]]
    options: tuple[str, ...] = ()
    # A case that the scenario's own fault must break, with the output and the kind of anomaly.
    broken_by_own_fault: tuple[str, tuple[str, str]] | None = None


def both_faults(step):
    return [(step, "process-crash"), (step, "lost-reply")]


EXAMPLES = {
    "outbox": Example(
        "shop.toml",
        buggy_case="dual write",
        correct_case="outbox",
        anomaly=("events", "lost"),
        broken=both_faults("COMMIT to db1"),
        held=both_faults("INSERT orders to db1") + both_faults("XADD events to queue1"),
    ),
    "idempotency-key": Example(
        "payments.toml",
        buggy_case="no key",
        correct_case="idempotency key",
        anomaly=("charges", "duplicated"),
        broken=both_faults("POST /charges to bank1"),
        held=both_faults("SELECT payments to db1") + both_faults("INSERT payments to db1"),
    ),
    "idempotent-consumer": Example(
        "deposits.toml",
        buggy_case="acknowledge first",
        correct_case="idempotent consumer",
        anomaly=("balances", "wrong"),
        broken=both_faults("ACK deposits to broker1"),
        held=both_faults("MSG deposits from broker1") + both_faults("INSERT accounts to db1"),
    ),
    "kafka-transactions": Example(
        "invoices.toml",
        buggy_case="auto-commit",
        correct_case="transactions",
        anomaly=("invoices", "duplicated"),
        broken=[("Produce to broker1", "process-crash")],
        held=[],
        options=("--step", "Produce", "--step", "Txn", "--faults", "process-crash", "--limit", "5"),
    ),
    "rust-postgres": Example(
        "warehouse.toml",
        buggy_case="key after commit",
        correct_case="key in transaction",
        anomaly=("reservations", "duplicated"),
        broken=both_faults("COMMIT to db1") + both_faults("prepare INSERT requests to db1"),
        held=both_faults("INSERT reservations to db1") + both_faults("INSERT requests to db1"),
        options=("--case", "key after commit", "--case", "key in transaction"),
        broken_by_own_fault=("asynchronous commit", ("reservations", "lost")),
    ),
    "spring-jpa": Example(
        "shop.toml",
        buggy_case="two transactions",
        correct_case="one transaction",
        anomaly=("bookings", "lost"),
        broken=[("COMMIT to db1", "process-crash")],
        held=[],
        options=("--step", "COMMIT", "--faults", "process-crash", "--limit", "2"),
    ),
    "dbos": Example(
        "dbos.toml",
        buggy_case="2.23.0",
        correct_case="2.26.0",
        anomaly=None,
        broken=[("UPDATE dbos.workflow_status to db1", "lost-request")],
        held=[("POST /charges to bank1", "lost-request")],
        options=("--role", "worker", "--step", "COMMIT", "--faults", "restart-error"),
    ),
    "rq-scheduler": Example(
        "reports.toml",
        buggy_case="no id",
        correct_case="fixed id",
        anomaly=("reports", "duplicated"),
        broken=[("ZADD rq:scheduler:scheduled_jobs to broker1", "process-crash")],
        # The job is in no schedule at that moment, so the restart only puts it back.
        held=[("ZREM rq:scheduler:scheduled_jobs to broker1", "process-crash")],
        options=("--role", "scheduler", "--step", "scheduled_jobs", "--faults", "process-crash"),
    ),
}


def runs_by_cell(out, case):
    """The records of a case's runs with a fault, by the step and the fault."""
    cells = {}
    for record in map(json.loads, (out / "records.jsonl").read_text().splitlines()):
        if "status" in record and record["case"] == case:
            for trial in record["history"]["steps"].get("trial", []):
                cells.setdefault((trial["step"], trial["fault"]), []).append(record)
    assert cells, f"{out}: no fault was tried in the case {case}"
    return cells


def violations(runs):
    anomalies = [anomaly for record in runs for anomaly in record["history"]["anomalies"]]
    return {(anomaly["output"], anomaly["kind"]) for anomaly in anomalies if not anomaly["allowed"]}


def statuses(runs):
    return {record["status"] for record in runs}


def check(example, out):
    buggy = runs_by_cell(out, example.buggy_case)
    correct = runs_by_cell(out, example.correct_case)
    for cell in example.broken:
        if example.anomaly is None:
            reasons = [reason for record in buggy[cell] for reason in record["reasons"]]
            assert "work is stuck" in str(reasons), f"{out}: {cell} is not stuck: {reasons}"
            assert cell in correct, f"{out}: the correct case was not tried at {cell}"
            continue
        assert "broken" in statuses(buggy[cell]), f"{out}: {cell} is not broken"
        assert violations(buggy[cell]) == {example.anomaly}, f"{out}: {cell}: {violations(buggy[cell])}"
    for cell in example.held:
        assert statuses(buggy[cell]) == {"held"}, f"{out}: {cell} has not held"
    for cell, runs in correct.items():
        assert statuses(runs) == {"held"}, f"{out}: the correct case has not held at {cell}"


def check_own_fault(example, scenario, out):
    broken_case, anomaly = example.broken_by_own_fault
    runs = records(out, "run", scenario, codes=(1,))
    broken = runs.pop((broken_case, 0))
    assert broken["status"] == "broken", f"{out}: {broken_case} is not broken"
    assert violations([broken]) == {anomaly}, f"{out}: {broken_case}: {violations([broken])}"
    assert statuses(runs.values()) == {"held"}, f"{out}: another case has not held"


if __name__ == "__main__":
    for name, example in chosen(EXAMPLES):
        scenario = ROOT / "scenarios/applications" / name / example.scenario
        codes = (1,) if example.anomaly else (3,)
        print(aftermath(OUT / name, "sweep", scenario, *example.options, codes=codes), flush=True)
        check(example, OUT / name)
        if example.broken_by_own_fault:
            check_own_fault(example, scenario, OUT / f"{name}-own-fault")
