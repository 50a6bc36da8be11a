"""A benchmark: the recovery times that charged CPU time predicts, against those in real time.

Both modes crash the job at the same instants, which are spread evenly over one checkpoint interval. The
checkpoints follow the job's own clock, so the two runs of an instant can differ in the age of theirs.
The figures therefore compare the means. It needs a quiet machine."""

import json
import re
from statistics import mean

from common import OUT, ROOT, aftermath, chosen

EXAMPLES = ROOT / "scenarios/applications/intervals"
INSTANTS = 3

# For each job, its intervals and the start of its crashes, in seconds.
JOBS = {
    "bytewax": ([1, 3, 10], 3),
    "kafka-streams": ([1, 3, 8], 9),
}


def scenario(job, interval, start, is_real):
    text = (EXAMPLES / job / "totals.toml").read_text().partition("[[case]]")[0]
    text = text.replace("INTERVAL = 1", f"INTERVAL = {interval}")
    at = f'at = {{ strata = {INSTANTS}, start = "{start}s", span = "{interval}s" }}'
    text = re.sub(r"(?m)^at = .*", at, text)
    if is_real:
        text = "deterministic = false\n" + re.sub(r"\[computing]\n.*\n", "", text)
    file = OUT / f"{job}-{interval}-{'real' if is_real else 'charged'}.toml"
    file.write_text(f"here = {json.dumps(str(EXAMPLES / job))}\n{text}")
    return file


def recoveries(file):
    """The instant of the crash and the recovery time of each run, in seconds."""
    out = file.with_suffix("")
    aftermath(out, "run", file, "--jobs", "1")
    lines = map(json.loads, (out / "records.jsonl").read_text().splitlines())
    runs = [line for line in lines if "status" in line]
    assert len(runs) == INSTANTS, f"{out} has {len(runs)} runs"
    return [
        (run["faults"][0]["at_ns"] / 1e9, run["history"]["availability"]["recovery"]["ns"] / 1e9) for run in runs
    ]


def means(job, interval, start):
    """Prints every run, and returns the mean recovery times: the predicted and the real one."""
    predicted, real = (recoveries(scenario(job, interval, start, is_real)) for is_real in (False, True))
    for (at_s, predicted_s), (_, real_s) in zip(predicted, real, strict=True):
        print(f"{job}, every {interval} s, crash at {at_s:.2f} s: {predicted_s:.2f} s predicted, {real_s:.2f} s real")
    return mean(time for _, time in predicted), mean(time for _, time in real)


for job, (intervals, start) in chosen(JOBS):
    times = {interval: means(job, interval, start) for interval in intervals}
    for interval, (predicted_s, real_s) in times.items():
        error = abs(predicted_s / real_s - 1) * 100
        print(f"figure: {job}, {interval} s, error in % = {error:.1f}; aim <= 20; margin 15")
    by_prediction = sorted(intervals, key=lambda interval: times[interval][0])
    by_measurement = sorted(intervals, key=lambda interval: times[interval][1])
    assert by_prediction == by_measurement, f"{job}: the orders differ: {times}"
