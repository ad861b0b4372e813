"""Plays job tests, and records each `rainstorm run` in them with its folder and its standard input."""
from __future__ import annotations

import os
import re
import runpy
import shlex
import shutil
from pathlib import Path
from typing import Iterator

from comparison import Case

RECORDER = r"""#!/bin/bash
[[ $1 == run ]] || exec {binary} "$@"
case=$(mktemp -d -p {cases})
printf '%s\0' "${{@:2}}" > "$case/arguments"
cp -a . "$case/folder"
cat > "$case/stdin"
exec {binary} "$@" < "$case/stdin"
"""
# These commands are about signals, crashes, terminals, limits or endless input, and have no answer to compare.
WITHOUT_ANSWER = re.compile(r"[^&]& |&$|&-|\b(yes \||tail:|timeout |ulimit |script |mount |unshare |mkfifo |sleep )|FAILPOINT")
# Tests whose name holds one of these show a difference that docs/using/spark.md names.
DIFFERENT = ["a longer line fails", "a long line in standard input", "a line longer than the bound",  # No limit of lines.
             "remembers earlier lines", "can tell trials", "if a retry succeeds",  # No trials, and Spark's own retries.
             "a clock, random numbers", "2-16x is refused"]


def plain_arguments(arguments: list[str]) -> list[str]:
    """Leaves out options that don't change the answer, so that jobs with a state or a rate are compared too."""
    kept, words = [], iter(arguments)
    for word in words:
        if word in ("--state", "--rate"):
            next(words, None)
        elif word.split("=")[0] not in ("--state", "--rate", "--fresh", "--overwrite", "--stdin", "--json", "--profile", "-q"):
            kept.append(word)
    return kept


def recorded_cases(paths: list[Path], only: str, binary: str, folder: Path) -> Iterator[Case]:
    player = runpy.run_path(str(Path(__file__).parents[1] / "jobs/run"))
    cases, recorder = folder / "cases", folder / "recorder"
    recorder.write_text(RECORDER.format(binary=shlex.quote(binary), cases=shlex.quote(str(cases))))
    recorder.chmod(0o755)
    tests, played = [test for path in paths for test in player["parse"](path) if re.search(only, test.name)], 0
    for test in tests:
        commands = [step for step in test.steps if step.word == "$"]
        scripts = [step.rest + "".join(step.lines) for step in test.steps if step.word in ("$", "program")]
        if any(name in test.name for name in DIFFERENT) or any(map(WITHOUT_ANSWER.search, scripts)):
            continue
        played += 1
        cases.mkdir()
        for step in commands:
            step.rest += "\ntrue"  # The embedded engine is the judge here, and not what the test expects.
        test.steps = [step for step in test.steps if step.word in ("$", "file", "program", "needs")]
        verdict, why = player["play"](test, recorder)
        assert verdict != "failed", why
        seen = set()
        for case in sorted(cases.iterdir(), key=os.path.getmtime):
            arguments = plain_arguments(os.fsdecode((case / "arguments").read_bytes()).split("\0")[:-1])
            shutil.rmtree(case / "folder/.bin", ignore_errors=True)
            key = (*arguments, (case / "stdin").read_bytes())
            if key not in seen and not {"-n", "--plan", "--save"} & set(arguments):
                seen.add(key)
                yield Case(f"{test.where} {test.name}", arguments, case / "folder", str(case / "stdin"))
        shutil.rmtree(cases)
    print(f"jobs: taken from {played} of {len(tests)} tests")
