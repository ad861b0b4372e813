"""rainstorm.sql() with the binary of this build. test/connectors/formats/python_frames.py has the tests that need pandas and
pyarrow."""
from __future__ import annotations

import math
import os
import signal
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Iterator
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from pathlib import Path

import pytest
import rainstorm
from rainstorm import QueryError, QueryWarning, sql

PACKAGE = Path(__file__).resolve().parent
BINARY = Path(os.environ.get("RS_BINARY", PACKAGE.parent / "build/release/rainstorm"))


@pytest.fixture(autouse=True)
def in_own_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("PATH", str(BINARY.parent), prepend=os.pathsep)
    (tmp_path / "tmp").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path / "tmp"))
    monkeypatch.chdir(tmp_path)
    Path("t.csv").write_text("k,n,day\na,1,2026-03-01\nb,NA,\n")
    Path("log.jsonl").write_text('{"k":"a"}\n')
    yield
    assert not os.listdir(tmp_path / "tmp")


def append(text: str) -> None:
    with open("log.jsonl", "a") as file:
        file.write(text)


def test_rows_have_the_types_of_their_columns() -> None:
    result = sql("SELECT * FROM 't.csv'")
    assert (result.columns, result.types) == (["k", "n", "day"], ["VARCHAR", "BIGINT", "DATE"])
    assert result.rows() == list(result) == [("a", 1, date(2026, 3, 1)), ("b", None, None)]
    empty = sql("SELECT k, sum(n) / 2 AS half FROM 't.csv' WHERE n > 5 GROUP BY k")
    assert (empty.rows(), empty.types) == ([], ["VARCHAR", "DOUBLE"])
    row, = sql("""SELECT 0.10, 0.5::double, 'nan'::double, INTERVAL '1 month 2 days', '{"1": 2.5}'::map(integer, double)""")
    assert repr(row) == repr((Decimal("0.10"), 0.5, math.nan, timedelta(days=32), {1: 2.5}))


def test_a_later_record_may_add_a_column_or_break_a_sampled_type() -> None:
    Path("long.jsonl").write_text('{"n":1}\n' * 150_000 + '{"n":2.5,"new":"x"}\n')
    result = sql("FROM 'long.jsonl'")
    rows = result.rows()
    assert (result.columns, rows[0], rows[-1]) == (["n", "new"], (1, None), (2.5, "x"))


def test_each_kind_of_parameter_comes_back_as_it_was() -> None:
    values = [None, True, -5, 2**70, 0.1, -math.inf, Decimal("-1.50"), "", "007", "it's \"ü\" \\ `a` | b\n--\t?", b"\0\xff",
              date(2026, 3, 1), time(10, 0, 1, 500), datetime(2026, 3, 1, 10, 0, 0, 1), timedelta(days=-1, microseconds=5),
              datetime(2026, 3, 1, tzinfo=timezone.utc), uuid.UUID(int=7), [1, None], [["a"], []], {"a": [1]}]
    assert repr(sql("SELECT " + ", ".join("?" * len(values)), values).rows()) == repr([tuple(values)])


def test_a_parameter_is_never_read_as_sql() -> None:
    assert sql("SELECT k FROM 't.csv' WHERE k = ?", ["a' OR 'a' = 'a"]).rows() == []
    assert sql("SELECT $2 - $1, '?', $2 -- ?", [-1, 5]).rows() == [(6, "?", 5)]
    given = {"file": "t.csv", "keys": ["b", "c"], "most": 1}
    assert sql("SELECT k FROM read_csv($file) WHERE k = ANY($keys) LIMIT $most", params=given).rows() == [("b",)]
    assert sql("SELECT k FROM 't.csv' ORDER BY ?, k DESC", [1]).rows() == [("b",), ("a",)]
    for query, values, words in (("SELECT ?, ?", [1], r"\$2 has no value"), ("SELECT '?'", [1], "no such parameter"),
                                 ("FROM ?", ["t.csv | cat"], "expected a table"), ("SELECT ?", ["x" * 2**20], "1 MiB")):
        with pytest.raises(QueryError, match=words):
            sql(query, values)
    with pytest.raises(TypeError, match="params="):
        sql("SELECT $n", n=5)


def test_a_state_continues_only_with_its_own_parameters() -> None:
    script, options = "COPY (SELECT k FROM 't.csv' WHERE k = ?) TO 'out.csv'", ["--state", "./state"]
    for _ in range(2):
        assert sql(script, ["a"], options=options).rows() == []
    with pytest.raises(QueryError, match="belongs to another query"):
        sql(script, ["b"], options=options)
    assert Path("out.csv").read_text() == "k\na\n"


def test_errors_have_their_code_and_warnings_are_issued() -> None:
    with pytest.raises(QueryError) as caught:
        sql("SELECT dai FROM 't.csv'")
    assert (caught.value.code, caught.value.hint) == ("RS1027", "did you mean day?")
    with pytest.raises(QueryError, match=r"^RS\d{4}: .*\ba\b"):
        sql("SELECT k::integer FROM 't.csv'")
    with pytest.warns(QueryWarning, match="quarantined: 2"):
        assert sql("SELECT k::integer FROM 't.csv'", options=["--on-error", "quarantine"]).rows() == []


def test_a_live_result_is_iterated_until_the_loop_is_left() -> None:
    result = sql("SELECT k FROM 'tail:log.jsonl'")
    with pytest.raises(ValueError, match="never ends"):
        result.rows()
    seen = []
    for row in result:
        seen.append(row)
        append('{"k":"b"}\n')
        if len(seen) == 2:
            break
    assert seen == [("a",), ("b",)] and not os.listdir("tmp")
    assert sql("SELECT k FROM 'tail:log.jsonl' LIMIT 2").rows() == seen


@pytest.mark.parametrize("query", ["SELECT k, count(*) FROM {} GROUP BY k", "SELECT k, count(*) FROM {} GROUP BY k LIMIT 1",
                                   "SELECT k, 1 FROM {} ORDER BY k LIMIT 1"])
def test_rows_that_change_are_complete_only_when_the_input_ends(query: str) -> None:
    with sql(query.format("'tail:log.jsonl'")) as result, pytest.raises(ValueError, match="omit `tail:`") as refusal:
        result.rows()
    assert "LIMIT" not in str(refusal.value)
    assert sql(query.format("'tail:log.jsonl until=idle'")).rows() == [("a", 1, 1)]
    assert sql(query.format("'log.jsonl'")).rows() == [("a", 1)]


@pytest.mark.parametrize("query", ["SELECT k FROM 'tail:log.jsonl' OFFSET 1",
                                   "(SELECT k FROM 'tail:log.jsonl' LIMIT 1) UNION ALL SELECT k FROM 'tail:log.jsonl'"])
def test_only_a_limit_on_all_rows_ends_a_live_result(query: str) -> None:
    append('{"k":"a"}\n')
    with sql(query) as result, pytest.raises(ValueError, match="outermost query with LIMIT"):
        result.rows()
    assert sql(query + " LIMIT 1").rows() == [("a",)]


def test_rows_that_change_have_weights() -> None:
    with sql("SELECT k, count(*) AS n FROM 'tail:log.jsonl' GROUP BY k") as result:
        rows = iter(result)
        assert (result.changes, result.columns, next(rows)) == (True, ["k", "n", "weight"], ("a", 1, 1))
        append('{"k":"a"}\n')
        assert {next(rows), next(rows)} == {("a", 1, -1), ("a", 2, 1)}


@pytest.mark.parametrize("call", ["""list(sql("FROM 'tail:log.jsonl | ./announce'"))""",
                                  """sql("SELECT count(*) FROM 'range:1000000000000 | ./announce'")"""])
def test_an_interrupt_ends_the_query(call: str) -> None:
    os.mkfifo("started")
    Path("announce").write_text("#!/bin/sh\nif [ -p started ]; then echo > started; fi\nexec cat\n")
    Path("announce").chmod(0o755)
    program = f"""
import os, signal
from rainstorm import sql
signal.signal(signal.SIGINT, signal.default_int_handler)
try:
    {call}
except KeyboardInterrupt:
    os.wait()
"""
    environment = os.environ | {"PYTHONPATH": str(PACKAGE), "TMPDIR": os.path.abspath("tmp")}
    with subprocess.Popen([sys.executable, "-c", program], env=environment, stderr=subprocess.PIPE, text=True) as python:
        Path("started").read_text()
        python.send_signal(signal.SIGINT)
        assert python.communicate(timeout=30)[1].splitlines()[-1].startswith("ChildProcessError")


def test_a_result_shows_its_first_rows_and_keeps_them() -> None:
    result = sql("FROM 't.csv'")
    assert repr(result).splitlines() == ["k             n  day", "VARCHAR  BIGINT  DATE", "-------  ------  ----------",
                                         "a             1  2026-03-01", "b          NULL  NULL", "(2 rows)"]
    assert result.fetchall() == result.rows() == [("a", 1, date(2026, 3, 1)), ("b", None, None)]
    assert repr(sql("FROM range(300000)")).split()[-5:] == ["19", "(300,000", "rows,", "20", "shown)"]
    assert repr(sql("COPY (SELECT 1) TO 'out.csv'")) == "(0 rows)"


def test_shown_text_stays_text() -> None:
    result = sql("""SELECT ? AS "<i>", 'NULL' AS word""", ["<script>&\x1b[2J\n\u202e"])
    assert repr(result).splitlines()[3] == r'<script>&\x1b[2J\n\u202e  "NULL"'
    page = result._repr_html_()
    assert r"&lt;script&gt;&amp;\x1b[2J" in page and "&lt;i&gt;" in page and "<script>" not in page and "<i>" not in page


def test_showing_a_live_result_takes_no_row_away(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("rainstorm._sql.PREVIEW_S", 30)
    with sql("SELECT k FROM 'tail:log.jsonl'") as result:
        assert repr(result).splitlines()[3:] == repr(result).splitlines()[3:] == ["a", "(the next rows of a live result)"]
        rows = iter(result)
        assert next(rows) == ("a",)
        append('{"k":"b"}\n')
        assert ">b</td>" in result._repr_html_()
        assert next(rows) == ("b",)
    assert repr(result).endswith("has been ended)")
    with sql("SELECT k::integer FROM 'tail:log.jsonl'") as result:
        assert "has failed with RS" in repr(result)
        with pytest.raises(QueryError):
            list(result)


def test_a_result_is_a_table_of_another_query(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("tmp/it's a | [dir]*").mkdir()
    monkeypatch.setattr(tempfile, "tempdir", os.path.abspath("tmp/it's a | [dir]*"))
    first = sql("FROM 't.csv'")
    assert sql("SELECT a.k, b.n + 1 FROM a JOIN b USING (k) ORDER BY 1", a=first, b=first).rows() == [("a", 2), ("b", None)]
    assert len(first.rows()) == 2
    values = [None, True, -5, 2**70, 0.1, -math.inf, math.nan, Decimal("-1.50"), "", "007", "NA", "a\n\"b", b"\0\xff",
              date(2026, 3, 1), time(10, 0, 1, 500), datetime(2026, 3, 1, 10, 0, 0, 1), timedelta(days=-1, microseconds=5),
              datetime(2026, 3, 1, tzinfo=timezone.utc), uuid.UUID(int=7), [1, None], [["a"], []], {"a": [1]}]
    others = """{'x y': 1.5} AS "a.b", MAP {1: 'a'} AS "it's \"\"m", INTERVAL '1 month 2 days', TIMESTAMP '2026-03-01' - now()"""
    for condition in ("true", "false"):
        every = sql(f"SELECT {', '.join('?' * len(values))}, {others} WHERE {condition}", values)
        again = sql("FROM every", every=every)
        assert (again.columns, repr(again.rows())) == (every.columns, repr(every.rows()))
        assert again.types[1:] == every.types[1:]  # That of a bare null cannot be declared.
    Path("long.jsonl").write_text('{"n":1}\n' * 150_000 + '{"n":2.5,"new":"x"}\n')
    with pytest.warns(QueryWarning, match="first records have no `new`"):
        assert sql("FROM t WHERE new = 'x'", t=sql("FROM 'long.jsonl'")).rows() == [(2.5, "x")]
    scalar = sql("SELECT to_json('s')")
    assert sql("FROM t", t=scalar).rows() == scalar.rows()
    assert sql("SELECT count(*) FROM t", t=sql("FROM 'tail:log.jsonl' LIMIT 1")).rows() == [(1,)]
    with sql("FROM 'tail:log.jsonl'") as live, pytest.raises(ValueError, match="never ends"):
        sql("FROM t", t=live)
    os.rmdir(tempfile.gettempdir())


def test_only_tables_need_pandas_and_pyarrow(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in ("pandas", "pyarrow"):
        monkeypatch.setitem(sys.modules, module, None)
    result = rainstorm.sql("SELECT 1")
    assert result.rows() == [(1,)]
    with pytest.raises(ImportError, match="pip install pyarrow"):
        result.arrow()
