"""Runs a suite once for each version of MySQL."""
import os
import subprocess
import sys

from connectors.mysql.follower import SERVER
from harness import real_cluster
from harness.servers import servers
from harness.servers.mysql_server import VERSIONS


def on_each_version(tests, doc):
    def run_here():
        print(f"MySQL {SERVER.version}", flush=True)
        with SERVER:
            return real_cluster.main(tests, doc)

    def run_each():
        SERVER.remove()
        return max(subprocess.run([sys.executable, *sys.argv], env=os.environ | {"RS_MYSQL": each}).returncode
                   for each in VERSIONS)
    servers.run_or_skip(run_here if "RS_MYSQL" in os.environ else run_each)
