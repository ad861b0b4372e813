"""The Nexmark queries: RainStorm's jobs in examples/nexmark, and their SQL in peers/nexmark.sql."""
from __future__ import annotations

import re
import shlex
from dataclasses import dataclass
from pathlib import Path

from place import ROOT

COLUMNS = {
    "persons": "id BIGINT, name STRING, email_address STRING, credit_card STRING, city STRING, state STRING, date_time BIGINT, "
               "extra STRING",
    "auctions": "id BIGINT, item_name STRING, description STRING, initial_bid BIGINT, reserve BIGINT, date_time BIGINT, "
                "expires BIGINT, seller BIGINT, category BIGINT, extra STRING",
    "bids": "auction BIGINT, bidder BIGINT, price BIGINT, channel STRING, url STRING, date_time BIGINT, extra STRING",
}
GRADES = "price < 10000 AS low, price BETWEEN 10000 AND 999999 AS middle, price >= 1000000 AS high"
# How the work of the two engines compares in a query. Only the first two kinds count towards a mean.
STATELESS, STATEFUL = "equal, stateless", "equal"
FINITE = "finite input"  # RainStorm relies on the end of the input, while Flink streams.
REWRITTEN = "rewritten"  # The job has a cheaper plan than Nexmark's SQL.


@dataclass(frozen=True)
class Query:
    name: str
    title: str
    work: str
    key: str = ""  # If the result is updated as events arrive, the columns that identify one of its rows.
    in_sql: bool = False  # RainStorm runs the example in SQL instead of the one in verbs.

    @property
    def has_equal_work(self) -> bool:
        return self.work in (STATELESS, STATEFUL)

    @property
    def script(self) -> Path:
        return Path(ROOT, "examples", "nexmark", f"{self.name}.sh")

    @property
    def sql_script(self) -> Path:
        """It exists if the query only appends."""
        return self.script.with_suffix(".sql")

    @property
    def arguments(self) -> list[str]:
        """The options of the example, followed by its job."""
        if self.in_sql:
            return [str(self.sql_script)]
        words = shlex.split(self.script.read_text(), comments=True)
        return words[words.index("$@") + 1:]

    @property
    def emits_changes(self) -> bool:
        return "--emit" in self.arguments

    def sql(self, engine: str) -> str:
        text = Path(ROOT, "bench", "peers", "nexmark.sql").read_text()
        found: str = re.findall(rf"^-- {self.name}(?: {engine})?\n((?:.+\n)+)", text, re.MULTILINE)[0]
        return found.strip().replace("`", '"' if engine == "duckdb" else "`")


QUERIES = {query.name: query for query in (
    Query("q0", "pass-through", STATELESS),
    Query("q1", "currency conversion", STATELESS),
    Query("q2", "selection", STATELESS),
    Query("q3", "local sellers", FINITE),
    Query("q4", "average price by category", FINITE, "category"),
    Query("q5", "hot items", REWRITTEN),
    Query("q7", "highest bid", REWRITTEN),
    Query("q8", "new sellers", STATEFUL),
    Query("q9", "winning bids", FINITE, "id"),
    Query("q10", "archive", STATELESS),
    Query("q11", "sessions", STATEFUL),
    Query("q12", "processing time", STATEFUL),
    Query("q13", "enrichment", STATELESS),
    Query("q14", "calculation", STATELESS),
    Query("q15", "daily report", STATEFUL, "day"),
    Query("q16", "channel report", STATEFUL, "channel, day"),
    Query("q17", "auction report", STATEFUL, "auction, day"),
    Query("q18", "last bid", FINITE, "bidder, auction"),
    Query("q19", "top ten", FINITE, "auction, bidder, price, date_time, extra"),
    Query("q20", "expanded bids", FINITE),
    Query("q21", "channel ids", STATELESS),
    Query("q22", "directories", STATELESS),
)}
