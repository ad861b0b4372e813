"""Runs a tool on a job's views and on a PostgreSQL with the same rows, and compares the answers of its steps.

The steps in differing_steps.toml must still differ, and all others must agree.
"""
import difflib
import json
import os
import re
import subprocess
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import real_cluster
from harness.checks import PATIENCE_S, check
from harness.servers.postgres_client import SERVER, Client, sql
from harness.servers.postgres_server import PASSWORD
from harness.servers.servers import Unavailable
from views.served import Login, Served
from views.tool_programs.installation import PROGRAMS

# Maps the name of each step to its answer. The answer of a step that has failed starts with FAILED.
Answers = dict[str, str]
Tool = Callable[[Login, Path], Answers]
DIFFERING = tomllib.loads((PROGRAMS / "differing_steps.toml").read_text())
FAILED = "FAILED: "

TABLES = r"""
CREATE TABLE orders (id bigint PRIMARY KEY, customer int, total numeric(10,2), placed timestamptz, due date, note text,
  details jsonb);
INSERT INTO orders SELECT n, n % 7, n * 1.25, '2026-03-01Z'::timestamptz + n * interval '97 minutes', '2026-03-01'::date + n,
  (ARRAY['it''s ', '50%_off ', 'Back\slash ', 'GIFT ', NULL])[n % 5 + 1] || n,
  CASE WHEN n % 10 > 0 THEN jsonb_build_object('size', n % 4, 'gift', n % 3 = 0, 'to', jsonb_build_object('city', 'c' || n % 3),
                                               'tags', jsonb_build_array('t' || n % 2, 'all')) END
  FROM generate_series(1, 50) n;
UPDATE orders SET details = details || '{"coupon": null}' WHERE id % 8 = 0;
CREATE TABLE customers (id int PRIMARY KEY, name varchar(20), country char(2));
INSERT INTO customers SELECT n, 'Customer ' || n, (ARRAY['DE', 'IN', 'US'])[n % 3 + 1] FROM generate_series(0, 7) n;
CREATE TABLE kinds (id int PRIMARY KEY, b bool, small smallint, big bigint, exact numeric(20,4), f4 real, f8 float8, t text,
  j jsonb, bytes bytea, u uuid, d date, clock time, ts timestamp, tz timestamptz, span interval, numbers bigint[], words text[]);
INSERT INTO kinds VALUES
  (1, true, -32768, 9223372036854775807, -1234567890.0001, 0.1, 1e300, E'tab\there \\ "é" 😀', '{"a":[1,2]}', '\x00ff5c41',
   '6ba7b810-9dad-11d1-80b4-00c04fd430c8', '1999-12-31', '23:59:59.25', '1969-07-20 20:17:40.5', '2026-07-01 10:00:00.123456+02',
   '3 days 04:05:06', '{1,NULL,-3}', '{"a b",NULL,"",c}'),
  (2, false, 0, 0, 0, 2.5, -0.5, '', '[]', '', '00000000-0000-0000-0000-000000000000', '2000-01-01', '00:00', '2000-01-01',
   '2026-01-01Z', '-00:00:01', '{}', '{}');
INSERT INTO kinds (id) VALUES (3)"""
NAMES = ("orders", "customers", "kinds")
SPEND = "SELECT customer, sum(total) AS total, count(*) AS orders FROM orders GROUP BY customer"
SPEND_ROWS = SPEND.replace("sum(total)", "sum(total)::numeric(38,2)")
# A job lists a view as a table, since tools look for keys only in tables and many of them list no materialized views.
SPEND_AS_TABLE = f"CREATE TABLE spend AS {SPEND_ROWS}; ALTER TABLE spend ADD PRIMARY KEY (customer)"
# The commands that ask for views must show it as a view with a primary key, which PostgreSQL adds only to a table.
SPEND_AS_VIEW = f"""CREATE MATERIALIZED VIEW spend AS {SPEND_ROWS};
UPDATE pg_class SET relkind = 'r' WHERE oid = 'spend'::regclass;
ALTER TABLE spend ADD PRIMARY KEY (customer);
UPDATE pg_class SET relkind = 'm' WHERE oid = 'spend'::regclass"""
INDEX_OF_SPEND = "CREATE INDEX ON spend (total, orders)"
# A view may have nulls in its key, so none of its columns is declared NOT NULL.
ALLOW_NULLS = f"UPDATE pg_attribute SET attnotnull = false WHERE attrelid = ANY('{{{','.join(NAMES)},spend}}'::regclass[])"


def run(home: Path, *command: Any, **variables: str) -> "subprocess.CompletedProcess[str]":
    """The tool sees neither the settings of the person who runs the test nor the variables that lead to another server."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(home), "LANG": "C.UTF-8", "TZ": "UTC", "PYTHONDONTWRITEBYTECODE": "1"}
    return subprocess.run(command, cwd=home, env=environment | variables, stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=10 * PATIENCE_S)


def steps_of(home: Path, *command: Any, **variables: str) -> Answers:
    """Runs a program that prints a line of JSON for each step, with its name and either its answer or its error."""
    done = run(home, *command, **variables)
    steps = [json.loads(line) for line in done.stdout.splitlines()]
    answers = {step["name"]: FAILED + step["error"] if "error" in step else step["answer"] for step in steps}
    check(len(answers) == len(steps), "each step has a name of its own")
    return answers | {"the program ends": "yes" if done.returncode == 0 else FAILED + done.stderr[-2000:]}


def reference_answers(tool: Tool, home: Path, as_view: bool) -> Answers:
    """PostgreSQL rewrites the SQL of a view, while a job must show it as it was written."""
    reference = Login(SERVER.port, "shop", PASSWORD)
    with reference.connect() as connection:
        connection.execute(f"{SPEND_AS_VIEW if as_view else SPEND_AS_TABLE}; {INDEX_OF_SPEND}; {ALLOW_NULLS}")
        try:
            answers = tool(reference, home)
        finally:
            connection.execute(f"DROP {'MATERIALIZED VIEW' if as_view else 'TABLE'} spend")
    return {name: re.sub(r" SELECT (orders\.)?customer,\n[^;]*", SPEND, answer) for name, answer in answers.items()}


def differences(expected: Answers, found: Answers) -> list[str]:
    """Returns a text for each step that has another answer."""
    def difference(name: str) -> str:
        lines = difflib.unified_diff(expected[name].splitlines(), found[name].splitlines(), n=1, lineterm="")
        return found[name] if found[name].startswith(FAILED) else "\n".join(list(lines)[2:40])
    missing = [name for name in expected if name not in found]
    return [f"== {name}\n{difference(name)}" for name in expected if name in found and found[name] != expected[name]] + [
        f"== {name}\nwas not reached" for name in missing]


def is_about(step: str, difference: str) -> bool:
    return difference.startswith(f"== {step}\n")


def comparison(tool: Tool, as_view: bool = False) -> Callable[[Any], None]:
    """With `as_view`, the reference has a materialized view where it otherwise has a table."""
    def compare(cluster: Any) -> None:
        user = Client(cluster)
        user.write("shop.sql", "".join(f"CREATE TABLE {name} FROM '{SERVER.url(name)} changes=on';\n" for name in NAMES) +
                   f"CREATE MATERIALIZED VIEW spend AS {SPEND};\n{INDEX_OF_SPEND};\nCREATE INDEX ON orders (customer)")
        try:
            expected = reference_answers(tool, user.home, as_view)
        except Unavailable as reason:
            cluster.told.append(f"SKIPPED: {reason}")
            return
        failures = {name: answer for name, answer in expected.items() if answer.startswith(FAILED)}
        check(len(expected) > 3 and not failures, f"PostgreSQL must answer each step: {failures or expected}")
        with Served(user, "sql", "-f", "shop.sql", "--state", "shop") as job:
            job.login.await_rows(f"SELECT {', '.join(f'(SELECT count(*) FROM {name})' for name in NAMES)}", [(50, 8, 3)])
            wrong = differences(expected, tool(job.login, user.home))
        cluster.told.append(f"{len(expected) - len(wrong)} of {len(expected)} steps agree")
        listed = [step for cause in DIFFERING.values() for step in cause.get(tool.__name__, [])]
        others = [each for each in wrong if not any(is_about(step, each) for step in listed)]
        check(not others, "\n".join(["- is PostgreSQL, and + is RainStorm", *others]))
        stale = [step for step in listed if not any(is_about(step, each) for each in wrong)]
        check(not stale, f"these steps agree now, so remove them from differing_steps.toml: {stale}")
    compare.__name__ = tool.__name__
    return compare


def create_databases() -> None:
    """The reference has the same name and the same owner as the job, so that the tools print the same."""
    sql(TABLES + "".join(f"; ALTER TABLE {name} REPLICA IDENTITY FULL" for name in NAMES))
    sql(f"CREATE ROLE rainstorm LOGIN SUPERUSER PASSWORD '{PASSWORD}'")
    sql("CREATE DATABASE shop OWNER rainstorm")
    with Login(SERVER.port, "shop", PASSWORD).connect() as reference:
        reference.execute(f"{TABLES}; CREATE INDEX ON orders (customer); ALTER SCHEMA public OWNER TO rainstorm")


def run_suite(comparisons: list[Callable[[Any], None]], usage: str) -> int:
    SERVER.settings.update(wal_level="logical", timezone="UTC", max_replication_slots=40, max_wal_senders=40)
    with SERVER:
        create_databases()
        return int(real_cluster.main(comparisons, usage))
