"""Runs Debezium itself, from Maven, between the test's database and Kafka."""
import contextlib
import shutil
import subprocess
import tempfile
from pathlib import Path

from harness.paths import ROOT
from harness.servers import mysql_server
from harness.servers.clients import installing
from harness.servers.postgres_server import DATABASE, PASSWORD, USER
from harness.servers.servers import INSTALLED, Unavailable

PROJECT = ROOT / "bench/peers/debezium"
NAME = "Debezium 3.7.1"


def classpath():
    built = INSTALLED / "debezium"
    jar = built / "target/debezium-peer.jar"
    with installing("debezium"):
        if not jar.exists() or any(each.stat().st_mtime > jar.stat().st_mtime for each in PROJECT.rglob("*.*")):
            if not shutil.which("mvn") or not shutil.which("javac"):
                raise Unavailable("Debezium is installed by Maven: apt-get install maven default-jdk-headless")
            made = subprocess.run(["mvn", "-q", "-B", "-f", PROJECT / "pom.xml", "package", f"-Dout={built}"],
                                  capture_output=True, text=True)
            if made.returncode != 0:
                raise Unavailable(f"Maven could not build {PROJECT}: {made.stdout[-500:]}")
            jar.touch()
    return f"{jar}:{built}/lib/*"


def postgres_settings(server):
    """Its slot is called debezium."""
    return {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
            "database.port": server.port, "database.dbname": DATABASE, "database.user": USER, "database.password": PASSWORD,
            "database.sslmode": "disable", "publication.autocreate.mode": "filtered"}


def mysql_settings(server):
    return {"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.port": server.port,
            "database.user": mysql_server.USER, "database.password": mysql_server.PASSWORD, "database.server.id": 1,
            "schema.history.internal": "io.debezium.relational.history.MemorySchemaHistory", "include.schema.changes": "false"}


@contextlib.contextmanager
def debezium(kafka, settings, java=(), warm_up=None):
    """Yields its process, which writes JSON to topics that must exist. With `warm_up`, it first runs with those settings too,
    until it gets a line on its standard input."""
    with tempfile.TemporaryDirectory(prefix="rs-debezium-") as folder:
        files = []
        for each in ([settings | warm_up] if warm_up else []) + [settings]:
            files.append(Path(folder, f"{len(files)}.properties"))
            properties = {"name": "peer", "offset.storage.file.filename": f"{files[-1]}.offsets",
                          "database.hostname": "127.0.0.1", **each}
            files[-1].write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "java", *java, "-cp", classpath(), "rainstorm.Capture",
                                    kafka.address, *files], stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        try:
            yield process
        finally:
            process.kill()
            process.communicate()
