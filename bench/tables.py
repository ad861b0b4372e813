"""Row T1: `by city | sum amount` over a generated CSV file of ten columns, beside DuckDB."""
from __future__ import annotations

import os
import random

import engines
from contest import Contestant, Row
from inputs import MEGABYTE, Texts
from place import Place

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


def table_row(id: str, place: Place, texts: Texts, excel: bool) -> Row:
    megabytes = 8 if place.short else 1000
    name = f"data/{id}.csv"
    write_sales(place.path(name), megabytes * MEGABYTE, excel)
    texts.made.append(name)
    job = f"csv:{name} | by city | sum amount > file:scratch/rainstorm"
    contestants = [Contestant("RainStorm", [[place.binary, "run", "-q", job]], "scratch/rainstorm"),
                   *engines.contestants(place, texts, ["table"], name, "sorted", {"duckdb": {"goal": 1}})]
    title = f"sum by key, CSV of 10 columns{' with quotes and CRLF' if excel else ''}, {megabytes} MB"
    return Row(id, title, os.path.getsize(place.path(name)) / 1e9, "GB/s", contestants)
