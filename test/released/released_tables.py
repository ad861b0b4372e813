"""The cases of test/released/run with tables that clients write, tables of MySQL, and tables of Iceberg."""
from __future__ import annotations

from pathlib import Path

from harness.checks import check, eventually
from harness.faults.job_faults import Json
from harness.real_cluster import Cluster
from harness.servers.iceberg_server import BUCKET
from released.released_capture import written
from released.released_connectors import SERVERS, connect, kill_when
from released.released_stores import COLORS, ELEVENTH, TIMED, text, write
from released.released_views import await_answer, psql, serving


class WrittenTables:
    """A job with two tables that clients write, and with an alert that was firing when the job was killed."""
    name, since = "written_tables", ELEVENTH
    SCRIPT = """CREATE TABLE limits (color text PRIMARY KEY, most numeric(6, 2) NOT NULL);
CREATE TABLE sales (color text, n bigint DEFAULT 7);
CREATE MATERIALIZED VIEW totals AS SELECT color, sum(n) AS total FROM sales GROUP BY ALL;
CREATE ALERT too_much FROM (SELECT color FROM totals JOIN limits USING (color) WHERE total > most) KEY (color) TO 'json:alerts'"""

    @staticmethod
    def await_alerts(*expected: tuple[str, str]) -> None:
        eventually("the alerts", lambda: (found := [(each["color"], each["alert_status"]) for each in written("alerts")]) ==
                   list(expected) or found)

    def store(self, c: Cluster) -> Json:
        with serving(c, script=self.SCRIPT) as url:
            client = psql(url)
            await_answer(client, "SELECT count(*) FROM totals", ["0"])
            client("INSERT INTO limits VALUES ('red', 1), ('grün', 20.5), ('blue', 0); DELETE FROM limits WHERE color = 'blue'")
            client("INSERT INTO sales (color) VALUES ('red'), ('grün'), ('grün')")
            self.await_alerts(("red", "firing"))
        return {}

    def verify(self, c: Cluster, _facts: Json) -> None:
        with serving(c, script=self.SCRIPT) as url:
            client = psql(url)
            await_answer(client, "SELECT * FROM limits", ["red,1.00", "grün,20.50"])
            client("INSERT INTO sales (color) VALUES ('grün')")
            await_answer(client, "SELECT * FROM totals", ["red,7", "grün,21"])
            self.await_alerts(("red", "firing"), ("grün", "firing"))
            client("UPDATE limits SET most = 9 WHERE color = 'red'")
            self.await_alerts(("red", "firing"), ("grün", "firing"), ("red", "resolved"))


class MysqlTables:
    """A job of rows and a job of events. They continue on a new server that was loaded from a dump with its GTIDs."""
    name, since, needs = "mysql_tables", ELEVENTH, {"mysql"}
    JOBS = {"rows": "mysql://mysql/kept changes=on > json:rows changes=weights",
            "events": "mysql://mysql/* changes=events > json:events"}
    CREATE = """CREATE TABLE kept (k int PRIMARY KEY, v varchar(9) CHARSET latin1, at datetime(3), j json);
INSERT kept VALUES (1, 'red', NULL, NULL), (2, 'grün', '2026-03-01 10:00:00.25', '{"a": 1.5}')"""
    CHANGE = "INSERT kept (k) VALUES (3)"

    def run_until(self, c: Cluster, **counts: int) -> None:
        for name, count in counts.items():
            kill_when(c, ["run", "--state", f"./{name}-state", self.JOBS[name]], lambda: len(written(name)) >= count)

    def store(self, c: Cluster) -> Json:
        connect(c, "unused")
        SERVERS["mysql"].sql(self.CREATE)
        self.run_until(c, rows=2, events=2)
        SERVERS["mysql"].sql(self.CHANGE)
        self.run_until(c, rows=3, events=3)
        return {"gtids": SERVERS["mysql"].sql("SELECT @@gtid_executed")[0][0]}

    def verify(self, c: Cluster, facts: Json) -> None:
        connect(c, "unused")
        SERVERS["mysql"].sql(f"{self.CREATE}; {self.CHANGE}; RESET BINARY LOGS AND GTIDS; SET GLOBAL gtid_purged = %s;"
                             "UPDATE kept SET v = 'new' WHERE k = 2", facts["gtids"])
        self.run_until(c, rows=5, events=4)
        old = {"k": 2, "v": "grün", "at": "2026-03-01T10:00:00.25", "j": {"a": 1.5}}
        check(written("rows")[3:] == [old | {"weight": -1}, old | {"v": "new", "weight": 1}], str(written("rows")))
        events = written("events")
        check([(event["op"], event["old"]) for event in events[3:]] == [("update", old)], str(events))
        check(events[3]["position"] == events[2]["position"] + 1, "the transactions are counted on")


class IcebergTables:
    """Jobs that append to one table and keep sums in another. A new catalog registers the stored tables."""
    name, since, needs = "iceberg_tables", ELEVENTH, {"iceberg", "postgres", "s3"}
    STAGES = {"appended": "select n, color", "summed": "by color | stats total=sum(n)"}
    EARLY = 50  # Rows.

    @staticmethod
    def totals(table: str) -> tuple[int, int]:
        """Returns the number of snapshots, and that of the rows that are not deleted."""
        summaries = [snapshot["summary"] for snapshot in SERVERS["iceberg"].snapshots(f"released.{table}")]
        last = summaries[-1] if summaries else {}
        return len(summaries), int(last.get("total-records", 0)) - int(last.get("total-position-deletes", 0))

    def run_until(self, c: Cluster, rows: int) -> None:
        for table, stages in self.STAGES.items():
            before, wanted = self.totals(table)[0], rows if table == "appended" else len(COLORS)
            job = f"json:tail:in | {stages} > iceberg://iceberg/released.{table} age=1s"
            kill_when(c, ["run", "--state", f"./{table}", job], lambda: (found := self.totals(table))[0] > before and
                      found[1] >= wanted)
            check(self.totals(table)[1] == wanted, f"{table} has {self.totals(table)[1]} rows")

    def store(self, c: Cluster) -> Json:
        connect(c, BUCKET)
        write("in", text(TIMED[:self.EARLY]))
        self.run_until(c, self.EARLY)
        for key, content in SERVERS["s3"].objects(BUCKET).items():
            Path("objects", key).parent.mkdir(parents=True, exist_ok=True)
            Path("objects", key).write_bytes(content)
        return {table: SERVERS["iceberg"].ask_table("GET", f"released.{table}")["metadata-location"] for table in self.STAGES}

    def verify(self, c: Cluster, facts: Json) -> None:
        connect(c, BUCKET)
        for path in filter(Path.is_file, Path("objects").rglob("*")):
            SERVERS["s3"].client().put_object(Bucket=BUCKET, Key=str(path.relative_to("objects")), Body=path.read_bytes())
        SERVERS["iceberg"].ask("POST", "namespaces", {"namespace": ["released"]})
        for table, location in facts.items():
            SERVERS["iceberg"].ask("POST", "namespaces/released/register", {"name": table, "metadata-location": location})
        check(self.totals("appended")[1] == self.EARLY, "the table is restored")
        with open("in", "a", encoding="utf-8") as file:
            file.write(text(TIMED[self.EARLY:]))
        self.run_until(c, len(TIMED))
