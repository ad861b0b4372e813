"""Where a measurement happens: folders, programs, and what is known of the machine."""
import os
import shlex
import shutil
import subprocess
import sys
from dataclasses import dataclass, field

from harness.paths import ROOT

BOUNDS = ("scan", "count", "text")


def say(text, end="\n"):
    print(text, file=sys.stderr, end=end, flush=True)


def output_of(*argv, default="", cwd=ROOT):
    try:
        return subprocess.run(argv, capture_output=True, text=True, check=True, cwd=cwd).stdout.strip()
    except (OSError, subprocess.CalledProcessError):
        return default


def text_of(path):
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except OSError:
        return ""


@dataclass
class Place:
    """Every program runs in `folder`, so that all paths in its command are short."""
    binary: str
    folder: str
    short: bool = False
    failures: list = field(default_factory=list)

    def __post_init__(self):
        self.binary = os.path.relpath(self.binary, self.folder)
        for name in ("data", "scratch", "bin"):
            os.makedirs(self.path(name), exist_ok=True)
        self.environment = {**os.environ, "LC_ALL": "C", "SPARK_LOCAL_IP": "127.0.0.1"}
        self.engines = {}  # by package: (engine, version), see engines.py

    def path(self, *names):
        return os.path.join(self.folder, *names)

    def source(self, *names):
        return os.path.relpath(os.path.join(ROOT, "bench", *names), self.folder)

    def shown(self, argv):
        """An argv as a person would type it in the folder of the bench."""
        words = ["rainstorm" if word == self.binary else word.replace(sys.executable, "python3") for word in argv]
        return " ".join(shlex.quote(word) for word in words)

    def build_bounds(self):
        """Bounds may use whatever this machine has; without AVX2 they are left out."""
        newest_source = max(entry.stat().st_mtime for entry in os.scandir(os.path.join(ROOT, "bench", "bounds")))
        for name in BOUNDS:
            if self.has_bound(name) and os.path.getmtime(self.path("bin", name)) > newest_source:
                continue
            done = subprocess.run(["g++", "-std=c++23", "-O3", "-march=native", "-pthread",
                                   os.path.join(ROOT, "bench", "bounds", name + ".cc"), "-o", self.path("bin", name)],
                                  capture_output=True, text=True)
            if done.returncode:
                say(f"bench: bound {name} does not compile here: {done.stderr.strip().splitlines()[:1]}")

    def has_bound(self, name):
        return os.path.exists(self.path("bin", name))

    def clean(self):
        shutil.rmtree(self.path("scratch"), ignore_errors=True)


def first_value(text, name):
    return next((line.split(":", 1)[1].strip() for line in text.splitlines() if line.startswith(name)), "unknown")


def processor():
    return f"{os.cpu_count()} cores of {first_value(text_of('/proc/cpuinfo'), 'model name')}"
