"""The other engines of the contest. Each installs itself by one command into a folder of its own, build/bench/peers/NAME;
what can't be had is named as missing in the table of versions."""
import os
import sys
from dataclasses import dataclass

from contest import Contestant
from place import ROOT, output_of, say

OPENS = [word for package in ("lang", "util") for word in ("--add-opens", f"java.base/java.{package}=ALL-UNNAMED")]
LIMIT_S = 300  # who takes longer is out
MISSING = {"WindFlow": "no package of PyPI, npm, Go or Maven", "Timely": "no package of PyPI, npm, Go or Maven"}


@dataclass
class PythonEngine:
    """A package of PyPI in a virtual environment, and a script that does the tasks."""
    name: str
    package: str
    script: str
    tasks: tuple = ("count", "filter", "filter-count")
    leaves: str = ""  # what it writes beside its output
    parts: int = 1  # files into which its input is split beforehand
    answer: str = ""  # sorted: it gives lines in no order
    script_folder = "peers"

    def python(self):
        return f"peers/{self.package}/bin/python"

    def install(self):
        return (f"{sys.executable} -m venv peers/{self.package} && "
                f"{self.python()} -m pip install -q {self.package}")

    def version(self, place):
        return output_of(place.path(self.python()), "-c",
                         f"import {self.package}, importlib.metadata as m; print(m.version('{self.package}'))")

    def argv(self, place, arguments):
        return [self.python(), place.source("peers", self.script), *arguments]


@dataclass
class FlinkEngine:
    """Apache Flink in this process's JVM: a Maven project of its own."""
    name: str = "Flink"
    package: str = "flink"
    tasks: tuple = ("count", "filter", "filter-count")
    leaves: str = ".checkpoint"
    parts: int = 1
    answer: str = "sorted"

    def install(self):
        pom, out = os.path.join(ROOT, "bench", "peers", "flink", "pom.xml"), "$PWD/peers/flink"
        return f'mvn -q -B -f "{pom}" package -Dout="{out}"'

    def version(self, place):
        folder = place.path("peers", "flink", "lib")
        jars = os.listdir(folder) if os.path.isdir(folder) else []
        return next((jar[len("flink-clients-"):-4] for jar in jars if jar.startswith("flink-clients-")), "")

    def argv(self, place, arguments, main="Contest"):
        return ["java", *OPENS, "-cp", "peers/flink/target/contest.jar:peers/flink/lib/*", f"rainstorm.{main}",
                *arguments]


ENGINES = [
    PythonEngine("DuckDB", "duckdb", "duckdb_sql.py", tasks=("count", "filter", "filter-count", "table")),
    PythonEngine("Polars", "polars", "polars_lazy.py"),
    PythonEngine("Bytewax", "bytewax", "bytewax_flow.py", tasks=("filter",), leaves=".recovery"),
    PythonEngine("Spark Structured Streaming", "pyspark", "spark_stream.py", leaves=".checkpoint", parts=16,
                 answer="sorted"),
    FlinkEngine(),
]


def install(place, packages=None):
    """Those that are not there yet, all or these; without a network the rows go without them."""
    for engine in ENGINES:
        if (packages is None or engine.package in packages) and not engine.version(place):
            say(f"bench: installing {engine.name}: {engine.install()}")
            os.makedirs(place.path("peers"), exist_ok=True)
            output_of("bash", "-c", engine.install(), cwd=place.folder)


def find(place, packages=None):
    """{package: (engine, version)} of those that are there."""
    versions = [(engine, engine.version(place)) for engine in ENGINES if packages is None or engine.package in packages]
    return {engine.package: (engine, version) for engine, version in versions if version}


def contestants(place, texts, arguments, text, answer, goals):
    """`arguments`: the task, and what it needs behind input and output."""
    task, *rest = arguments
    for package, (engine, _) in place.engines.items():
        if task not in engine.tasks:
            continue
        output = f"scratch/{package}"
        source = text if engine.parts == 1 else texts.parts(text, engine.parts)
        argv = ["timeout", str(LIMIT_S), *engine.argv(place, [task, source, output, *rest])]
        yield Contestant(engine.name, [argv], output,
                         leaves=[output + engine.leaves] if engine.leaves else [],
                         answer="nothing" if answer == "nothing" else engine.answer or answer,
                         **goals.get(package, {}))
