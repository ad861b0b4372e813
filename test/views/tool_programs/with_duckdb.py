"""Reads the server at the URL of its argument through DuckDB's postgres extension.

DuckDB's makers publish the extension in no package registry, so a third party's package supplies the file. DuckDB loads it only
if it has their signature.
"""
import sys
from importlib.resources import files

import duckdb
from steps import step

URL = sys.argv[1]
EXTENSION = files("duckdb_extension_postgres_scanner") / f"extensions/v{duckdb.__version__}/postgres_scanner.duckdb_extension"
SIGNED_AND_LOCAL = {"allow_unsigned_extensions": False, "allow_community_extensions": False,
                    "autoinstall_known_extensions": False}
FILTERS = [
    "id = 7", "id IN (3, 5, 99)", "customer <> 2 AND total > 50.5", "note IS NULL", "note = 'it''s 5'", "note > 'GIFT 3'",
    r"note = 'Back\slash 2'", "note LIKE '50%'", "due >= DATE '2026-04-15'", "id < 3 OR id > 48",
    "placed BETWEEN '2026-03-02 00:00:00+05:30' AND '2026-03-03 00:00:00Z'", "details ->> '$.to.city' = 'c1'"]
KIND_FILTERS = [
    "b", "small = -32768", "big = 9223372036854775807", "exact < -0.0001", "f4 = 2.5", "f8 > 1e299", "t = ''",
    r"bytes = '\x00\xFF\x5CA'::blob", "u = '6ba7b810-9dad-11d1-80b4-00c04fd430c8'", "d < '2000-01-01'", "clock > '12:00'",
    "ts = '1969-07-20 20:17:40.5'", "tz > '2026-07-01 08:00:00.123Z'", "span > INTERVAL 1 DAY", "len(numbers) = 3"]
STATEMENTS = [
    f"ATTACH '{URL}' AS shop (TYPE postgres, READ_ONLY)", "USE shop.public", "SHOW TABLES",
    *(f"{verb} {table}{order}" for table in ("orders", "customers", "kinds", "spend")
      for verb, order in (("DESCRIBE", ""), ("FROM", " ORDER BY 1"))),
    "SELECT table_name, constraint_text FROM duckdb_constraints() WHERE schema_name = 'public' ORDER BY ALL",
    "SELECT table_name, index_name FROM duckdb_indexes() WHERE schema_name = 'public' ORDER BY ALL",
    *(f"SELECT id FROM orders WHERE {test} ORDER BY id" for test in FILTERS),
    *(f"SELECT id FROM kinds WHERE {test} ORDER BY id" for test in KIND_FILTERS),
    "SELECT count(*) FROM orders", "SELECT id FROM orders ORDER BY placed DESC LIMIT 3 OFFSET 1",
    "SELECT customer, avg(total), max(placed) FROM orders GROUP BY ALL ORDER BY ALL",
    "SELECT name, total FROM customers c LEFT JOIN spend ON customer = c.id WHERE country = 'IN' ORDER BY ALL",
    "FROM postgres_query('shop', 'SELECT customer, max(placed), count(*) FROM orders GROUP BY 1') ORDER BY 1",
    "FROM postgres_query('shop', 'SELECT sum(total) FROM orders')",
    "FROM postgres_query('shop', 'SELECT * FROM kinds') ORDER BY 1",
    "BEGIN", "CREATE TABLE memory.main.copied AS FROM orders", "SELECT sum(orders) FROM spend", "COMMIT",
    "FROM memory.main.copied ORDER BY id", "CALL postgres_clear_cache()",
    "SET pg_use_text_protocol = true", "FROM kinds ORDER BY id",
    f"ATTACH '{URL}' AS one_schema (TYPE postgres, SCHEMA 'public')", "FROM one_schema.spend ORDER BY 1"]


def answer(statement: str) -> object:
    found = database.execute(statement).to_arrow_table()
    return str(found.schema), found.to_pylist()


database = duckdb.connect(config=SIGNED_AND_LOCAL)
database.load_extension(str(EXTENSION))
for statement in STATEMENTS:
    step(statement.replace(URL, "URL"), lambda: answer(statement))
