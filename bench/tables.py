"""The parts of bench/run that compare queries on generated CSV and JSON Lines with DuckDB."""
from __future__ import annotations

import argparse
import os
import random

import engines
from contest import race
from inputs import MEGABYTE
from parts import Result
from report import flattened, side_by_side
from throughput import embedded, rounds_of, workspace

BID_QUERIES = {  # By DuckDB's task: the title, the stages and the sink.
    "bids-count": ("count by channel", "by channel | count", "file"),
    "bids-max": ("highest price by auction", "by auction | max price", "file"),
    "bids-sum": ("two conditions, sum by two keys",
                 'where "price > 10000" | where channel=Google | by auction,bidder | sum price', "file"),
    "bids-csv": ("five columns to CSV", "select auction,bidder,price,channel,date_time", "csv"),
}
HEADER = "id,day,customer,city,country,product,quantity,amount,channel,note"


def write_sales(path: str, size: int, excel: bool) -> None:
    """Repeats a block of random rows with 1,000 cities. With `excel`, each row has a quoted cell and ends with CRLF."""
    pick = random.Random(1).randrange
    end, note = ("\r\n", '"paid, in full"') if excel else ("\n", "paid in full")
    block = "".join(f"{row},2026-{pick(1, 13):02}-{pick(1, 29):02},customer{pick(10**6)},City {pick(1000)},C{pick(50)},"
                    f"product-{pick(5000)},{pick(1, 20)},{pick(2000)}.{pick(100):02},web,{note}{end}"
                    for row in range(50_000)).encode()
    with open(path, "wb") as file:
        file.write((HEADER + end).encode())
        while file.tell() < size:
            file.write(block)
        os.fsync(file.fileno())


def write_bids(path: str, size: int) -> None:
    """Bids in the style of Nexmark: about 250 bytes each, 15 for each auction, and half of them from four channels."""
    pick, row = random.Random(1).randrange, 0
    with open(path, "w", encoding="ascii") as file:
        while size > 0:
            channel = ("Google", "Facebook", "Baidu", "Apple")[pick(4)] if pick(2) else f"channel-{pick(10_000)}"
            size -= file.write(
                f'{{"auction":{1000 + row // 15 + pick(100)},"bidder":{1000 + row // 46 + pick(1000)},'
                f'"price":{100 + pick(10 ** pick(3, 9))},"channel":"{channel}",'
                f'"url":"https://auctions.example/{pick(1 << 60):x}/item.htm?query=1","date_time":{1767225600000 + row // 10},'
                f'"extra":"{pick(1 << 300):x}"}}\n')
            row += 1
        file.flush()
        os.fsync(file.fileno())


def json(options: argparse.Namespace) -> Result:
    """Queries on JSON Lines"""
    megabytes, path, races = options.mb or (8 if options.short else 900), "scratch/bids.jsonl", {}
    with workspace(options, ("duckdb",)) as (place, _):
        write_bids(place.path(path), megabytes * MEGABYTE)
        for task, (title, stages, sink) in BID_QUERIES.items():
            contestants = [embedded(place, stages, path, source="json", sink=sink), *engines.contestants(place, [task], path)]
            races[title] = race(place, contestants, rounds_of(options, 3), path)
    return Result(f"{megabytes} MB of generated auction bids with seven fields.\n\n{side_by_side(races)}", flattened("s", races),
                  engines.missing(place, ("duckdb",)))


def csv(options: argparse.Namespace) -> Result:
    """Sum by key on CSV"""
    megabytes, path, races = options.mb or (8 if options.short else 1000), "scratch/sales.csv", {}
    stages = "by city | sum amount"
    with workspace(options, ("duckdb",)) as (place, _):
        for title, excel in (("plain", False), ("with quotes and CRLF", True)):
            write_sales(place.path(path), megabytes * MEGABYTE, excel)
            contestants = [embedded(place, stages, path, source="csv"), *engines.contestants(place, ["table"], path)]
            races[title] = race(place, contestants, rounds_of(options, 5), path)
    return Result(f"`{stages}` on {megabytes:,} MB of generated sales with ten columns.\n\n{side_by_side(races)}",
                  flattened("s", races), engines.missing(place, ("duckdb",)))
