"""What the suites of the MySQL source share: their server, and a user who follows its tables."""
import contextlib
import json
import os
import select
from collections import Counter

from harness.checks import PATIENCE_S, check, eventually
from harness.oracles.capture_replay import events_in
from harness.servers.mysql_server import PASSWORD, MysqlServer
from harness.user import User

SERVER = MysqlServer()
sql, url = SERVER.sql, SERVER.url


def same(found, expected):
    check(found == expected, f"found {str(found)[:900]}, expected {str(expected)[:900]}")


def create(table, rows=3, server=SERVER):
    server.sql(f"CREATE TABLE {table} (k int PRIMARY KEY, v int); SET cte_max_recursion_depth = 10000000; INSERT INTO {table} "
               f"WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < {rows}) SELECT n, n FROM s")


class Job:
    """A running job, whose messages can be awaited."""

    def __init__(self, process):
        self.process, self.messages = process, b""

    def said(self):
        while select.select([self.process.stderr], [], [], 0)[0] and (more := os.read(self.process.stderr.fileno(), 1 << 16)):
            self.messages += more
        return self.messages.decode(errors="replace")

    def awaits(self, what, holds):
        def is_done():
            check(self.process.poll() is None, f"the job has ended: {self.said()}")
            return holds()
        eventually(what, is_done)

    def await_message(self, words):
        self.awaits(words, lambda: words in self.said() or self.said())

    def await_error(self, *words):
        eventually("the job ends", lambda: (self.said() is not None and self.process.poll() is not None) or self.said())
        check(self.process.returncode > 0 and all(word in self.said() for word in words), self.said())
        return self.said()


class Follower(User):
    """Its jobs have a state, and write to out.jsonl."""

    def __init__(self, cluster):
        super().__init__(cluster)
        cluster.environment |= SERVER.environment() | {"XDG_CONFIG_HOME": str(self.home), "XDG_STATE_HOME": str(self.home)}

    def connect(self, **connections):
        (self.home / "rainstorm").mkdir(exist_ok=True)
        self.write("rainstorm/connections.yaml", json.dumps(connections))
        (self.home / "rainstorm/connections.yaml").chmod(0o600)

    def refused(self, words, *command, **variables):
        done = self.run(*command, wanted=None, **variables)
        check(done.returncode > 0 and all(word in done.stderr for word in words), f"{command}: {done.stderr}")
        check(PASSWORD not in done.stderr + done.stdout, "the password is not shown")
        return done.stderr

    def refuses_source(self, source, *words):
        return self.refused(words, "check", "--connect", f"{source} > json:- changes=weights")

    @contextlib.contextmanager
    def running(self, *command):
        process = self.start(*command)
        try:
            yield Job(process)
        finally:
            process.kill()
            process.communicate(timeout=PATIENCE_S)

    def follows(self, source, *options, stages=""):
        sink = "json:out.jsonl" + ("" if "changes=events" in source else " changes=weights")
        return self.running("run", "--state", "./state", *options, f"{source} {stages} > {sink}")

    def lines(self, name="out.jsonl"):
        return events_in(self.read(name))

    def rows(self, name="out.jsonl"):
        """Returns the current rows, without the columns that are null."""
        counts = Counter()
        for change in self.lines(name):
            weight = change.pop("weight")
            counts[tuple(value for value in change.values() if value is not None)] += weight
        check(min(counts.values(), default=0) >= 0, "only rows that were inserted are deleted")
        return +counts

    def await_result(self, job, query, server=SERVER, name="out.jsonl"):
        expected = Counter(tuple(value for value in row if value is not None) for row in server.sql(query))
        job.awaits(query, lambda: (found := self.rows(name)) == expected or
                   f"{str(found - expected)[:300]} instead of {str(expected - found)[:300]}; {job.said()}")

    def await_events(self, job, count):
        job.awaits(f"{count} events", lambda: len(self.lines()) >= count or f"{self.lines()}; {job.said()}"[-2000:])
        return self.lines()
