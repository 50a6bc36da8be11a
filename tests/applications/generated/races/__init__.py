"""APIs that must give the result of a serial order when two requests overlap."""

import random
from pathlib import Path

from case import Case
from drawing import Designs

from races import model, program
from races.design import CHOICES, Design

DESIGNS = Designs(Design, CHOICES, "guard", model.bugs)


def generate(chance: random.Random, is_buggy: bool, folder: Path) -> Case:
    design, bugs = DESIGNS.draw(chance, is_buggy)
    return Case(program.write(design, chance, folder), bugs)
