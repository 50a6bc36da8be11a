"""Shops that must survive a crash between any two of their effects."""

import random
from pathlib import Path

from case import Case

from crashes import model, program
from crashes.design import CHOICES, Design, draw, neighbours

# Not every choice can make a bug in every kind of shop, so another is tried after so many designs.
DESIGNS_PER_CHOICE = 20


def correct_design(chance: random.Random) -> Design:
    dedupe = chance.choice(CHOICES["dedupe"])
    while model.bug(design := draw(chance, dedupe)):
        pass
    return design


def buggy_design(chance: random.Random) -> Design:
    """Each choice is equally likely to be the wrong one, so the plainest bug crowds out no other."""
    while True:
        choice = chance.choice(sorted(CHOICES))
        for _ in range(DESIGNS_PER_CHOICE):
            if buggy := list(filter(model.bug, neighbours(correct_design(chance), choice))):
                return chance.choice(buggy)


def steps_of(design: Design) -> list[str]:
    """A crash after each of these comes between any two lasting effects of the shop or its worker."""
    of_worker = ["BLMOVE", "LREM"] if design.worker_acks_last else ["BLPOP"]
    return ["sync", "POST"] + ["RPUSH", *of_worker] * ("ship" in design.parts)


def generate(chance: random.Random, is_buggy: bool, folder: Path) -> Case:
    design = buggy_design(chance) if is_buggy else correct_design(chance)
    # A shop that deduplicates promises one order for each request. If a mere repetition breaks that
    # promise, its scenario must say so; otherwise it may.
    must_say = design.dedupe != "none" and not model.ignores_repeated_requests(design)
    is_end_to_end = must_say or (design.dedupe != "none" and chance.random() < 0.25)
    scenario = program.write(design, is_end_to_end, chance, folder)
    options = ("--every-point", *(f"--step={step}" for step in steps_of(design)))
    return Case(scenario, {"process-crash": model.bug(design)}, options)
