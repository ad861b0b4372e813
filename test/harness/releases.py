"""The binaries of earlier releases, which are compiled from this repository's history on first use. They lack the connectors."""
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.paths import ROOT


def release_binary(folder: Path, commit: str, is_optimized: bool = False) -> str:
    preset = "release" if is_optimized else "debug"
    binary = folder / (f"{commit}-optimized" if is_optimized else commit) / "rainstorm"
    if not binary.exists():
        binary.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder) as tree:
            sources = subprocess.check_output(["git", "-C", ROOT, "archive", commit])
            subprocess.run(["tar", "-x", "-C", tree], input=sources, check=True)
            subprocess.run(["cmake", "--preset", preset, "-DCMAKE_CXX_FLAGS_DEBUG=-w", "-DRS_CONNECTORS=OFF",
                            "-DCMAKE_CXX_COMPILER=/usr/bin/g++"],  # They were written for Debian's compiler.
                           cwd=tree, check=True)
            subprocess.run(["cmake", "--build", f"build/{preset}", "--target", "rainstorm"], cwd=tree, check=True)
            shutil.move(Path(tree, "build", preset, "rainstorm"), binary)
    return str(binary)
