"""The rows that compare how fast whole jobs run: A1-A3, B1, B2, C1, T1."""
import os
import shlex
import shutil
import sys
from dataclasses import replace

import engines
from contest import Contestant, Row, run_once
from inputs import MEGABYTE, lines_in, words_in
from tables import table_row

COUNT_WORDS = '{ for (i = 1; i <= NF; i++) n[$i]++ } END { for (word in n) print word "\\t" n[word] }'
REPLACE = ["sed", "s/the/THE/g"]
LEAST_S, COPIES = 1.2, (1, 10, 50)  # how long a run of C1 should take, and what input it may get for that
FEW_MB = 200  # with more than this the goals are those of performance at a gigabyte
GOALS = {  # by row and peer: for a small input, for a large one; {step, goal} of its time divided by ours
    "A1": ({"duckdb": (2, 4), "polars": (None, 4), "pyspark": (None, 50), "flink": (None, 50)},
           {"duckdb": (None, 2.4), "polars": (None, 2.4), "pyspark": (None, 20), "flink": (None, 20)}),
    "A2-W1": ({"grep": (1, 3), "rg": (None, 1), "pyspark": (None, 50), "flink": (None, 50)},
              {"grep": (1, 3), "rg": (None, 1)}),
    "A2-W1t": ({"grep": (3, 5), "duckdb": (None, 5), "polars": (None, 5), "pyspark": (None, 50), "flink": (None, 50)},
               {"grep": (3, 5), "duckdb": (None, 5), "polars": (None, 2), "flink": (None, 10)}),
    "A3": ({"grep": (None, 3), "pyspark": (None, 50), "flink": (None, 50)}, {}),
}
FILTERS = {"W1": ["-i", "science"], "W1t": ["the"]}


class Rows:
    """Makes a row when it is asked for, so that inputs are made only for what runs."""

    def __init__(self, place, texts):
        self.place = place
        self.texts = texts

    def engine(self, stages, text, name="RainStorm", output="scratch/rainstorm", state=False, **targets):
        options = ["--state", f"./{output}.state"] if state else []
        argv = [self.place.binary, "run", "-q", *options, f"file:{text} | {stages} > file:{output}"]
        return Contestant(name, [argv], output, leaves=[f"{output}.state"] if state else [], **targets)

    def pipe(self, name, *pipeline, **targets):
        output = f"scratch/{name.replace(' ', '').replace('|', '-')}"
        return Contestant(name, list(pipeline), output, to_stdout=True, **targets)

    def goals(self, id, text):
        """{peer: {step, goal}}"""
        goals = GOALS[id][self.is_large(text)]
        return {peer: {"step": step, "goal": goal} for peer, (step, goal) in goals.items()}

    def is_large(self, text):
        return os.path.getsize(self.place.path(text)) > FEW_MB * MEGABYTE

    def title(self, what, text):
        return f"{what}, {os.path.getsize(self.place.path(text)) / MEGABYTE:.0f} MB"

    def peers(self, arguments, text, answer, goals=None):
        """The other engines, as far as they are there."""
        return engines.contestants(self.place, self.texts, arguments, text, answer, goals or {})

    def bound(self, name, argv, answer, output="", goal=None):
        if self.place.has_bound(argv[0]):
            yield Contestant(name, [[f"bin/{argv[0]}", *argv[1:]]], output, answer=answer, goal=goal)

    def bytes_of(self, text):
        return os.path.getsize(self.place.path(text)) / 1e9

    def word_count(self, text):
        contestants = [self.engine("words | count", text)]
        if not self.is_large(text):
            contestants.append(self.pipe("mawk", ["mawk", COUNT_WORDS, text], answer="sorted"))
        contestants += self.peers(["count"], text, "sorted", self.goals("A1", text))
        contestants += self.bound("bound: two-thread word count", ["count", text, "scratch/bound"], "sorted",
                                  "scratch/bound", 0.5)
        words = words_in(self.place.path(text)) / 1e6
        return Row("A1", self.title("word count (W3)", text), words, "M words/s", contestants, goal_rate=50)

    def filtered(self, id, text, task, bound_goal):
        words, goals = FILTERS[task], self.goals(id, text)
        contestants = [self.engine(f"grep {' '.join(words)} | replace the THE", text),
                       self.pipe("grep | sed", ["grep", "-a", *words, text], REPLACE, **goals.get("grep", {}))]
        if shutil.which("rg"):
            rg = ["rg", "-j2", "-a", "--no-unicode", *words, text]
            contestants.append(self.pipe("ripgrep | sed", rg, REPLACE, **goals.get("rg", {})))
        fold = ["fold"] if "-i" in words else []
        contestants += self.peers(["filter", words[-1], *fold], text, "bytes", goals)
        extra = fold or ["copy"]
        contestants += self.bound(f"bound: two-thread scan{'' if fold else ' and copy'}",
                                  ["scan", text, words[-1], *extra], "lines", goal=bound_goal)
        return contestants

    def selective(self, text):
        return Row("A2-W1", self.title("filter and replace, selective (W1)", text), self.bytes_of(text), "GB/s",
                   self.filtered("A2-W1", text, "W1", 0.6))

    def dense(self, text):
        return Row("A2-W1t", self.title("filter and replace, dense (W1t)", text), self.bytes_of(text), "GB/s",
                   self.filtered("A2-W1t", text, "W1t", 0.4), goal_rate=1)

    def filter_count(self, text):
        goals = self.goals("A3", text)
        contestants = [self.engine("grep -i science | words | count", text),
                       self.pipe("grep | mawk", ["grep", "-a", "-i", "science", text], ["mawk", COUNT_WORDS],
                                 answer="sorted", **goals.get("grep", {}))]
        contestants += self.peers(["filter-count", "science", "fold"], text, "sorted", goals)
        contestants.append(self.engine("grep -i science | replace the THE", text, "RainStorm's A2-W1", "scratch/a2",
                                       answer="nothing", goal=0.8))
        return Row("A3", self.title("filter and count (W2)", text), self.bytes_of(text), "GB/s", contestants)

    def stage(self, name, title, argv, state, goal, rate=None):
        """A program as a stage against the same program between two pipes."""
        text = self.texts.base()
        contestants = [self.engine(shlex.join(argv), text, state=state),
                       self.pipe("bare pipe", ["cat", text], argv, ["cat"], goal=goal)]
        form, end = ("batch by batch, --state", "-state") if state else ("one process", "")
        lines = lines_in(self.place.path(text)) / 1e6
        return Row(name + end, f"{title}, {form}", lines, "M lines/s", contestants, goal_rate=rate)

    def c_program(self, state):
        return self.stage("B1-c", "unmodified C program (sed)", REPLACE, state, 0.85 if state else 0.95)

    def awk_program(self, state):
        argv = ["mawk", "{ print NF, $1 }"]
        return self.stage("B1-awk", "unmodified awk program (mawk)", argv, state, 0.85 if state else 0.95)

    def line_loop(self, state):
        argv = [sys.executable, self.place.source("programs", "upper.py")]
        return self.stage("B2-upper", "Python line loop", argv, state, 0.9, rate=0.5)

    def tokenizer(self, state):
        argv = [sys.executable, self.place.source("programs", "words.py")]
        return self.stage("B2-words", "Python tokenizer", argv, state, 0.9)

    def enough_copies(self, stages):
        for copies in COPIES[:-1]:
            probe = self.engine(stages, self.texts.copies(copies))
            if min(run_once(self.place, probe).seconds for _ in range(3)) >= LEAST_S:
                return copies
        return COPIES[-1]

    def price(self, id, title, stages, keyed, judged=True):
        """C1: the same plan with and without a state, on an input on which the plain run takes a second."""
        targets = {"goal": 1 / 1.03, "step": 1 / 1.1} if judged else {}
        plain = self.engine(stages, self.texts.base(), "without --state", "scratch/plain",
                            answer="sorted" if keyed else "bytes", **targets)
        copies = 2 if self.place.short else self.enough_copies(stages)
        text = self.texts.copies(copies)
        plain.pipeline = self.engine(stages, text, output="scratch/plain").pipeline
        contestants = [self.engine(stages, text, "with --state", state=True), plain]
        note = "" if judged else "Reported only: each byte of the output is written twice."
        title = f"price of exactly-once, {title}, {copies} x {self.texts.base_mb} MB"
        return Row(id, title, self.bytes_of(text), "GB/s", contestants, note=note, is_price=True)

    def catalogue(self):
        """{id: how to make the row}"""
        races = {"A1": self.word_count, "A2-W1": self.selective, "A2-W1t": self.dense, "A3": self.filter_count}
        texts = {"": self.texts.base}
        if not self.place.short:
            texts |= {"-150mb": lambda: self.texts.of_megabytes(150), "-2gb": lambda: self.texts.generated(2000)}
        rows = {}
        for end, text in texts.items():
            for id, make in races.items():
                rows[id + end] = lambda make=make, text=text, id=id + end: replace(make(text()), id=id)
        for state in (False, True):
            end = "-state" if state else ""
            rows |= {
                "B1-c" + end: lambda s=state: self.c_program(s),
                "B1-awk" + end: lambda s=state: self.awk_program(s),
                "B2-upper" + end: lambda s=state: self.line_loop(s),
                "B2-words" + end: lambda s=state: self.tokenizer(s),
            }
        return rows | {
            "C1-A1": lambda: self.price("C1-A1", "word count", "words | count", True),
            "C1-A2-W1t": lambda: self.price("C1-A2-W1t", "W1t", "grep the | replace the THE", False),
            "C1-copy": lambda: self.price("C1-copy", "copy all", "identity", False, judged=False),
            "C1-A2-W1": lambda: self.price("C1-A2-W1", "W1", "grep -i science | replace the THE", False),
            "C1-A3": lambda: self.price("C1-A3", "W2", "grep -i science | words | count", True),
            "T1": lambda: table_row("T1", self.place, self.texts, excel=False),
            "T1-excel": lambda: table_row("T1-excel", self.place, self.texts, excel=True),
        }
