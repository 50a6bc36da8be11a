"""Draws a stream job with a fault, and writes it for the simulator and for Driver.java."""

import json
import random
from dataclasses import dataclass

EVENTS = 800
OPERATORS = [
    ("map", {}),
    ("filter", {"keep": "odd-values"}),
    ("filter", {"keep": "even-keys"}),
    ("rekey", {"keys": 3}),
    ("count", {}),
    ("sum", {}),
    ("tumbling-window", {"result": "sum", "window": "200ms"}),
    ("tumbling-window", {"result": "count", "window": "500ms"}),
    ("hopping-window", {"result": "max", "size": "300ms", "hop": "100ms"}),
    ("session-window", {"result": "sum", "gap": "80ms"}),
    ("join", {"window": "100ms"}),
]
TOTALS = ("count", "sum")
SINKS = {
    "plain": "flush = true",
    "unflushed": "flush = false",
    "transactional": 'kind = "transactional"',
}
LATE = """{ redelivery = { from = "events", to = "o0", probability = "5%", within = "400ms", \
first_fails = "100%" }, at = "500ms", for = "4s" }"""


@dataclass
class Operator:
    kind: str
    name: str
    parallelism: int
    inputs: list
    options: dict


class Job:
    def __init__(self, seed):
        self.seed = seed
        self.draw = draw = random.Random(seed)
        self.is_aligned = draw.random() < 0.5
        self.sink = draw.choice(list(SINKS))
        self.is_late = draw.random() < 0.5
        self.bound = draw.choice([0, 100]) if self.is_late else 0
        self.fault = draw.choice(["crash", "crash", "outage"])
        self.expires = self.fault == "outage" and self.sink == "transactional"
        self.expires &= draw.random() < 0.5
        self.operators = [Operator("source", "events", draw.randint(1, 2), [], {})]
        self.has_exact_values = True
        self.draw_operators()
        self.last = self.operators[-1].name
        sources = [it for it in self.operators if it.kind == "source"]
        self.partitions = [f"{it.name}/{n}" for it in sources for n in range(it.parallelism)]
        self.is_skewed = self.fault == "crash" and len(self.partitions) > 1 and draw.random() < 0.7

    def draw_operators(self):
        """A chain, into which each join brings a source. Flink's threads decide the order in which a
        key's tuples come from several places, so a running total of those ends the chain."""
        is_in_order, may_interleave = True, self.operators[0].parallelism > 1
        for number in range(self.draw.randint(1, 4)):
            kind, options = self.draw.choice(OPERATORS)
            inputs = [self.operators[-1].name]
            if kind == "join":
                inputs.append(f"s{number}")
                self.operators.append(Operator("source", inputs[1], 1, [], {}))
            parallelism = self.draw.randint(1, 2)
            self.operators.append(Operator(kind, f"o{number}", parallelism, inputs, options))
            if kind in TOTALS and not is_in_order:
                self.has_exact_values = False
                return
            is_window = kind.endswith("window")
            may_interleave |= parallelism > 1 or is_window
            mixes = kind == "join" or (kind == "rekey" and may_interleave)
            is_in_order = is_window or (is_in_order and not mixes)

    def describe(self):
        kinds = [it.kind for it in self.operators if it.kind != "source"]
        mode = "aligned" if self.is_aligned else "not aligned"
        extras = {"late events": self.is_late, "skew": self.is_skewed, "expiry": self.expires}
        words = [mode, self.sink, self.fault, *(word for word, has in extras.items() if has)]
        return f"{' > '.join(kinds)}; {', '.join(words)}"

    def faults(self):
        crash = f'process-crash.node = "{self.last}", for = "100ms"'
        stepped = 'at.stepped_from = "3s"'
        if self.fault == "outage" and self.sink == "transactional":
            return [f'{{ process-crash.node = "out", {stepped}, for = "3s" }}']
        faults = [f"{{ {crash}, {stepped} }}"]
        if self.fault == "outage":
            faults.append(f'{{ partition.between = ["{self.last}", "out"], at = "1s", for = "4s" }}')
        if self.is_skewed:
            link = 'from = "events/0", to = "o0", by = "200ms"'
            faults.append(f'{{ slow-link = {{ {link} }}, at = "1ms" }}')
        return faults

    def scenario(self, has_fault):
        faults = [LATE] * self.is_late + (self.faults() if has_fault else [])
        timeout = ', transaction_timeout = "2s"' * self.expires
        lines = [
            f'seeds = "{self.seed}..{self.seed + 1}"',
            'strategies = ["checkpoint-rollback"]',
            f'strategy.barriers = "{"aligned" if self.is_aligned else "at-least-once"}"',
            f'input = {{ generated = {{ tuples = {EVENTS}, keys = 6 }}, every = "10ms" }}',
            'timing = { interval = "500ms", phases.tuple = "0ms" }',
            'protection.dedup = "off"',
            f'source = {{ max_disorder = "{self.bound}ms", restore_watermarks = false }}',
            f'sink = {{ reads = "every-write", {SINKS[self.sink]}{timeout} }}',
            f"fault = [{', '.join(faults)}]",
        ]
        for it in self.operators:
            keys = {"kind": it.kind, **({"from": it.inputs} if it.inputs else {}), **it.options}
            table = ", ".join(f"{key} = {json.dumps(value)}" for key, value in keys.items())
            lines.append(f"pipeline.operators.{it.name} = {{ {table} }}")
            lines.append(f"pipeline.parallelism.{it.name} = {it.parallelism}")
        lines.append(f'pipeline.operators.out = {{ kind = "sink", from = "{self.last}" }}')
        return "\n".join(lines) + "\n"

    def for_flink(self, events):
        """`events` has the partition, key, time and value of each input, in the order of delivery."""
        settings = {
            "execution.checkpointing.mode": "EXACTLY_ONCE" if self.is_aligned else "AT_LEAST_ONCE",
            "execution.checkpointing.interval": "10000d",
            "execution.buffer-timeout.interval": "2ms",
            "jobmanager.execution.failover-strategy": "full",
            "restart-strategy.type": "fixed-delay",
            "restart-strategy.fixed-delay.delay": "1ms",
        }
        lines = [["set", *setting] for setting in settings.items()]
        for it in self.operators:
            arguments = [self.bound] if it.kind == "source" else it.options.values()
            lines.append([it.kind, it.name, it.parallelism, *it.inputs, *arguments])
        lines.append(["sink", "out", 1, self.last, self.sink])
        lines += [["event", *event] for event in events]
        return "".join(" ".join(map(str, words)) + "\n" for words in lines)

    def scripts(self, events):
        """The steps of a run without the fault and of one with it.

        A checkpoint before and after each overtaken event lets it meet the watermarks that it meets in
        the simulator. The fault comes in a stretch without such a gate.
        """
        times = [time for _, _, time, _ in events]
        overtaken = [n for n in range(1, len(times)) if times[n] < max(times[:n])]
        gates = sorted({*overtaken, *(n + 1 for n in overtaken)})
        has_one_channel = all(it.parallelism == 1 for it in self.operators)
        if has_one_channel and len(self.partitions) == 1:
            # No gate is needed, so the restore can be right before a late event.
            gates = []
            start = self.draw.choice(overtaken or range(200, 400))
            end = start + 40
        else:
            stretches = zip([200, *gates], [*gates, 600])
            start, end = max(stretches, key=lambda ends: min(ends[1] - ends[0], 40))
            end = min(end, start + 40)

        def through(numbers):
            return [step for n in numbers for step in (f"release {n}", "checkpoint")]

        before = through([*(n for n in gates if n < start), start])
        after = through(n for n in gates if n >= end)
        clean = [*before, *through([end]), "mark", *after]
        return clean, [*before, *self.fault_steps(end), *after]

    def fault_steps(self, end):
        release = [f"release {end}", "await-mark"]
        if self.is_skewed:
            return [f"skewed-checkpoint events/0 {end}", "crash"]
        if self.fault == "crash":
            return [*release, "crash"]
        return ["down", *release, "attempt-checkpoint", "crash", *["expire"] * self.expires, "up"]
