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


@dataclass(frozen=True)
class Query:
    name: str
    title: str
    key: str = ""  # If the result is updated as events arrive, the columns that identify one of its rows.

    @property
    def script(self) -> Path:
        return Path(ROOT, "examples", "nexmark", f"{self.name}.sh")

    @property
    def arguments(self) -> list[str]:
        """The options of the example, followed by its job."""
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
    Query("q0", "pass-through"),
    Query("q1", "currency conversion"),
    Query("q2", "selection"),
    Query("q3", "local sellers"),
    Query("q4", "average price by category", "category"),
    Query("q5", "hot items"),
    Query("q7", "highest bid"),
    Query("q8", "new sellers"),
    Query("q9", "winning bids", "id"),
    Query("q10", "archive"),
    Query("q11", "sessions"),
    Query("q12", "processing time"),
    Query("q13", "enrichment"),
    Query("q14", "calculation"),
    Query("q15", "daily report", "day"),
    Query("q16", "channel report", "channel, day"),
    Query("q17", "auction report", "auction, day"),
    Query("q18", "last bid", "bidder, auction"),
    Query("q19", "top ten", "auction, bidder, price, date_time, extra"),
    Query("q20", "expanded bids"),
    Query("q21", "channel ids"),
    Query("q22", "directories"),
)}
