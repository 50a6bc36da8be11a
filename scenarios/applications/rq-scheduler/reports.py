"""Sends a report every minute with rq-scheduler. Run as a program, this is the scheduler."""

import os
from datetime import UTC, datetime
from urllib.request import urlopen

from redis import Redis
from rq_scheduler import Scheduler


def send() -> None:
    urlopen(f"{os.environ['MAIL_URL']}/reports", b'{"report": "sales"}').close()


if __name__ == "__main__":
    scheduler = Scheduler(connection=Redis.from_url(os.environ["REDIS_URL"]), interval=10)
    # Without an id, each start adds one more job to the schedule in Redis.
    job_id = os.environ["JOB_ID"] or None
    scheduler.schedule(datetime.now(UTC), "reports.send", interval=60, id=job_id)
    scheduler.run()
