"""Installs the tools of test/views/tools and superset on first use, in a directory of their own that affects no other suite."""
import functools
import shutil
import subprocess
import sys
from pathlib import Path

from harness.paths import ROOT
from harness.servers.clients import installing
from harness.servers.servers import Unavailable

PROGRAMS = Path(__file__).resolve().parent
TOOLS: Path = ROOT / "build/view_tools"


def install(directory: Path, pins: list[str], *commands: list[str]) -> None:
    """Runs the commands in an empty directory with copies of the files `pins`, unless that has been done for the same pins."""
    wanted, stamp = b"".join((PROGRAMS / name).read_bytes() for name in pins), directory / "installed"
    with installing("view_tools"):
        if stamp.exists() and stamp.read_bytes() == wanted:
            return
        print(f"installing tools into {directory}", file=sys.stderr)
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir(parents=True)
        for name in pins:
            shutil.copy(PROGRAMS / name, directory)
        for command in commands:
            if subprocess.run(command, cwd=directory, stdout=sys.stderr).returncode != 0:
                raise Unavailable(f"`{' '.join(command)}` has failed in {directory}")
        stamp.write_bytes(wanted)


@functools.cache
def python_programs(pins: str = "requirements.txt", python: str = sys.executable) -> Path:
    """Returns the directory of the programs of a virtual environment with the packages of this file."""
    venv = TOOLS / "{}python{}.{}".format(pins.removesuffix("requirements.txt"), *sys.version_info)
    pip = [str(venv / "bin/python"), "-m", "pip", "install", "-q", "--disable-pip-version-check", "--no-compile"]
    install(venv, [pins], [python, "-m", "venv", "."], [*pip, "-r", pins])
    return venv / "bin"


@functools.cache
def node_modules() -> Path:
    """Returns the directory with the packages of package-lock.json."""
    if not shutil.which("node") or not shutil.which("npm"):
        raise Unavailable("node and npm are not installed")
    npm = ["npm", "ci", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]
    install(TOOLS / "node", ["package.json", "package-lock.json"], npm)
    return TOOLS / "node/node_modules"
