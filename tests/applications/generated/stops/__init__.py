"""Workers with a handler for SIGTERM, which must do each job once although they are stopped."""

import random
from pathlib import Path

from case import Case
from drawing import Designs

from stops import model, program
from stops.design import CHOICES, Design

DESIGNS = Designs(Design, CHOICES, "handler", model.bugs)


def generate(chance: random.Random, is_buggy: bool, folder: Path) -> Case:
    design, bugs = DESIGNS.draw(chance, is_buggy)
    return Case(program.write(design, chance, folder), bugs)
