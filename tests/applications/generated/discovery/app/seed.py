"""The task that creates the tables with their seeded rows. It leaves a SQLite file in `$RUN`."""

import os

from database import SQLITE_FILE, Connection

if __name__ == "__main__":
    db = Connection(os.path.join(os.environ["RUN"], SQLITE_FILE))
    db.create_tables()
    db.driver.close()
