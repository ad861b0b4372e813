#!/usr/bin/env tools/python
"""Opens a shell for the examples of the manual, in a temporary copy of examples/. `./dev practice` calls this script.

The servers listen on loopback. When the shell ends, they stop, as do its jobs and nodes, and all data is deleted.
"""
from __future__ import annotations

import argparse
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from harness.environment import isolate
from harness.paths import BINARY, ROOT
from harness.servers.iceberg_server import IcebergServer
from harness.servers.kafka_server import KafkaServer
from harness.servers.mysql_server import MysqlServer
from harness.servers.postgres_server import DATABASE, PASSWORD, USER, PostgresServer
from harness.servers.registry_server import MockRegistry
from harness.servers.s3_server import S3Server
from harness.servers.servers import Unavailable, run_or_skip
from harness.servers.shared_servers import shared
from harness.servers.spark_installation import configure, install_pyspark

SERVERS = ("kafka", "postgres", "mysql", "s3", "iceberg", "webhook", "spark")


@contextlib.contextmanager
def webhook(received: Path) -> Iterator[str]:
    """Yields the URL of a receiver that appends each body to a file."""
    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            with open(received, "ab") as file:
                file.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\n")
            self.send_response(204)
            self.end_headers()

        def log_message(self, format: str, *arguments: object) -> None:
            pass

    with HTTPServer(("127.0.0.1", 0), Receiver) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


def start_servers(names: list[str], work: Path, owner: contextlib.ExitStack) -> dict[str, dict[str, object]]:
    """Returns their connections, and puts the variables of their own clients into the environment."""
    connections: dict[str, dict[str, object]] = {}
    if "kafka" in names:
        kafka, registry = owner.enter_context(shared(KafkaServer)), owner.enter_context(MockRegistry())
        connections["prod"] = {"type": "kafka", "brokers": kafka.address, "schema.registry.url": registry.url}
    if {"postgres", "iceberg"} & set(names):
        postgres = owner.enter_context(shared(PostgresServer))
        os.environ.update(postgres.environment(), PSQL_PAGER="cat")
        connections["shop"] = {"type": "postgres", "host": "127.0.0.1", "port": postgres.port, "database": DATABASE,
                               "user": USER, "password": PASSWORD}
    if "mysql" in names:
        mysql = owner.enter_context(MysqlServer())
        (work.parent / "bin/mysql").write_text(mysql.client_script())
        (work.parent / "bin/mysql").chmod(0o755)
        connections["store"] = mysql.connection()
    if {"s3", "iceberg"} & set(names):
        s3 = owner.enter_context(shared(S3Server))
        s3.create_bucket("logs")
        os.environ.update(s3.environment())
    if "iceberg" in names:
        connections["lake"] = owner.enter_context(IcebergServer(postgres, s3)).connection()
    if "webhook" in names:
        connections["alerts"] = {"type": "https", "url": owner.enter_context(webhook(work / "received.jsonl"))}
    if "spark" in names:
        if not install_pyspark():
            raise Unavailable("pip could not install PySpark")
        os.environ.update(configure(work.parent / "spark"))
    return connections


def end_processes(variable: str, binary: Path) -> None:
    """Kills the jobs and the nodes that have inherited this NAME=VALUE. A browser that one of them has opened stays."""
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            program = os.readlink(process / "exe").removesuffix(" (deleted)")
            is_ours = program == str(binary) or Path(program).name == "etcd"
            if is_ours and variable.encode() in (process / "environ").read_bytes().split(b"\0"):
                os.kill(int(process.name), signal.SIGKILL)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev practice", description=__doc__)
    parser.add_argument("--binary", type=Path, default=BINARY)
    parser.add_argument("servers", nargs="*", metavar="SERVER", help=", ".join(SERVERS))
    options = parser.parse_args()
    if unknown := set(options.servers) - set(SERVERS):
        parser.error(f"{', '.join(unknown)} is none of {', '.join(SERVERS)}")
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    isolate()
    with contextlib.ExitStack() as owner:
        scratch = Path(tempfile.mkdtemp(prefix="rs-practice-"))
        owner.callback(shutil.rmtree, scratch, ignore_errors=True)
        work, connections = scratch / "examples", scratch / "connections.yaml"
        shutil.copytree(ROOT / "examples", work)
        (scratch / "bin").mkdir()
        (scratch / "bin/rainstorm").symlink_to(options.binary.resolve())
        if options.servers:
            print(f"Starting {', '.join(options.servers)} ...", file=sys.stderr)
        connections.touch(0o600)
        connections.write_text(json.dumps(start_servers(options.servers, work, owner)))
        environment = {name: value for name, value in os.environ.items() if not name.startswith("RAINSTORM_")}
        environment.update(PATH=f"{scratch}/bin:{os.environ['PATH']}", PS1="practice$ ", HISTFILE="/dev/null", LC_COLLATE="C",
                           XDG_STATE_HOME=f"{scratch}/state", RAINSTORM_CLUSTER=f"{scratch}/cluster",
                           RAINSTORM_CONNECTIONS=str(connections))
        owner.callback(end_processes, f"XDG_STATE_HOME={scratch}/state", options.binary.resolve())
        print(f"This shell is in {work}. `exit` stops its jobs and servers, and deletes that folder.", file=sys.stderr)
        shell = subprocess.Popen(["bash", "--norc"], cwd=work, env=environment)
        owner.callback(shell.kill)
        shell.wait()
    return 0


if __name__ == "__main__":
    run_or_skip(main)
