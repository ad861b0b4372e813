#!/usr/bin/env python3
"""The work of operators.py as plain loops, without an engine and without recovery: loops.py TASK INPUT OUTPUT [sync]."""
import json
import os
import sys
from typing import TextIO


def upper(source: TextIO, sink: TextIO) -> None:
    write = sink.write
    for line in source:
        write(line.upper())


def record(line: str) -> str:
    fields = line.split(None, 10)
    return json.dumps({"client": fields[0], "path": fields[6], "status": int(fields[8]), "bytes": int(fields[9])})


def parse(source: TextIO, sink: TextIO) -> None:
    write = sink.write
    for line in source:
        write(record(line) + "\n")


def count(source: TextIO, sink: TextIO) -> None:
    write = sink.write
    state: dict[str, int] = {}
    for line in source:
        key = line.split(None, 7)[6]
        state[key] = total = state.get(key, 0) + 1
        write(f"{key}\t{total}\n")


if __name__ == "__main__":
    with open(sys.argv[2], encoding="utf-8") as source, open(sys.argv[3], "w", encoding="utf-8") as sink:
        {"map": upper, "parse": parse, "count": count}[sys.argv[1]](source, sink)
        if sys.argv[4:] == ["sync"]:
            sink.flush()
            os.fsync(sink.fileno())
