"""Wallets with a lease, and a worker that must mail each receipt although its peers are away."""

import random
from pathlib import Path

from case import Case
from drawing import Designs

from outages import model, program
from outages.design import CHOICES, Design

DESIGNS = Designs(Design, CHOICES, "after_last_attempt", model.bugs)


def generate(chance: random.Random, is_buggy: bool, folder: Path) -> Case:
    design, bugs = DESIGNS.draw(chance, is_buggy)
    return Case(program.write(design, chance, folder), bugs)
