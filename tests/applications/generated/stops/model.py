"""Works out whether a design is correct: it sends SIGTERM at each step of one job, and then checks
the rules of the business. Jobs share nothing and do not overlap, so one stands for all.
"""

import functools

from case import Bugs

from stops.design import GRACE, Design


class Killed(Exception):
    """The process ends without its cleanup."""


class Raised(Exception):
    """The handler has raised SystemExit."""


class World:
    """One job. SIGTERM comes right after the step `stop_at`, or during it if that is the sleep."""

    def __init__(self, design: Design, stop_at: str | None):
        self.design = design
        self.stop_at = stop_at
        self.is_stopping = False
        # Whether Redis or the client still has the job, and will deliver it to the next worker.
        self.is_owed = True
        self.copies_put_back = 0
        self.has_job = False
        self.rows = 0
        self.charges = 0

    def run(self) -> None:
        try:
            self.work()
        except Raised:
            if self.has_job:
                self.clean_up()
        except Killed:
            pass
        for _ in range(self.is_owed + self.copies_put_back):
            self.do_effects()

    def work(self) -> None:
        steps = self.design.job_steps()
        if self.design.source == "list" and self.design.acks_first:
            # BLPOP takes and acknowledges in one step.
            self.perform(steps.pop(0))
        # A handler that raises right after the receive keeps the job from reaching its variable.
        self.signal("take")
        self.has_job = True
        for step in steps:
            self.perform(step)
            self.signal(step)
            if step == "sleep" and self.is_stopping:
                self.sleep_on()

    def signal(self, step: str) -> None:
        if step != self.stop_at:
            return
        handler = self.design.handler
        if handler == "exit" or self.design.processes == "child without handler":
            raise Killed
        if handler == "raise" or (handler == "raise in sleep" and step == "sleep"):
            raise Raised
        self.is_stopping = True

    def sleep_on(self) -> None:
        """The worker sleeps although it has been told to stop."""
        if self.design.handler != "hurry" and self.design.wait > GRACE:
            raise Killed

    def clean_up(self) -> None:
        cleanup = self.design.cleanup
        if cleanup == "put back":
            self.copies_put_back += 1
        elif cleanup == "flush":
            self.do_effects()
        elif cleanup == "ack":
            self.perform("ack")

    def do_effects(self) -> None:
        for step in self.design.effects:
            self.perform(step)

    def perform(self, step: str) -> None:
        if step == "ack":
            self.is_owed = False
        elif step == "store":
            self.rows = 1 if self.design.skips_existing else self.rows + 1
        elif step == "charge":
            self.charges = 1 if self.design.bank == "key" else self.charges + 1


def broken_rule(design: Design, stop_at: str | None) -> str | None:
    """The first rule of the business that a stop at this step breaks."""
    world = World(design, stop_at)
    world.run()
    rules = {
        "each job is stored": world.rows >= 1,
        "no job is stored twice": world.rows <= 1,
        "each job is charged once": world.charges == 1 or design.bank == "none",
    }
    return next((rule for rule, holds in rules.items() if not holds), None)


@functools.cache
def bugs(design: Design) -> Bugs | None:
    if not design.is_coherent:
        return None
    assert broken_rule(design, None) is None, f"wrong without a stop: {design}"
    rules = (broken_rule(design, step) for step in ["take", *design.job_steps()])
    return {"process-stop": next(filter(None, rules), None)}
