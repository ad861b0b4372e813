"""The session, counters and errors of a generated program. spark/library.h says how these files are put together."""
from __future__ import annotations

import json
import re
import shutil
import sys
import traceback
import uuid
from contextlib import suppress
from typing import Any, Callable, Iterable, Iterator

from pyspark import SparkConf, SparkContext  # type: ignore
from pyspark import __version__ as spark_version  # type: ignore
from pyspark.sql import Column, DataFrame, Observation, SparkSession  # type: ignore
from pyspark.sql import functions as F  # type: ignore

# The meaning of the job depends on these.
SESSION = {"spark.sql.session.timeZone": "UTC", "spark.sql.caseSensitive": "true", "spark.sql.ansi.enabled": "true",
           "spark.sql.mapKeyDedupPolicy": "LAST_WIN", "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",
           "spark.sql.files.ignoreMissingFiles": "false", "spark.sql.files.ignoreCorruptFiles": "false",
           "spark.sql.files.maxRecordsPerFile": "0", "spark.sql.variant.allowDuplicateKeys": "true",
           "spark.sql.lateralColumnAlias.enableImplicitResolution": "false"}


class Run:
    """The Spark session of the job, and its counters."""

    def __init__(self) -> None:
        SparkContext._ensure_initialized()  # Only now does SparkConf show what spark-submit was told.
        conf = SparkConf().setIfMissing("spark.ui.showConsoleProgress", "false")
        conf.setIfMissing("spark.python.sql.dataFrameDebugging.enabled", "false")  # It slows down every Column operator.
        self.is_local = bool(re.fullmatch(r"local(\[.*\])?", conf.get("spark.master", "local")))
        if self.is_local:
            conf.setIfMissing("spark.driver.bindAddress", "127.0.0.1").setIfMissing("spark.driver.host", "127.0.0.1")
            conf.setIfMissing("spark.ui.enabled", "false").setIfMissing("spark.log.level", "WARN")
        if int(spark_version.split(".")[0]) < 4:
            raise JobError("package", f"this job needs Spark 4 or later, but found Spark {spark_version}",
                           {"next": "pip install --upgrade pyspark, or set SPARK_HOME"})
        self.spark = SparkSession.builder.config(conf=conf).getOrCreate()
        self.context = self.spark.sparkContext
        for name, value in SESSION.items():
            self.spark.conf.set(name, value)
            self.context.setLocalProperty(name, value)  # The tasks of a DataFrame's RDD do not get the session's settings.
        if self.spark.conf.get("spark.sql.codegen.hugeMethodLimit", None) is None:
            self.spark.conf.set("spark.sql.codegen.hugeMethodLimit", 8000)  # Java only interprets a method of more bytes.
        if self.spark.conf.get("spark.sql.shuffle.partitions", None) is None:
            tasks = 2 * self.context.defaultParallelism
            self.spark.conf.set("spark.sql.shuffle.partitions", tasks if self.is_local else max(tasks, 8))
            merged = "spark.sql.adaptive.coalescePartitions.initialPartitionNum"  # Spark merges those that are small.
            if not self.is_local and self.spark.conf.get(merged, None) is None:
                self.spark.conf.set(merged, max(tasks, 200))
        cache_function_lookups(self.context._jvm)
        self.id = uuid.uuid4().hex
        self.stdout: Any = sys.stdout.buffer
        self.is_careful = False  # See with_proofs().
        self.temporaries: list[str] = []
        self.links: dict[str, str] = {}  # The input that each temporary link stands for.
        self.inputs: set[str] = set()  # The URLs of the files that the job reads.
        self.checks: list[Callable] = []  # See check_inputs().
        self.answer: list[bytes] = []
        self.reset_counters()

    def reset_counters(self) -> None:
        self.bytes_in, self.lines_in = self.context.accumulator(0), self.context.accumulator(0)
        self.lines_out = self.late = 0
        self.readers: dict[str, Callable] = {}  # Each returns the bytes and the lines that it has read so far.
        self.missing: list[Observation] = []

    def count_missing(self, frame: DataFrame, count: Column) -> DataFrame:
        """Adds the sum of a column to the number of lines that aggregates have left out."""
        self.spark.conf.set("spark.sql.adaptive.optimizer.excludedRules",  # It would drop the count of an empty result.
                            "org.apache.spark.sql.execution.adaptive.AQEPropagateEmptyRelation")
        self.missing.append(Observation())
        return frame.observe(self.missing[-1], F.sum(count).alias("lines"))

    def counters(self) -> tuple[int, int, int, int, int]:
        """Returns the bytes in, the lines in and out, the lines without a number, and the late rows."""
        read = [(self.bytes_in.value, self.lines_in.value), *(reader() for reader in list(self.readers.values()))]
        missing = sum(observed(each).get("lines") or 0 for each in self.missing)
        return sum(size for size, _ in read), sum(lines for _, lines in read), self.lines_out, missing, self.late

    def check_inputs(self) -> None:
        """Stops the job if an input has changed. It is called after the work, and before any output appears."""
        while self.checks:
            self.checks.pop()()

    def await_metrics(self) -> None:
        self.context._jsc.sc().listenerBus().waitUntilEmpty(60_000)

    def temporary(self, path: str) -> str:
        """Has a local directory removed when the job ends. Its name must end with self.id."""
        self.temporaries.append(path)
        return path


def cache_function_lookups(jvm: Any) -> None:
    """PySpark looks up the Java class and the method again for each call of F, which takes longer than the call."""
    class Functions:
        def __getattr__(self, name: str) -> Any:
            return vars(self).setdefault(name, getattr(functions, name))

    functions = jvm.org.apache.spark.sql.functions
    vars(jvm).update(dict.fromkeys(["functions", "org.apache.spark.sql.functions"], Functions()))


def observed(observation: Observation) -> dict:
    """Observation.get would wait forever, or fail, if that part of the plan has not run."""
    if not observation._jo or not observation._jo.future().isCompleted() or not observation._jo.getRow().length():
        return {}
    return observation.get


def perform(run: Run, work: Callable) -> None:
    """Starts the job once more if a task could not be sure of its input. See with_proofs()."""
    try:
        work(run)
    except Exception as error:
        if 'JobError: ["unsure"' not in str(error) or run.is_careful or run.lines_out:
            raise
        run.is_careful = True
        run.reset_counters()
        work(run)
    finally:
        for path in run.temporaries:
            shutil.rmtree(path, ignore_errors=True)
    run.await_metrics()


def submit(work: Callable) -> None:
    """spark-submit would mix Python's stderr into the output, and it ignores a failure to write that output."""
    run = Run()
    system = run.context._jvm.System
    try:
        perform(run, work)
        _, lines_in, lines_out, missing, late = run.counters()
        run.spark.stop()
        if system.out.checkError():
            raise JobError("output", "could not write to standard output")
    except Exception as error:
        found = job_error_in(error)
        details = "".join(f"\n{name}: {value}" for name, value in dict(*found[2:]).items())
        report = f"error: {found[1]}{details}" if found else traceback.format_exc()
        system.err.println(report.encode(errors="backslashreplace").decode())
        sys.exit(1)
    system.err.println(f"{lines_in} lines in, {lines_out} out, {missing} without a number" + (f", {late} late" if late else ""))


def job_error_in(error: Exception) -> list:
    """Returns the arguments of the JobError that caused it, if any. Spark passes on an executor's exception only as text."""
    for text in f"{type(error).__name__}: {error}".split(JobError.__name__ + ": ")[1:]:
        with suppress(ValueError):  # An error that quotes its plan has the unfinished messages of fail().
            return json.JSONDecoder().raw_decode(text)[0]
    return []


def require_class(run: Run, name: str, package: str) -> None:
    try:
        run.context._jvm.Thread.currentThread().getContextClassLoader().loadClass(name)
    except Exception:
        raise JobError("package", f"Spark lacks the package {package}",
                       {"next": f"add the line `spark.jars.packages {package}` to spark-defaults.conf, "
                                f"or give spark-submit --packages {package}"}) from None


class JobError(Exception):
    """Its arguments are the kind of error, the message, and optionally a dict of details."""

    def __str__(self) -> str:
        return json.dumps(self.args)


def shown(text: bytes) -> str:
    return text[:200].decode(errors="backslashreplace")


def as_bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def as_text(data: bytes) -> str:
    return data.decode(errors="surrogateescape")


def join_lines(lines: Iterable[bytes]) -> Iterator[bytes]:
    """Makes blocks of about 64 KiB."""
    held, size = [], 0
    for line in lines:
        held.append(line)
        size += len(line) + 1
        if size >= 1 << 16:
            yield b"\n".join(held) + b"\n"
            held, size = [], 0
    if held:
        yield b"\n".join(held) + b"\n"


def split_lines(blocks: Iterable[bytes]) -> Iterator[bytes]:
    """Only LF ends a line, and the last line needs none."""
    held: list[bytes] = []
    for block in blocks:
        *lines, rest = block.split(b"\n")
        if lines:
            lines[0] = b"".join(held) + lines[0]
            held = []
            yield from lines
        held.append(rest)
    if any(held):
        yield b"".join(held)
