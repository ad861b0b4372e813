"""Runs a job with both engines, and compares exit codes, error codes, output and all files that they leave."""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import time
from collections import Counter
from contextlib import chdir, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any, Iterable
from unittest.mock import patch

# In the place of spark-submit: it hands the program to this process, which has a JVM already, and waits.
HAND_OVER = '#!/bin/bash\nln -s "${@: -1}" "$SPARK_HOME/program"; read -r < "$SPARK_HOME/ended"\n'
EXPECTED_REFUSAL = re.compile(rb"RS1500\]: (hydfs:|--on-error|--emit|--max-line|--batch-timeout)")

BEYOND_SPARK = re.compile(rb"more than 38 digits|cannot compare|\"(NaN|nan|-?inf|\s.*|\d+[ ,'].*)\" is not a number")


@dataclass
class Case:
    name: str
    arguments: list[str]  # Of `rainstorm run`.
    folder: Path
    stdin: str = os.devnull

    def keeps_order(self) -> bool:
        stages = re.findall(r"(?:^|\| *)(?:\d+x )?(count|distinct|sum|avg|min|max|top|sort)\b", "|".join(self.arguments))
        return not stages or stages[-1] in ("top", "sort")


class Comparison:
    def __init__(self, binary: str, folder: Path) -> None:
        self.binary, self.home, self.work = binary, folder, folder / "work"
        (folder / "bin").mkdir()
        (folder / "bin/spark-submit").write_text(HAND_OVER)
        (folder / "bin/spark-submit").chmod(0o755)
        os.mkfifo(folder / "ended")
        from pyspark.sql import SparkSession  # type: ignore
        self.session = SparkSession.builder.config(map={
            "spark.master": "local[2]", "spark.ui.enabled": "false", "spark.ui.showConsoleProgress": "false",
            "spark.driver.bindAddress": "127.0.0.1", "spark.driver.host": "127.0.0.1", "spark.log.level": "OFF"}).getOrCreate()

    def execute(self, program: Path, case: Case) -> None:
        """Runs the program with splits so small that the largest input has about three."""
        names: dict[str, Any] = {"__name__": "generated"}
        exec(compile(program.read_bytes(), program, "exec"), names)
        sizes = [os.path.getsize(path) for path in [Path(case.stdin), *self.work.rglob("*")] if os.path.isfile(path)]
        names["SPLIT_BYTES"] = max(sizes + [sum(sizes) // 2, 24]) // 3
        names["fetch"] = partial(names["fetch"], most_blocks=8)
        with chdir(self.work), patch.object(sys, "argv", [str(program)]), patch.object(type(self.session), "stop"):
            with suppress(Exception):  # The program has reported it to rainstorm.
                names["submit_monitored"](names["job"])

    def outcome(self, case: Case, engine: str) -> tuple[dict[str, Any], bytes]:
        shutil.rmtree(self.work, ignore_errors=True)
        subprocess.run(["cp", "-a", case.folder, self.work], check=True)
        program, out, err = self.home / "program", self.home / "out", self.home / "err"
        with open(case.stdin, "rb") as stdin, out.open("wb") as stdout, err.open("wb") as stderr:
            child = subprocess.Popen([self.binary, "run", "--engine", engine, *case.arguments], cwd=self.work, stdin=stdin,
                                     stdout=stdout, stderr=stderr, env=os.environ | {"SPARK_HOME": str(self.home)})
        try:
            while child.poll() is None:
                time.sleep(0.005)
                if program.exists():
                    self.execute(program.resolve(), case)
                    program.unlink()
                    (self.home / "ended").write_text("\n")
        finally:
            child.kill()
        texts = {str(path.relative_to(self.work)): path.read_bytes() for path in self.work.rglob("*") if path.is_file()}
        texts["stdout"] = out.read_bytes() if child.returncode == 0 else b""
        if not case.keeps_order():
            texts = {name: b"\n".join(sorted(text.split(b"\n"))) for name, text in texts.items()}
        said = err.read_bytes()
        return {**texts, "exit code": child.returncode, "error": re.findall(rb"error\[(\w+)", said),
                "missing numbers": re.findall(rb"(\S+) lines? had no number", said)}, said

    def check(self, case: Case) -> str:
        got, said = self.outcome(case, "spark")
        if EXPECTED_REFUSAL.search(said):
            return "refused by name"
        wanted, _ = self.outcome(case, "embedded")
        different = [name for name in got | wanted if got.get(name) != wanted.get(name)]
        # Random input may have several bad lines, and either engine may come to any of them first.
        if case.name.startswith("seed") and different == ["error"] and got["error"][0].startswith(b"RS103"):
            return "other bad line"
        if different and wanted["error"] == [b"RS1024"] and b"warning" in said:
            return "only warned of a lost key"
        # Spark has no floats, and refuses some spellings of numbers and times that the engine reads.
        if different and got["error"] in ([b"RS1031"], [b"RS1032"]) and BEYOND_SPARK.search(said):
            return "value refused"
        if not different:
            return "same error" if got["exit code"] else "same bytes" if case.keeps_order() else "same lines"
        print(f"FAILED {case.name}: {case.arguments!a:.300}\n  stderr {said[-500:]!r}")
        for name in different:
            print(f"  {name!a}\n    Spark    {got.get(name)!r:.400}\n    embedded {wanted.get(name)!r:.400}", flush=True)
        return "failed"

    def check_all(self, part: str, cases: Iterable[Case]) -> bool:
        verdicts = Counter(self.check(case) for case in cases)
        print(f"{part}:", ", ".join(f"{count} {verdict}" for verdict, count in verdicts.most_common()), flush=True)
        return bool(verdicts) and not verdicts["failed"]
