"""Programs as stages, and sorting."""
from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import chain, islice
from typing import Any, Iterable, Iterator

from driver import JobError, as_bytes, join_lines, split_lines
from pyspark import RDD, StorageLevel  # type: ignore


def pipe(lines: RDD, name: str, argv: list[str], whole: bool = False, locale: str = "", exits: tuple = (0,)) -> RDD:
    """Like RDD.pipe, but for any bytes. With `whole` one process gets all lines in order, else each partition has one."""
    def is_locale(variable: str) -> bool:
        return variable.startswith(("LANG", "LC_", "TZ"))

    settings = {"LC_ALL": locale} if locale else {key: value for key, value in os.environ.items() if is_locale(key)}
    folder = os.getcwd()

    def through(part: Iterable[bytes]) -> Iterator[bytes]:
        env = {key: value for key, value in os.environ.items() if not is_locale(key)} | settings
        part = iter(part)
        first = list(islice(part, 1))
        if first or whole:
            cwd = folder if os.path.isdir(folder) else None
            yield from split_lines(run_program(name, argv, chain(first, part), exits, env=env, cwd=cwd))

    blocks = lines.mapPartitions(join_lines)
    if whole and blocks.getNumPartitions() > 1:
        blocks = blocks.mapPartitionsWithIndex(lambda index, part: (((index, i), block) for i, block in enumerate(part)))
        blocks = blocks.repartitionAndSortWithinPartitions(1).values()
    return blocks.mapPartitions(through)


def pipe_values(pairs: RDD, name: str, argv: list[str]) -> RDD:
    """Passes lines through grep or sed, and keeps their keys."""
    def through(part: Iterable[tuple]) -> Iterator[tuple]:
        part, env = iter(part), os.environ | {"LC_ALL": "C"}
        for batch in iter(lambda: list(islice(part, 50_000)), []):
            blocks = join_lines(line for _, line in batch)
            if argv[0] == "sed":
                lines = list(split_lines(run_program(name, argv, blocks, env=env)))
                yield from zip((key for key, _ in batch), lines)
            else:
                lines = list(split_lines(run_program(name, ["grep", "-n", *argv[1:]], blocks, (0, 1), env=env)))
                yield from (batch[int(line.partition(b":")[0]) - 1] for line in lines)
    return pairs.mapPartitions(through)


def run_program(name: str, argv: list[str], blocks: Iterable[bytes], exits: tuple = (0,), **options: Any) -> Iterator[bytes]:
    """Yields the program's output. No shell sees its arguments, and it may leave input unread."""
    def feed() -> None:
        with suppress(BrokenPipeError), child.stdin:
            child.stdin.writelines(blocks)

    with tempfile.TemporaryFile() as log, ThreadPoolExecutor(1) as thread:
        try:
            child: Any = subprocess.Popen([as_bytes(word) for word in argv], stdin=subprocess.PIPE,
                                          stdout=subprocess.PIPE, stderr=log, **options)
        except OSError as error:
            raise JobError("start", f"{argv[0]} could not be started: {error.strerror}", {"stage": name}) from None
        feeding = thread.submit(feed)
        with child.stdout:
            yield from iter(lambda: child.stdout.read1(1 << 16), b"")
        code = child.wait()
        feeding.result()  # Raises the errors of earlier stages.
        log.seek(max(log.seek(0, os.SEEK_END) - 1000, 0))
        said = log.read().decode(errors="replace")
    if code not in exits:
        how = f"exit {code}" if code > 0 else f"signal {-code}"
        raise JobError("program", f"{argv[0]} failed with {how}", {"stage": name, "stderr": said.strip()})
    sys.stderr.write(said)


def sort_lines(lines: RDD, ascending: bool = True) -> RDD:
    """Sorting reads its input several times, so that is stored first."""
    return lines.persist(StorageLevel.DISK_ONLY).sortBy(lambda line: line, ascending)
