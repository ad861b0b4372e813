"""Programs as stages. PySpark would pass a STRING to Python only if it is UTF-8, so lines travel as bytes."""
from __future__ import annotations

import importlib
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import chain, islice
from typing import Any, Callable, Iterable, Iterator

from driver import JobError, as_bytes, join_lines
from lines import each_of
from pyspark import StorageLevel  # type: ignore
from pyspark.sql import DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from pyspark.sql.udf import UserDefinedFunction  # type: ignore
from pyspark.util import PythonEvalType  # type: ignore


def pipe(rows: DataFrame, stage: str, argv: list[str], workdir: Any = None, whole: bool = False, locale: str = "",
         exits: tuple = (0,)) -> DataFrame:
    """Like RDD.pipe, but for any bytes. With `whole` one process gets all lines in order, else each partition has one."""
    def is_locale(variable: str) -> bool:
        return variable.startswith(("LANG", "LC_", "TZ"))

    settings = {"LC_ALL": locale} if locale else {key: value for key, value in os.environ.items() if is_locale(key)}

    def through(blocks: Iterable[bytes]) -> Iterator[bytes]:
        env = {key: value for key, value in os.environ.items()
               if not is_locale(key) and not key.startswith(("RAINSTORM_SECRET_", "KAFKA_CLIENT"))} | settings
        blocks = iter(blocks)
        first = list(islice(blocks, 1))
        if first or whole:
            cwd, words = workdir.locate(stage, argv) if workdir else (None, argv)
            yield from output_blocks(run_program(stage, words, chain(first, blocks), exits, env=env, cwd=cwd))

    def through_arrow(batches: Iterable) -> Iterator:
        arrow = importlib.import_module("pyarrow")
        for block in through(join_lines(chain.from_iterable(batch.column(0).to_pylist() for batch in batches))):
            yield arrow.record_batch([arrow.array([block], arrow.binary())], ["block"])

    lines = rows.select(F.col("line").cast("binary"))
    if rows.isStreaming:
        return lines_of_blocks(map_batches(lines, through_arrow, "block binary"))
    blocks = lines.rdd.mapPartitions(lambda part: join_lines(row[0] for row in part))
    if whole and blocks.getNumPartitions() != 1:
        blocks = blocks.mapPartitionsWithIndex(lambda index, part: (((index, i), block) for i, block in enumerate(part)))
        blocks = blocks.repartitionAndSortWithinPartitions(1, lambda _: 0).values()
    output = blocks.mapPartitions(through).map(lambda block: (block,))
    return lines_of_blocks(rows.sparkSession.createDataFrame(output, "block binary", verifySchema=False))


def counted_now(rows: DataFrame) -> DataFrame:
    """Computes and stores the rows. Spark would not report what it observes in them once they have become an RDD."""
    rows.persist(StorageLevel.DISK_ONLY).count()
    return rows


def map_batches(rows: DataFrame, function: Callable, schema: Any) -> DataFrame:
    """The same as rows.mapInArrow(), which demands pandas although it does not use it."""
    udf = UserDefinedFunction(function, schema, evalType=PythonEvalType.SQL_MAP_ARROW_ITER_UDF)
    call = udf(*(rows[index] for index in range(len(rows.columns))))
    return DataFrame(rows._jdf.mapInArrow(call._jc, False, None), rows.sparkSession)


def output_blocks(pieces: Iterable[bytes]) -> Iterator[bytes]:
    """Makes blocks of lines, with an LF between two lines but not after the last."""
    held: list[bytes] = []
    for piece in pieces:
        lines, found, rest = piece.rpartition(b"\n")
        if found:
            yield b"".join([*held, lines])
            held = []
        held.append(rest)
    if any(held):
        yield b"".join(held)


def lines_of_blocks(blocks: DataFrame) -> DataFrame:
    return blocks.select(each_of(lambda text: F.split(text, "\n"), F.col("block").cast("string")).alias("line"))


def pipe_beside(rows: DataFrame, stage: str, argv: list[str]) -> DataFrame:
    """Passes the column `line` through grep or sed. The other columns stay with their lines."""
    at = rows.columns.index("line")

    def edit(lines: list[bytes]) -> tuple[list[int], list[bytes]]:
        """Returns the indexes of the lines that remain, and their new text."""
        words, exits = (argv, (0,)) if argv[0] == "sed" else (["grep", "-n", *argv[1:]], (0, 1))
        output = b"".join(run_program(stage, words, join_lines(lines), exits, env=os.environ | {"LC_ALL": "C"}))
        if argv[0] == "sed":
            return list(range(len(lines))), output.split(b"\n")[:-1]
        kept = [int(line.partition(b":")[0]) - 1 for line in output.split(b"\n")[:-1]]
        return kept, [lines[index] for index in kept]

    def through(part: Iterable[tuple]) -> Iterator[tuple]:
        part = iter(part)
        for batch in iter(lambda: list(islice(part, 50_000)), []):
            for index, line in zip(*edit([row[at] for row in batch])):
                yield (*batch[index][:at], line, *batch[index][at + 1:])

    def through_arrow(batches: Iterable) -> Iterator:
        arrow = importlib.import_module("pyarrow")
        for batch in batches:
            kept, lines = edit(batch.column(at).to_pylist())
            columns = batch.take(arrow.array(kept, arrow.int64())).columns
            columns[at] = arrow.array(lines, columns[at].type)
            yield arrow.record_batch(columns, schema=batch.schema)

    texts = {name: F.col("`" + name.replace("`", "``") + "`") for name, kind in rows.dtypes if kind == "string"}
    rows = rows.withColumns({name: column.cast("binary") for name, column in texts.items()})
    if rows.isStreaming:
        rows = map_batches(rows, through_arrow, rows.schema)
    else:
        rows = rows.sparkSession.createDataFrame(rows.rdd.mapPartitions(through), rows.schema, verifySchema=False)
    return rows.withColumns({name: column.cast("string") for name, column in texts.items()})


def run_program(stage: str, argv: list[str], blocks: Iterable[bytes], exits: tuple = (0,), **options: Any) -> Iterator[bytes]:
    """Yields the program's output. No shell sees its arguments, and it may leave input unread."""
    def feed() -> None:
        with suppress(BrokenPipeError), child.stdin:
            child.stdin.writelines(blocks)

    with tempfile.TemporaryFile() as log, ThreadPoolExecutor(1) as thread:
        try:
            child: Any = subprocess.Popen([as_bytes(word) for word in argv], stdin=subprocess.PIPE,
                                          stdout=subprocess.PIPE, stderr=log, **options)
        except OSError as error:
            raise JobError("start", f"{argv[0]} could not be started: {error.strerror}", {"stage": stage}) from None
        feeding = thread.submit(feed)
        with child.stdout:
            yield from iter(lambda: child.stdout.read1(1 << 16), b"")
        code = child.wait()
        feeding.result()  # Raises the errors of earlier stages.
        log.seek(max(log.seek(0, os.SEEK_END) - 1000, 0))
        said = log.read().decode(errors="replace")
    if code not in exits:
        how = f"exit {code}" if code > 0 else f"signal {-code}"
        raise JobError("program", f"{argv[0]} failed with {how}", {"stage": stage, "stderr": said.strip()})
    sys.stderr.write(said)
