"""The cases of test/released/run whose jobs serve views."""
from __future__ import annotations

import contextlib
import re
import subprocess
from collections.abc import Callable, Iterator

from harness.checks import PATIENCE_S, check, eventually
from harness.faults.job_faults import Json
from harness.real_cluster import Cluster
from released.released_stores import COLORS, NINTH, ROWS, TIMED, check_no_damage, nodes, read, text, write

SCRIPT = """CREATE TABLE events (n bigint, color text) FROM 'json:tail:in';
CREATE MATERIALIZED VIEW totals AS SELECT color, sum(n) AS total FROM events GROUP BY ALL;
CREATE MATERIALIZED VIEW numbers AS SELECT n, color FROM events;
CREATE INDEX ON numbers (color)"""
HAS_MANY_EPOCHS = "SELECT min(epoch) > 20 FROM rainstorm_views"  # A job that starts anew without a rate needs fewer.
Client = Callable[[str], list[str]]  # It returns the rows of a query, with commas between the values.


@contextlib.contextmanager
def serving(c: Cluster, *options: str, script: str = SCRIPT,
            started: Callable[[subprocess.Popen[bytes]], None] = lambda _job: None) -> Iterator[str]:
    """Runs the job, passes its process to `started`, yields its URL, and kills it."""
    log, words = c.path("views.log"), ["--state", "./state", "--listen", "0", *options, script]
    with open(log, "wb") as errors, c.running("sql", *words, stderr=errors) as job:
        started(job)
        url = re.compile(r"(postgresql://\S+)\n")
        eventually("the job listens", lambda: bool(url.search(read(log))) or read(log))
        yield url.findall(read(log))[0]
        check(job.poll() is None, read(log))


def lines_of(done: subprocess.CompletedProcess[str]) -> list[str]:
    """The command fails while the job starts, and its message then stands in for the rows."""
    return (done.stderr if done.returncode else done.stdout).splitlines()


def psql(url: str) -> Client:
    return lambda query: lines_of(subprocess.run(["psql", "-XAt", "-F,", url, "-c", query], capture_output=True,
                                                 encoding="utf-8", timeout=PATIENCE_S))


def sql_command(c: Cluster) -> Client:
    return lambda query: lines_of(c.run("sql", "--cluster", c.folder, "--job", "shop", query, wanted=None))[1:]


def await_answer(client: Client, query: str, lines: list[str]) -> None:
    def agrees() -> bool | str:
        return sorted(found := client(query)) == sorted(lines) or str(found)
    eventually(query, agrees)


def await_views(client: Client, count: int) -> None:
    """Waits until the views show the first `count` rows. The second query uses the index."""
    groups = {color: [n for n, each, _ in ROWS[:count] if each == color] for color in COLORS}
    await_answer(client, "SELECT * FROM totals", [f"{color},{sum(numbers)}" for color, numbers in groups.items()])
    await_answer(client, "SELECT n FROM numbers WHERE color = 'red'", [str(n) for n in groups["red"]])


class ServedViews:
    """A job with --listen that was killed after half of its input."""
    name, since = "served_views", NINTH
    EARLY = 50  # Rows.

    def store(self, c: Cluster) -> Json:
        write("in", text(TIMED[:self.EARLY]))
        with serving(c, "--rate", "40/s") as url:
            await_views(psql(url), self.EARLY)
            await_answer(psql(url), HAS_MANY_EPOCHS, ["t"])
        return {}

    def verify(self, c: Cluster, _facts: Json) -> None:
        with serving(c) as url:
            await_views(psql(url), self.EARLY)
            await_answer(psql(url), HAS_MANY_EPOCHS, ["t"])
            with open("in", "a", encoding="utf-8") as log:
                log.write(text(TIMED[self.EARLY:]))
            await_views(psql(url), len(ROWS))


class ClusterViews:
    """One node that was killed while a job served views of a stream."""
    name, since = "cluster_views", NINTH
    EARLY = 50  # Rows.

    @staticmethod
    def append(c: Cluster, lines: list[str]) -> None:
        write("part", text(lines))
        c.run("run", "file:part > stream:in")

    def store(self, c: Cluster) -> Json:
        write("shop.sql", SCRIPT.replace("tail:in", "stream:in"))
        with nodes(c, 1) as faults:
            c = faults.cluster
            c.run("stream", "create", "in", "--keep", "forever")
            self.append(c, TIMED[:self.EARLY])
            c.run("submit", "--serve", "--name", "shop", "--detach", "--rate", "40/s", "shop.sql")
            await_views(sql_command(c), self.EARLY)
        return {}

    def verify(self, c: Cluster, _facts: Json) -> None:
        with nodes(c, 1) as faults:
            c = faults.cluster
            await_views(sql_command(c), self.EARLY)
            self.append(c, TIMED[self.EARLY:])
            await_views(sql_command(c), len(ROWS))
            check_no_damage(faults)
