"""PySpark for tests and benchmarks, in the virtual environment that bench/engines.py uses too."""
from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

VENV = Path(__file__).resolve().parents[2] / "build/bench/peers/pyspark"


def install_pyspark() -> bool:
    """Makes it available to this process and its children, bound to loopback."""
    packages = VENV / "lib/python{}.{}/site-packages".format(*sys.version_info)
    if not all((packages / name).exists() for name in ("pyspark", "pyarrow")):
        print(f"installing PySpark into {VENV}", file=sys.stderr)
        for command in ([sys.executable, "-m", "venv", str(VENV)],
                        [f"{VENV}/bin/python", "-m", "pip", "install", "-q", "pyspark==4.3.0", "pyarrow==27.0.0"]):
            if subprocess.run(command).returncode != 0:
                return False
    sys.path.append(str(packages))
    os.environ.update(PATH=f"{VENV}/bin:{os.environ['PATH']}", SPARK_HOME=str(packages / "pyspark"),
                      PYSPARK_PYTHON=f"{VENV}/bin/python", SPARK_LOCAL_IP="127.0.0.1")
    return True
