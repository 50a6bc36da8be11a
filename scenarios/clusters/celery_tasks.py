"""An ordinary Celery application. Replace `process_order` with a task of yours."""

import os
import time
from pathlib import Path

import redis
from celery import Celery, signals

app = Celery(broker="redis://broker1/0")
app.conf.task_acks_late = os.environ["ACKS_LATE"] == "true"
app.conf.broker_transport_options = {"visibility_timeout": int(os.environ["VISIBILITY_TIMEOUT_S"])}

database = redis.Redis("broker1", db=1)


@app.task
def process_order(order: int) -> None:
    time.sleep(1.5)  # the work
    database.rpush("processed", order)


@signals.worker_ready.connect
def pass_readiness_probe(**_: object) -> None:
    Path("/run/worker-ready").touch()
