"""The inputs of test/views/random_failures. Each writes random rows to its source, and copies those that the job can reach to
a table of SQLite, which is the oracle."""
import contextlib
import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from harness.servers.postgres_client import SERVER, records, sql

MALFORMED = '{"k":1,"a"}'
KEPT_ROWS = 10_000  # A fill from so many rows lasts long enough for changes and cancels to arrive during it.


class Input:
    """`trouble` is None, or the status that the job should give the source: "down" or "stopped"."""
    cable = None

    def __init__(self, name, oracle, source):
        self.name, self.oracle = name, oracle
        self.definition = f"CREATE TABLE {name} ({self.COLUMNS}) FROM '{source}';\n"
        self.trouble, self.unread = None, []
        oracle.execute(f"CREATE TABLE {name} ({self.COLUMNS})")

    def write(self, rng, count):
        rows = self.invent(rng, count)
        self.send(rows)
        (self.unread.extend if self.trouble else self.copy)(rows)

    def cut(self):
        """The job must have read all rows, since the oracle could not tell otherwise which of them it has."""
        self.cable.cut()
        self.trouble = "down"

    def mend(self):
        self.cable.mend()
        self.copy(self.unread)
        self.trouble, self.unread = None, []


class Appended(Input):
    """Its source loses old rows. `remaining` is the condition for those that a backfill still finds."""
    COLUMNS = "k bigint, a bigint, b bigint"
    remaining = "true"

    def invent(self, rng, count):
        return [{"k": rng.randrange(3), "a": rng.randrange(99), "b": 0 if rng.random() < 0.02 else rng.randint(1, 5)}
                for _ in range(count)]

    def copy(self, rows):
        self.oracle.executemany(f"INSERT INTO {self.name} VALUES (:k, :a, :b)", rows)

    def count(self, condition="true"):
        return self.oracle.execute(f"SELECT count(*) FROM {self.name} WHERE {condition}").fetchone()[0]


class Log(Appended):
    def __init__(self, name, oracle, user):
        super().__init__(name, oracle, f"json:tail:{name}")
        self.user = user
        user.write(name, "")

    def send(self, rows):
        self.user.write(self.name, records(*rows), "a")

    def lose_old_rows(self, _rng):
        self.remaining = f"rowid > {self.count()}"
        (self.user.home / self.name).unlink()
        self.user.write(self.name, "")

    def spoil(self):
        self.user.write(self.name, MALFORMED + "\n", "a")
        self.trouble = "stopped"


class NumberedLog(Log):
    """Its column `a` has the consecutive numbers that a webhook expects."""

    def invent(self, rng, count):
        return [row | {"a": number} for number, row in enumerate(super().invent(rng, min(count, 50)), self.count())]


class Topic(Appended):
    """It has two partitions, and a row is in partition k % 2."""

    def __init__(self, name, oracle, topics, topic, cable):
        super().__init__(name, oracle, f"json:kafka://{cable.address}/{topic}")
        self.topics, self.topic, self.cable = topics, topics.server.create_topic(topic, 2), cable
        self.last_lost = [0, 0]  # Each partition has lost its rows up to this rowid.

    def send(self, rows):
        self.topics.write(self.topic, [{"value": json.dumps(row), "partition": row["k"] % 2} for row in rows])

    def lose_old_rows(self, rng):
        """Retention deletes some or all of the messages that the job has read."""
        for partition, former in enumerate(self.last_lost):
            last = self.last_lost[partition] = rng.choice((rng.randint(former, self.count()), self.count()))
            self.topics.delete_before(self.topic, self.count(f"k % 2 = {partition} AND rowid <= {last}"), partition)
        self.remaining = "rowid > iif(k % 2 = 0, {}, {})".format(*self.last_lost)

    def lose_unread_rows(self):
        """Retention overtakes the job in both partitions, so the table must stop instead of skipping the gap."""
        self.cable.cut()
        self.send([{"k": partition, "a": 1, "b": 1} for partition in range(2)])
        for partition in range(2):
            self.topics.delete_before(self.topic, self.topics.kafka.OFFSET_END, partition)
        self.cable.mend()
        self.trouble = "stopped"


class Changing(Input):
    """The job keeps its rows. A change whose `v` is None deletes the row."""
    COLUMNS = "id bigint PRIMARY KEY, k bigint, v bigint"
    deleted_share = 0.2

    def invent(self, rng, count):
        return [{"id": key, "k": rng.randrange(20), "v": None if rng.random() < self.deleted_share else rng.randrange(100)}
                for key in rng.sample(range(KEPT_ROWS), count)]

    def copy(self, rows):
        rows = {row["id"]: row for row in rows}.values()  # Only the last change of each row counts.
        self.oracle.executemany(f"INSERT OR REPLACE INTO {self.name} VALUES (:id, :k, :v)", rows)
        self.oracle.executemany(f"DELETE FROM {self.name} WHERE id = :id", [row for row in rows if row["v"] is None])


class Upserts(Changing):
    deleted_share = 0

    def __init__(self, name, oracle, user):
        super().__init__(name, oracle, f"json:tail:{name} changes=upserts key=id")
        self.user = user
        user.write(name, "")

    def send(self, rows):
        self.user.write(self.name, records(*rows), "a")


class Weights(Changing):
    """Unlike a repeated upsert, a change that the job applies twice makes this table wrong."""
    COLUMNS = "id bigint, k bigint, v bigint"

    def __init__(self, name, oracle, user):
        super().__init__(name, oracle, f"json:tail:{name} changes=weights")
        self.user, self.current = user, {}
        oracle.execute(f"CREATE UNIQUE INDEX {name}_id ON {name} (id)")
        user.write(name, "")

    def send(self, rows):
        deleted = [self.current.pop(row["id"]) | {"weight": -1} for row in rows if row["id"] in self.current]
        inserted = {row["id"]: row | {"weight": 1} for row in rows if row["v"] is not None}
        self.current |= inserted
        self.user.write(self.name, records(*deleted, *inserted.values()), "a")


class PostgresTable(Changing):
    def __init__(self, name, oracle, connection, cable):
        super().__init__(name, oracle, SERVER.url(name).replace(SERVER.address, cable.address) + " changes=on")
        self.connection, self.cable = connection, cable
        sql(f"DROP TABLE IF EXISTS {name}; CREATE TABLE {name} ({self.COLUMNS})")

    def send(self, rows):
        self.connection.execute(
            f"""MERGE INTO {self.name} old USING json_populate_recordset(NULL::{self.name}, %s) new ON old.id = new.id
                WHEN MATCHED AND new.v IS NULL THEN DELETE
                WHEN MATCHED THEN UPDATE SET k = new.k, v = new.v
                WHEN NOT MATCHED AND new.v IS NOT NULL THEN INSERT VALUES (new.id, new.k, new.v)""", [json.dumps(rows)])


@contextlib.contextmanager
def writing(inputs, seed):
    """Another thread writes to the inputs from before the block until after it. The block must not use the oracle."""
    rng, has_begun, has_ended = random.Random(seed), threading.Event(), threading.Event()

    def write():
        while not has_ended.wait(0.005):
            has_begun.set()
            for each in inputs:
                each.write(rng, rng.randint(1, 10))
    with ThreadPoolExecutor(1) as thread:
        writer = thread.submit(write)
        try:
            has_begun.wait()
            yield
        finally:
            has_ended.set()
        writer.result()
