"""Runs a job with both engines, and compares exit codes, error codes, output and all files that they leave."""
from __future__ import annotations

import os
import re
import shlex
import subprocess
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Iterable

from harness.binary import run_binary
from spark.differences import REFUSALS, VALUE_ERRORS, keeps_order, nearly_equal, respelled_json, respells_json

PATIENCE_S = 600


@dataclass
class Case:
    name: str
    arguments: list[str]  # Of `rainstorm run`.
    folder: Path
    stdin: str = os.devnull

    def job(self) -> str:
        saved = [self.folder / word for word in self.arguments if re.fullmatch(r"[\w.-]+\.(yaml|json)", word)]
        stages = [re.sub(r"(?m)^\s*- (run: )?['\"]?", "|", path.read_text(errors="replace")) for path in saved if path.is_file()]
        return "|".join(self.arguments + stages)


def is_refused(said: bytes, names: list[str]) -> bool:
    message = re.search(rb"error\[RS1500\]: (.*)", said)
    return bool(message and any(name.encode() in message[1] for name in names))


def sorted_lines(text: bytes) -> bytes:
    return b"\n".join(sorted(text.split(b"\n")))


def first_difference(got: Any, wanted: Any) -> str:
    if isinstance(got, bytes) and isinstance(wanted, bytes):
        start = os.path.commonprefix([got, wanted]).rfind(b"\n") + 1
        sizes = [text.count(b"\n") for text in (got, wanted, got[:start])]
        return (f"{sizes[0]} lines on Spark, {sizes[1]} embedded, from line {sizes[2] + 1}:\n"
                f"    Spark    {got[start:]!r:.400}\n    embedded {wanted[start:]!r:.400}")
    return f"Spark {got!r:.200}, embedded {wanted!r:.200}"


def differences(job: str, got: dict[str, Any], wanted: dict[str, Any]) -> list[str]:
    """Compares the parts of two outcomes, with the tolerances that the job's stages allow."""
    found = []
    for name in got | wanted:
        ours, theirs = got.get(name), wanted.get(name)
        if isinstance(ours, bytes) and isinstance(theirs, bytes):
            if sorted_lines(ours) != sorted_lines(theirs) and respells_json(job, wanted):
                ours, theirs = respelled_json(ours), respelled_json(theirs)
            if not keeps_order(job):
                ours, theirs = sorted_lines(ours), sorted_lines(theirs)
            if ours != theirs and nearly_equal(job, ours, theirs):
                continue
        if ours != theirs:
            found.append(f"  {name!a}: {first_difference(ours, theirs)}")
    return found


def summarize(part: str, verdicts: Iterable[str]) -> bool:
    start, counts = time.monotonic(), Counter(verdicts)
    print(f"{part}:", ", ".join(f"{count} {verdict}" for verdict, count in counts.most_common()),
          f"({time.monotonic() - start:.0f} s)", flush=True)
    return bool(counts) and not counts["failed"]


def small_splits(case: Case) -> str:
    """Returns the options under which the largest input has about three splits, and a shuffle has several partitions."""
    sizes = [os.path.getsize(path) for path in [Path(case.stdin), *case.folder.rglob("*")] if os.path.isfile(path)]
    return (f"--conf spark.sql.files.maxPartitionBytes={max(sizes + [sum(sizes) // 2, 24]) // 3} "
            "--conf spark.sql.adaptive.coalescePartitions.enabled=false")


class Comparison:
    """`environment` selects a warm Spark (warm.py)."""

    def __init__(self, binary: str, environment: dict[str, str], verbose: bool = False) -> None:
        self.binary, self.environment, self.verbose = binary, os.environ | environment, verbose

    def outcome(self, case: Case, engine: str) -> tuple[dict[str, Any], bytes]:
        with tempfile.TemporaryDirectory(prefix="spark-case-") as folder, open(case.stdin, "rb") as stdin:
            work = Path(folder, "work")
            subprocess.run(["cp", "-a", case.folder, work], check=True)
            done = run_binary(self.binary, "run", "--engine", engine, *case.arguments, wanted=None, cwd=work, stdin=stdin,
                              timeout=PATIENCE_S,
                              env=self.environment | {"WARM_SPARK_OPTIONS": small_splits(case), "XDG_STATE_HOME": folder},
                              text=False)
            return {**files_in(work), "stdout": done.stdout if done.returncode == 0 else b"", "exit code": done.returncode,
                    "error": re.findall(rb"error\[(\w+)", done.stderr),
                    "missing numbers": re.findall(rb"(\S+) lines? had no number", done.stderr)}, done.stderr

    def check(self, case: Case) -> str:
        got, said = self.outcome(case, "spark")
        if is_refused(said, REFUSALS):
            return "refused by name"
        wanted, complaint = self.outcome(case, "embedded")
        if any(name.endswith(".late") for name in wanted):  # On Spark, a finite job has no late rows.
            in_time = [re.sub(r" delay=\w+", "", word) for word in case.arguments]
            wanted, complaint = self.outcome(replace(case, arguments=in_time), "embedded")
        different = differences(case.job(), got, wanted)
        if self.verbose:
            print(f"{case.name}: {shlex.join(case.arguments)!a:.200}\n  {got['stdout']!r:.600} {got['error'] or ''}", flush=True)
        if not different:
            return "same error" if got["exit code"] else "same in order" if keeps_order(case.job()) else "same lines"
        # Random input may have several bad lines, and either engine may come to any of them first.
        if case.name.startswith("seed") and all(b"RS103" in b"".join(each["error"]) for each in (got, wanted)):
            return "other bad line"
        if wanted["error"] == [b"RS1024"] and b"warning" in said:
            return "only warned of a lost key"
        if got["error"] and any(re.search(message.encode(), said) for message in VALUE_ERRORS):
            return "value refused"
        errors = [f"  {engine} said {text[max(text.find(b'error['), 0):]!r:.600}"
                  for engine, outcome, text in (("Spark", got, said), ("embedded", wanted, complaint)) if outcome["exit code"]]
        heading = f"FAILED {case.name}: {' '.join(case.arguments)!a:.700}"
        print("\n".join([heading, *errors, *different[:1 if errors else 3]]), flush=True)
        return "failed"

    def still_differs(self, case: Case) -> str:
        if differences(case.job(), self.outcome(case, "spark")[0], self.outcome(case, "embedded")[0]):
            return "still different"
        print(f"FAILED {case.name}: the engines agree, so delete it from avoided_cases.py", flush=True)
        return "failed"

    def check_all(self, part: str, cases: Iterable[Case], at_once: int = 2) -> bool:
        """Two jobs at once keep two cores busy, since a job's driver and the JVM mostly wait for each other."""
        with ThreadPoolExecutor(at_once) as pool:
            return summarize(part, pool.map(self.check, cases))


def files_in(folder: Path) -> dict[str, bytes]:
    return by_directory({str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()})


def by_directory(files: dict[str, bytes]) -> dict[str, bytes]:
    """Joins the parts in each directory of results, whose number and names differ, and leaves out the engines' markers."""
    joined: dict[str, bytes] = {}
    for name, data in sorted(files.items()):
        if not re.search(r"(^|/)(_SUCCESS|_rainstorm[^/]*|\.[^/]*\.crc)$", name):
            name = re.sub(r"(^|/)part-[^/]*$", r"\1part-*", name)
            joined[name] = sorted_lines(joined.get(name, b"") + data).lstrip(b"\n") + b"\n" if name.endswith("part-*") else data
    return joined
