"""The other engines. Each is installed into a directory of its own, build/bench/peers/NAME."""
import os
import sys
from dataclasses import dataclass

from bench.method.contest import Contestant
from bench.method.place import output_of, say
from harness.paths import ROOT

OPENS = [word for package in ("lang", "util") for word in ("--add-opens", f"java.base/java.{package}=ALL-UNNAMED")]
LIMIT_S = 600  # A longer run fails.
DEBIAN_PYTHON = "/usr/bin/python3"  # Bytewax and PyFlink have no build for Python 3.15.


@dataclass
class PythonEngine:
    """A package of PyPI in a virtual environment, and a script that does the tasks."""
    name: str
    package: str
    script: str
    is_streaming: bool = False  # It reads a directory of files, writes checkpoints, and has no warm-up.
    distribution: str = ""      # Its name on PyPI, if that differs from the package's.
    interpreter: str = sys.executable

    def python(self):
        return f"peers/{self.package}/bin/python"

    def install(self):
        return (f"{self.interpreter} -m venv peers/{self.package} && "
                f"{self.python()} -m pip install -q {self.distribution or self.package}")

    def version(self, place):
        return output_of(place.path(self.python()), "-c",
                         f"import {self.package}, importlib.metadata as m; "
                         f"print(m.version('{self.distribution or self.package}'))")

    def argv(self, place, arguments):
        return [self.python(), place.source("peers", self.script), *arguments]


@dataclass
class FlinkEngine:
    """Apache Flink in this process's JVM: a Maven project of its own."""
    name: str = "Flink"
    package: str = "flink"
    is_streaming: bool = True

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
    PythonEngine("DuckDB", "duckdb", "duckdb_sql.py"),
    PythonEngine("Polars", "polars", "polars_lazy.py"),
    PythonEngine("Spark", "pyspark", "spark_stream.py", is_streaming=True),
    FlinkEngine(),
    PythonEngine("Bytewax", "bytewax", "bytewax_dataflow.py", is_streaming=True, interpreter=DEBIAN_PYTHON),
    PythonEngine("PyFlink", "pyflink", "pyflink_stream.py", is_streaming=True, distribution="apache-flink",
                 interpreter=DEBIAN_PYTHON),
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


def missing(place, packages):
    return [engine.name for engine in ENGINES if engine.package in packages and engine.package not in place.engines]


def contestants(place, arguments, text, directory=""):
    """`arguments` are the task and its parameters. The streaming engines read `directory` instead of `text`."""
    task, *rest = arguments
    for package, (engine, version) in place.engines.items():
        output, source = f"scratch/{package}", directory if engine.is_streaming else text
        argv = ["timeout", str(LIMIT_S), *engine.argv(place, [task, source, output, *rest])]
        yield Contestant(f"{engine.name} {version}", [argv], output, leaves=[f"{output}.checkpoint"], is_peer=True,
                         warms_up=not engine.is_streaming)
