"""The case of test/released whose job serves views."""
from __future__ import annotations

import contextlib
import re
import subprocess
from collections.abc import Iterator

from job_faults import Json
from real_cluster import PATIENCE_S, Cluster, check, eventually
from released_stores import COLORS, NINTH, ROWS, TIMED, read, text, write

SCRIPT = """CREATE TABLE events (n bigint, color text) FROM 'json:tail:in';
CREATE MATERIALIZED VIEW totals AS SELECT color, sum(n) AS total FROM events GROUP BY ALL;
CREATE MATERIALIZED VIEW numbers AS SELECT n, color FROM events;
CREATE INDEX ON numbers (color)"""
HAS_MANY_EPOCHS = "SELECT min(epoch) > 20 FROM rainstorm_views"  # A job that starts anew without a rate needs fewer.


@contextlib.contextmanager
def serving(c: Cluster, *options: str) -> Iterator[str]:
    """Runs the job, yields its URL, and kills it."""
    log, command = c.path("views.log"), [c.binary, "sql", "--state", "./state", "--listen", "0", *options, SCRIPT]
    with open(log, "wb") as errors, subprocess.Popen(command, env=c.environment, stdin=subprocess.DEVNULL, stderr=errors) as job:
        try:
            url = re.compile(r"(postgresql://\S+)\n")
            eventually("the job listens", lambda: bool(url.search(read(log))) or read(log))
            yield url.findall(read(log))[0]
            check(job.poll() is None, read(log))
        finally:
            job.kill()


def await_answer(url: str, query: str, lines: list[str]) -> None:
    def agrees() -> bool | str:
        done = subprocess.run(["psql", "-XAt", url, "-c", query], capture_output=True, encoding="utf-8", timeout=PATIENCE_S)
        return sorted(done.stdout.splitlines()) == sorted(lines) or done.stdout + done.stderr
    eventually(query, agrees)


def await_views(url: str, count: int) -> None:
    """Waits until the views show the first `count` rows. The second query uses the index."""
    groups = {color: [n for n, each, _ in ROWS[:count] if each == color] for color in COLORS}
    await_answer(url, "SELECT * FROM totals", [f"{color}|{sum(numbers)}" for color, numbers in groups.items()])
    await_answer(url, "SELECT n FROM numbers WHERE color = 'red'", [str(n) for n in groups["red"]])


class ServedViews:
    """A job with --listen that was killed after half of its input."""
    name, since = "served_views", NINTH
    EARLY = 50  # Rows.

    def store(self, c: Cluster) -> Json:
        write("in", text(TIMED[:self.EARLY]))
        with serving(c, "--rate", "40/s") as url:
            await_views(url, self.EARLY)
            await_answer(url, HAS_MANY_EPOCHS, ["t"])
        return {}

    def verify(self, c: Cluster, _facts: Json) -> None:
        with serving(c) as url:
            await_views(url, self.EARLY)
            await_answer(url, HAS_MANY_EPOCHS, ["t"])
            with open("in", "a", encoding="utf-8") as log:
                log.write(text(TIMED[self.EARLY:]))
            await_views(url, len(ROWS))
