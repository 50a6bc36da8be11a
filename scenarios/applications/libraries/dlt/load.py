"""Loads each new file of the folder $INBOX as a row, with an incremental dlt pipeline."""

import os
import time
from collections.abc import Iterator
from pathlib import Path

import dlt


def read_orders(inbox: Path) -> Iterator[list[dict[str, int]]]:
    yield [{"n": int(file.name)} for file in inbox.iterdir()]


def open_pipeline() -> dlt.Pipeline:
    lake = dlt.destinations.filesystem(str(Path("lake").resolve()))
    return dlt.pipeline("shop", pipelines_dir="work", destination=lake, dataset_name="shop")


def run(pipeline: dlt.Pipeline, inbox: Path) -> None:
    cursor = dlt.sources.incremental("n")
    pipeline.run(dlt.resource(read_orders(inbox), name="orders", incremental=cursor))


def catch_up(pipeline: dlt.Pipeline, inbox: Path) -> None:
    # A run that finds pending packages loads only those, and dlt then asks for a second run.
    if pipeline.has_pending_data:
        run(pipeline, inbox)
    run(pipeline, inbox)


def main() -> None:
    inbox = Path(os.environ["INBOX"])
    pipeline = open_pipeline()
    loaded: set[Path] = set()
    while True:
        files = set(inbox.iterdir())
        if files != loaded:
            catch_up(pipeline, inbox)
            loaded = files
        time.sleep(0.5)


if __name__ == "__main__":
    main()
