"""The cases of test/released/run for the operators on changing rows that released_operators.py does not reach.

Each job is killed while an epoch is durable but not acknowledged."""
from __future__ import annotations

import json
import signal
import subprocess
from dataclasses import replace
from pathlib import Path

from harness.checks import check
from harness.faults.job_faults import Json
from harness.real_cluster import Cluster
from released import released_connectors as connectors
from released.released_operators import CHANGES, CHANGING, INPUTS, LIVE, LONG_LIFE, WEIGHTS, OperatorState
from released.released_stores import COLORS, ROWS, START_S, TENTH, text, write
from released.released_views import await_answer, psql, serving
from views.served import thread_names

TABLES = f"""CREATE TABLE c (n bigint, color text, word text, t timestamp) FROM '{CHANGING}';
CREATE TABLE u (n bigint, color text, word text, t timestamp) FROM '{LIVE} changes=upserts key=word';
CREATE TABLE d (id bigint, n bigint) FROM 'json:tail:debezium.json until=idle changes=debezium key=id';
CREATE TABLE b (n bigint, u timestamp, WATERMARK FOR u AS u) FROM 'csv:tail:other.csv until=idle';"""
INPUTS["debezium.json"] = [json.dumps({"op": "d", "before": {"id": n % 11}, "after": None} if n % 4 == 0 else
                                      {"op": "u", "before": None, "after": {"id": n % 11, "n": n}}) for n, _, _ in ROWS]
REMAINING = [row for row in ROWS if row[0] > 90 or (row[0] + 10) % 3]  # The rows that CHANGES does not delete.


def on_tables(operator: str, query: str, *forms: str, setting: str = "") -> OperatorState:
    return OperatorState(operator, f"{TABLES} {setting} COPY ({query}) TO '{WEIGHTS}'", forms, "durable.commit-durable:50",
                         TENTH)


def check_forms(*forms: str) -> None:
    stored = b"".join(path.read_bytes() for path in Path("state").iterdir() if path.is_file())
    check(all(form.encode() in stored for form in forms), f"the plan lacks one of {forms}")


class ChangingCopy(connectors.Job):
    def text(self, case: str, live: bool = False) -> str:
        return f"{CHANGING} | select n, color > postgres://postgres/{case}.{self.name} key=n"

    def answer(self, live: bool = False) -> list[str]:
        return [f"{n} {color}" for n, color, _ in REMAINING]


class UpsertedTable(connectors.State):
    """Changing rows on their way into a table with a key."""
    since = TENTH

    def leave(self, c: Cluster) -> None:
        write("changes.csv", text(CHANGES))
        c.run(*self.command(), "--rate", "20/s", wanted=-signal.SIGKILL, failpoint="durable.commit-durable:110")
        check_forms("weights-to-upserts")

    def resume(self, c: Cluster) -> None:
        c.run(*self.command())
        connectors.check_lines("the table", text(self.jobs[0].results(self.name)), self.jobs[0].answer())


class ChangingViews:
    """Served views of a table with deletions. The cases differ in the step of a commit at which the job was killed."""
    since = TENTH
    SCRIPT = """CREATE TABLE c (n bigint, color text) FROM 'csv:tail:changes.csv changes=weights';
        CREATE MATERIALIZED VIEW totals AS SELECT color, sum(n) AS total, max(n) AS high FROM c GROUP BY ALL;
        CREATE MATERIALIZED VIEW gaps AS SELECT n, color, high - n AS gap FROM c JOIN totals USING (color);
        CREATE INDEX ON gaps (color)"""

    def __init__(self, step: str) -> None:
        self.name, self.failpoint = f"changing_views_{step.replace('-', '_')}", f"durable.{step}:60"

    def store(self, c: Cluster) -> Json:
        write("changes.csv", text(CHANGES))
        c.run("sql", "--state", "./state", "--listen", "0", "--rate", "20/s", self.SCRIPT, wanted=-signal.SIGKILL,
              failpoint=self.failpoint)
        check_forms("kept-rows", "views", "weighted-join", "weighted-stats")
        return {"has_circuit": True}  # Release 0.5.0 has a task for each operator, and has left no such fact.

    def verify(self, c: Cluster, facts: Json) -> None:
        groups = {color: [n for n, each, _ in REMAINING if each == color] for color in COLORS}
        jobs: list[subprocess.Popen[bytes]] = []
        with serving(c, script=self.SCRIPT, started=jobs.append) as url:
            await_answer(psql(url), "SELECT n FROM c", [str(n) for n, _, _ in REMAINING])
            await_answer(psql(url), "FROM totals", [f"{color},{sum(group)},{max(group)}" for color, group in groups.items()])
            await_answer(psql(url), "SELECT gap FROM gaps WHERE color = 'red'",
                         [str(max(groups["red"]) - n) for n in groups["red"]])
            await_answer(psql(url), "SELECT min(epoch) > 10 FROM rainstorm_views", ["t"])
            check(("join.0" in thread_names(jobs[0].pid)) != facts.get("has_circuit", False),
                  "the job resumes with the tasks that it had")
        self.check_update(c)

    def check_update(self, c: Cluster) -> None:
        """The first update moves all states to a circuit. An input that was read again would double the rows."""
        script = self.SCRIPT + "; CREATE MATERIALIZED VIEW widest AS SELECT color, max(gap) AS gap FROM gaps GROUP BY color"
        jobs: list[subprocess.Popen[bytes]] = []
        with serving(c, "--update", script=script, started=jobs.append) as url:
            await_answer(psql(url), "SELECT count(*) FROM widest", [str(len(COLORS))])
            check("join.0" not in thread_names(jobs[0].pid), "the update has made a circuit")
            with open("changes.csv", "a", encoding="utf-8") as log:
                log.write(text([f"10000,red,late,{START_S},1"]))
            reds = [n for n, color, _ in REMAINING if color == "red"]
            await_answer(psql(url), "SELECT gap FROM widest WHERE color = 'red'", [str(10_000 - min(reds))])
            await_answer(psql(url), "SELECT count(*) FROM c", [str(len(REMAINING) + 1)])


INNER_JOIN = on_tables("weighted_inner_join", "SELECT c.n, u.n AS m FROM c JOIN u USING (word)", "weighted-join")
OF_040 = [  # Release 0.4.0 has these too.
    INNER_JOIN,
    replace(INNER_JOIN, operator="weighted_half_released", failpoint="durable.mid-release:90"),
    on_tables("weighted_full_join", "SELECT c.n, u.n AS m FROM c FULL JOIN u ON c.n = u.n", "weighted-join"),
    on_tables("weighted_semi_join", "SELECT n FROM c WHERE n IN (SELECT n FROM u)", "weighted-join"),
    on_tables("weighted_anti_join", "SELECT n FROM c WHERE NOT EXISTS (SELECT 1 FROM u WHERE u.n = c.n)", "weighted-join"),
    on_tables("weighted_total", "SELECT n FROM c WHERE n > (SELECT avg(n) FROM c)", "weighted-join", "weighted-stats"),
    on_tables("weighted_distinct", "SELECT DISTINCT color, n % 4 AS rest FROM c", "weighted-"),
    on_tables("weighted_limit", "SELECT n FROM c ORDER BY word, n LIMIT 9 OFFSET 3", "weighted-top"),
    on_tables("weighted_quantile", "SELECT color, median(n) AS m, count(DISTINCT word) AS w FROM c GROUP BY color", "weighted-"),
    on_tables("weighted_frame", "SELECT n, sum(n) OVER (PARTITION BY color ORDER BY n) AS total FROM c", "weighted-over"),
    on_tables("debezium", "SELECT id, n FROM d", "upserts-to-weights"),
    UpsertedTable("upserted_table", ChangingCopy("current", "file", "postgres")),
]
CASES = [
    *OF_040,
    on_tables("changing_asof_join", "SELECT c.n, u.n AS m FROM c ASOF JOIN u ON c.color = u.color AND c.t > u.t",
              "weighted-join"),
    on_tables("expiring_top", "SELECT n FROM b QUALIFY row_number() OVER (PARTITION BY n % 3 ORDER BY n DESC) <= 2",
              "weighted-top", setting=LONG_LIFE),
    # The gate holds all results from the fifth row until the 95th, since the query fails in between.
    on_tables("gate", "SELECT 1000 // CASE WHEN max(n) BETWEEN 5 AND 95 THEN 0 ELSE count(*) END AS part FROM c", "gate"),
    *map(ChangingViews, ("commit-durable", "mid-release", "before-ack")),
]
